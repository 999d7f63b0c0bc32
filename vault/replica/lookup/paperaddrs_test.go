//go:build slow

package lookup

import (
	"slices"
	"testing"
)

func TestPapersHaveNoLoopbackWhereBetterExists(t *testing.T) {
	const a, b, c = "/ip4/192.0.2.1/tcp/1/p2p/A", "/dns4/b.example/tcp/1/p2p/B", "/ip6/2001:db8::1/tcp/1/p2p/C"
	const la, lb, lc = "/ip4/127.0.0.1/tcp/1/p2p/A", "/dns4/localhost/tcp/2/p2p/B", "/ip6/::1/tcp/3/p2p/C"
	for _, x := range []struct{ all, members, want []string }{
		{[]string{la, lb, lc, a, b, c}, []string{a, b, c}, []string{a, b, c}},
		{[]string{la, a, b, lc}, []string{la, a, b, lc}, []string{a, b}},
		{[]string{a, lb, lc}, []string{a, lb, lc}, []string{a, lb, lc}},
		{[]string{a, la}, []string{la}, []string{a, la}},
		{[]string{la}, nil, []string{la}},
	} {
		if got := ForOtherMachines(x.all, x.members); !slices.Equal(got, x.want) {
			t.Errorf("%v with members %v: %v", x.all, x.members, got)
		}
	}
}
