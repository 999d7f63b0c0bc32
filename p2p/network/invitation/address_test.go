//go:build slow

package invitation

import (
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

func FuzzAddress(f *testing.F) {
	node, addrs := ident.NewPrivateKey([32]byte{1}).Public(), []string{"/dns/shop.example/tcp/4710", "/ip6/2001:db8::1/tcp/4710"}
	line, _ := AddressLine(node, addrs)
	e, _ := Open([]byte("> " + line[:30] + "\n> " + line[30:]))
	if got, err := e.Address(); err != nil || !slices.Equal(got, []string{p2p.JoinAddr(addrs[0], node), p2p.JoinAddr(addrs[1], node)}) {
		f.Fatalf("the line reads %q: %v", got, err)
	}
	f.Add(e.Contents)
	f.Fuzz(func(t *testing.T, p []byte) {
		got, _ := Envelope{Address, p}.Address()
		for _, a := range got {
			if p2p.CheckAddress(a) != nil || !strings.HasSuffix(a, p2p.PeerID(ident.PublicKey(p[:keySize]))) {
				t.Errorf("the line holds %q", a)
			}
		}
	})
}
