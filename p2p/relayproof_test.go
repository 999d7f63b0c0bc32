package p2p

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
)

// The client's record of the node is altered, as a false hello would do it.
func TestOnlyProvedRelaysCount(t *testing.T) {
	r, unused := start(t, asRelay(), unhurried()), start(t, asRelay(), unhurried())
	shop := hidden(t, 1, r)
	c := start(t, asClient(), unhurried(), withBootstrap(r.Addrs()...))
	echoes(t, c, shop, 1)
	n, err := c.Greet(t.Context(), shop.ID())
	if err != nil {
		t.Fatal(err)
	}
	for name, claim := range map[string]struct {
		via  []string
		want []ident.PublicKey
	}{
		"the truth":      {n.Via, []ident.PublicKey{r.ID()}},
		"one relay more": {append(slices.Clone(n.Via), unused.Addrs()[0]+circuitSuffix), []ident.PublicKey{r.ID()}},
		"no relay":       {nil, []ident.PublicKey{r.ID()}}, // the relay names it, and the circuit is tried
	} {
		until(t, name, func() bool {
			c.nodes.mu.Lock()
			c.nodes.nodes[shop.ID()].Via = claim.via
			c.nodes.mu.Unlock()
			got, relayed := c.ProveRelays(t.Context(), shop.ID())
			if slices.Contains(got, unused.ID()) {
				t.Fatalf("%s: a relay without a reservation counts", name)
			}
			return relayed && slices.Equal(got, claim.want)
		})
	}
	if got, relayed := c.ProveRelays(t.Context(), r.ID()); relayed || len(got) > 0 {
		t.Errorf("a node with an open port depends on %v", got)
	}
}
