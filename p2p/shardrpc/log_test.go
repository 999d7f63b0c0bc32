//go:build slow

package shardrpc_test

import (
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
	"holdfast/store/logs"
)

// A node without logs answers as the released versions do. The verbs themselves are tested in node/shardserver.
func TestLogsAtAnOldNode(t *testing.T) {
	net, lane := pipenet.New(), shardrpctest.Key("device", 0).Public()
	node, device := net.Host(vaultsNode()), net.Host(lane)
	defer node.Close()
	defer device.Close()
	shardrpc.Serve(node, memory(), shardrpc.Limits{})
	client := shardrpc.NewClient(device, shardrpc.Limits{})
	defer client.Close()
	h, n := client.Logs(node.Key(), ident.SumDagCBOR([]byte("vault")), shardrpc.Credential{}), logs.Name{Lane: lane, Epoch: 1, Number: 1}
	_, list := h.List(t.Context(), logs.Query{From: n})
	for _, err := range []error{list, h.Append(t.Context(), n, 0, make([]byte, 100_000)), h.Fence(t.Context(), lane, 1, ident.Signed{})} {
		if !errors.Is(err, logs.ErrOldNode) {
			t.Error(err)
		}
	}
	for _, offset := range []int64{-1, logs.MaxSize} {
		if err := h.Append(t.Context(), n, offset, []byte{1}); !errors.Is(err, shardrpc.ErrBadRequest) || errors.Is(err, logs.ErrOldNode) {
			t.Errorf("at %d: %v", offset, err)
		}
	}
}

// FuzzLogNames: a file's name has one spelling, and no other bytes pass as the owner's order.
func FuzzLogNames(f *testing.F) {
	owner, vault := shardrpctest.Key("owner", 0), ident.SumDagCBOR([]byte("vault"))
	order, err := logs.SignOrder(owner, logs.Order{Vault: vault, Device: owner.Public(), Generation: 2})
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{"1.2.3", "9223372036854775807.1.254.ff00000000000001", "1.1.0.0", string(order.Object)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if n, ok := logs.ParseName(owner.Public(), s); ok && (n.String() != s || !n.Valid()) {
			t.Errorf("%q is read as %v", s, n)
		}
		_, err := logs.VerifyOrder(ident.Signed{Object: []byte(s), Signature: order.Signature}, owner.Public(), vault)
		if (err == nil) != (s == string(order.Object)) {
			t.Errorf("%x: %v", s, err)
		}
	})
}
