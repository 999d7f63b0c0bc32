//go:build slow

package lookup

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
)

// admitting returns a node that shows a following vault after its members have admitted some servers, one by one.
func admitting(t *testing.T, names ...string) (teller, ledger.Chain) {
	t.Helper()
	v := ledgertest.NewFollowingVault("street", 4)
	m, owner := teller{first: v.Signed}, v.OwnerLane()
	for _, name := range names {
		step := ledger.Step{Kind: ledger.StepAdmit, Servers: []ledger.Server{ledgertest.NewMember(name).Server()}}
		link, err := v.Take(owner, step).Encode()
		if err != nil {
			t.Fatal(err)
		}
		m.links = append(m.links, link)
	}
	return m, v.Chain
}

// namedFinder is finderOn with operators that have the names op-a, op-b and so on.
func namedFinder(t *testing.T, tellers ...teller) (Finder, []p2p.Node) {
	t.Helper()
	f, nodes := finderOn(t, slowLine{rate: 1 << 20}, ledgertest.NewFollowingVault("street", 4).Vault, tellers...)
	for i := range nodes {
		name := "op-" + string(rune('a'+i))
		nodes[i].Certificate.Name, nodes[i].Certificate.Operator = name, ledgertest.Key(name).Public()
	}
	return f, nodes
}

// The founders have kept their keys, and forge a longer chain that parts after the second charter.
func TestTwoChainsNeedACurrentOperator(t *testing.T) {
	honest, truth := admitting(t, "toys", "shoes", "deli")
	liar, _ := admitting(t, "toys", "puppet 1", "puppet 2", "puppet 3")
	behind, _ := admitting(t, "toys")
	honest.after = time.Second
	synctest.Test(t, func(t *testing.T) {
		f, nodes := namedFinder(t, liar, honest, behind)
		var listed []string
		f.options.Warn = func(text string) { listed = append(listed, text) }
		for _, useless := range []string{"", "op-c", "a stranger"} {
			listed, f.options.CurrentOperator = nil, useless
			if _, _, err := f.Newest(t.Context(), truth.ID(), nodes); !errors.Is(err, ErrTwoChains) {
				t.Errorf("with the operator %q: %v", useless, err)
			}
			if all := strings.Join(listed, "\n"); !strings.Contains(all, "rule set 4") || !strings.Contains(all, "rule set 5") {
				t.Errorf("it lists: %s", all)
			}
		}
		for _, ref := range []string{"op-b", nodes[1].Certificate.Operator.Short(), nodes[1].Certificate.Server().Fingerprint()} {
			f.options.CurrentOperator = ref
			if chain, _, err := f.Newest(t.Context(), truth.ID(), nodes); err != nil || chain.Current().CID() != truth.Current().CID() {
				t.Errorf("with the operator %q: %d charters, %v", ref, chain.Len(), err)
			}
		}
		nodes[0].Certificate.Name, f.options.CurrentOperator = "op-b", "op-b"
		if _, _, err := f.Newest(t.Context(), truth.ID(), nodes); !errors.Is(err, ErrTwoChains) {
			t.Errorf("a namesake decides: %v", err)
		}
	})
}

func TestAVisitorKeepsToTheChainThatItHasVerified(t *testing.T) {
	earlier, _ := admitting(t, "toys", "shoes")
	honest, truth := admitting(t, "toys", "shoes", "deli")
	liar, _ := admitting(t, "toys", "puppet 1", "puppet 2", "puppet 3")
	honest.after = time.Second
	seen := seenIn(t.TempDir())
	visit := func(tellers ...teller) (chain ledger.Chain, doubtful bool, err error) {
		synctest.Test(t, func(t *testing.T) {
			f, nodes := namedFinder(t, tellers...)
			f.seen = seen
			chain, doubtful, err = f.Newest(t.Context(), truth.ID(), nodes)
		})
		return chain, doubtful, err
	}
	if _, doubtful, err := visit(earlier); err != nil || doubtful {
		t.Fatalf("in doubt: %v, %v", doubtful, err)
	}
	if _, doubtful, err := visit(liar); err == nil && !doubtful {
		t.Error("the forged chain alone is believed")
	}
	if chain, doubtful, err := visit(liar, honest); err != nil || doubtful || chain.Current().CID() != truth.Current().CID() {
		t.Errorf("%d charters, in doubt: %v, %v", chain.Len(), doubtful, err)
	}
}

func TestAMandateWithoutAcksIsNoRival(t *testing.T) {
	honest, truth := admitting(t, "toys")
	liar, forged := admitting(t, "puppet")
	certified := forged.Successions()[0]
	certified.Acks = nil
	link, err := certified.Encode()
	if err != nil {
		t.Fatal(err)
	}
	liar.links = slices.Replace(liar.links, 0, 1, link)
	synctest.Test(t, func(t *testing.T) {
		f, nodes := namedFinder(t, liar, honest)
		if chain, doubtful, err := f.Newest(t.Context(), truth.ID(), nodes); err != nil || doubtful || chain.Current().CID() != truth.Current().CID() {
			t.Errorf("in doubt: %v, %v", doubtful, err)
		}
	})
}

// A holder asks the same nodes, and never again removes a shard if it is told of a fork.
func TestEveryRivalInAFollowingVaultIsAFork(t *testing.T) {
	honest, truth := admitting(t, "toys", "shoes", "deli")
	liar, _ := admitting(t, "toys", "puppet")
	behind, _ := admitting(t, "toys")
	for want, other := range map[ledgerrpc.Rival]teller{ledgerrpc.Forked: liar, ledgerrpc.NoRival: behind} {
		synctest.Test(t, func(t *testing.T) {
			f, nodes := namedFinder(t, honest, other)
			if got := Follower(f.Client, Keys(nodes), time.Minute).FindRival(t.Context(), truth); got != want {
				t.Errorf("rival %d, not %d", got, want)
			}
		})
	}
}
