//go:build slow

package vault_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/participants"
	"holdfast/node/policy"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// invitedMerchant returns a machine that has joined a closed network.
func invitedMerchant(t *testing.T, n *testnet.Network, quota int64) *clienttest.Merchant {
	t.Helper()
	m := clienttest.EmptyMachine(t, n)
	made, err := node.Invite(t.Context(), n.NodeDir("node-1"), participants.Terms{Name: "florist", Merchant: true, Quota: quota})
	if err != nil {
		t.Fatal(err)
	}
	e, _ := invitation.Open([]byte(made.Line))
	inv, err := e.Network()
	if err != nil {
		t.Fatal(err)
	}
	clienttest.Eventually(t, "the merchant joins", func() bool {
		_, err := participants.Redeem(t.Context(), m.Home.Dir, inv, nil)
		return err == nil
	})
	return m
}

// createNamed tries again while a busy machine misses some of the operators.
func createNamed(m *clienttest.Merchant, name string, code erasure.Code) (err error) {
	for range 10 {
		if err = createOnAll(m, name, code); !errors.Is(err, vault.ErrDeclined) {
			break
		}
	}
	return err
}

func createOnAll(m *clienttest.Merchant, name string, code erasure.Code) error {
	_, _, err := vault.Create(m.T.Context(), m.Home, vault.CreateOptions{
		Name: name, Bootstrap: m.Net.Bootstrap(), Code: code, Retention: time.Hour, Rights: ledger.Full, Device: "machine", Options: m.Options(),
		KeepKit: func(k local.Kit) error { m.Kit = k; return nil },
		Confirm: func(p vault.Plan) error {
			if len(p.Members) < code.N {
				return vault.ErrDeclined
			}
			return nil
		},
	})
	return err
}

// backUpRandom backs up new bytes into a vault.
func backUpRandom(m *clienttest.Merchant, name string, size int) error {
	dir := m.T.TempDir()
	clienttest.WriteRandom(m.T, filepath.Join(dir, "file"), size)
	s, err := vault.Open(m.T.Context(), m.Home, name, m.Options())
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err = s.Begin(m.T.Context()); err == nil {
		_, err = backuprun.Run(m.T.Context(), s, backuprun.Backup{Paths: []string{dir}, Program: "test"})
	}
	return err
}

func removeParticipant(t *testing.T, n *testnet.Network, name string, voters ...string) {
	t.Helper()
	for _, voter := range voters {
		clienttest.Eventually(t, voter+" votes", func() bool {
			_, _, err := node.VoteRemoval(t.Context(), n.NodeDir(voter), name, true)
			return err == nil
		})
	}
	for _, at := range n.Names() {
		clienttest.Eventually(t, at+" removes "+name, func() bool {
			v, err := node.ViewNetwork(t.Context(), n.NodeDir(at), true)
			if err != nil {
				return false
			}
			p, _ := v.List.Find(name)
			return p.State == network.Removed
		})
	}
}

func TestClosedNetworkRefusesStrangersAndKeepsQuotas(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, code := clienttest.StartNetwork(t, testnet.Config{Nodes: 3, Closed: true}), erasure.Code{K: 1, N: 3}
	stranger := clienttest.EmptyMachine(t, n)
	// If its first question times out, the members refuse the charter.
	if err := createNamed(stranger, "shop", code); err == nil || !errors.Is(err, pass.ErrNoPass) && !strings.Contains(err.Error(), "no participant has claimed") {
		t.Errorf("a stranger's vault: %v", err)
	}
	wantCharterRefused(t, n)

	m := invitedMerchant(t, n, 1<<20)
	if err := errors.Join(createNamed(m, "first", code), createNamed(m, "shop", code), backUpRandom(m, "first", 600<<10)); err != nil {
		t.Fatal(err)
	}
	if err := backUpRandom(m, "shop", 600<<10); !errors.Is(err, shardrpc.ErrMerchantQuota) {
		t.Errorf("a second vault above the quota: %v", err)
	}
	for _, name := range n.Names() {
		if err := policy.Allow(n.NodeDir(name), policy.Allowance{Vault: m.Kit.Vault}); err != nil {
			t.Fatal(err)
		}
	}
	clienttest.Eventually(t, "node allow goes before the quota", func() bool { return backUpRandom(m, "shop", 600<<10) == nil })
}

// wantCharterRefused sends a member a charter without asking first, as an older program does.
func wantCharterRefused(t *testing.T, n *testnet.Network) {
	t.Helper()
	keys, err := identity.ReadKeys(n.NodeDir("node-1"))
	if err != nil {
		t.Fatal(err)
	}
	h, err := pass.Dial(t.Context(), n.Name(), n.Bootstrap())
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	client := ledgerrpc.NewClient(rpc.Over[p2p.Stream](h), ledgerrpc.Limits{})
	defer client.Close()
	_, err = client.Member(keys.Cert.Node, ident.Signed{}).Accept(t.Context(), ledgertest.NewVault("stranger", 4).Signed)
	if !errors.Is(err, ledger.ErrForbidden) || !strings.Contains(err.Error(), "no participant has claimed") {
		t.Errorf("a stranger's charter: %v", err)
	}
}

func TestRemovalBreaksNoVault(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.StartNetwork(t, testnet.Config{Nodes: 4, Closed: true, Node: hasty})
	m, code := invitedMerchant(t, n, 1<<30), erasure.Code{K: 2, N: 4}
	if err := createNamed(m, "shop", code); err != nil {
		t.Fatal(err)
	}
	removeParticipant(t, n, "op-4", "node-1", "node-2", "node-3")
	tree := t.TempDir()
	clienttest.WriteRandom(t, filepath.Join(tree, "file"), 200<<10)
	m.Backup(tree)
	wantWhole(m) // so the removed operator holds its shards

	removeParticipant(t, n, "florist", "node-1", "node-2")
	if err := backUpRandom(m, "shop", 1000); !errors.Is(err, shardrpc.ErrRemoved) {
		t.Errorf("a backup after the removal: %v", err)
	}
	if second := *m; !errors.Is(createNamed(&second, "new", code), network.ErrRemoved) {
		t.Error("a new vault after the removal is not refused as that")
	}
	clienttest.RemoveShards(t, n, []string{"node-2", "node-4"})
	wantWhole(m)

	// The quorum of three now needs the removed operator.
	if _, err := n.Break(t.Context(), testnet.Kill, "node-1"); err != nil {
		t.Fatal(err)
	}
	empty := clienttest.EmptyMachine(t, n)
	got, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Full, Device: "empty", Enrol: true, Options: empty.Options()})
	if err != nil {
		t.Fatal(err)
	}
	empty.Restore("latest", tree)
	wantListFound(empty, got.Charter)
}

// wantListFound finds the list on a machine without a pass.
func wantListFound(m *clienttest.Merchant, charter ledger.Charter) {
	m.T.Helper()
	h, err := pass.Dial(m.T.Context(), m.Net.Name(), m.Net.Bootstrap())
	if err != nil {
		m.T.Fatal(err)
	}
	defer h.Close()
	clienttest.Eventually(m.T, "the members send the list", func() bool {
		found, _, err := pass.OfVault(m.T.Context(), m.Home.Dir, h, charter)
		return err == nil && len(found.List.Removals()) == 2
	})
	if saved, err := pass.Open(m.Home.Dir); err != nil || !saved.Self.IsZero() || len(saved.List.Operators()) != 3 || len(saved.Bootstrap()) == 0 {
		m.T.Errorf("saved %+v, %v", saved, err)
	}
}
