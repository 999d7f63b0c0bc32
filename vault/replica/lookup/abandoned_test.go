//go:build slow

package lookup

import (
	"testing"
	"testing/synctest"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// A former quorum completes a successor that the owner has abandoned, and answers first.
func TestAbandonedSuccessorMisleadsNoVisitor(t *testing.T) {
	for changes := 1; changes <= 2; changes++ {
		v := ledgertest.NewVault("abandoned", 4)
		chainOf := func(v *ledgertest.Vault, changes int, later int64) teller {
			m, owner := teller{first: v.Signed, after: time.Duration(later) * time.Second}, v.OwnerLane()
			for range changes {
				link, err := v.Succeed(owner, v.Next(func(c *ledger.Charter) { c.Created += later }), false).Encode()
				if err != nil {
					t.Fatal(err)
				}
				m.links = append(m.links, link)
			}
			return m
		}
		former := *v
		liar, honest := chainOf(&former, 1, 0), chainOf(v, changes, 1)
		synctest.Test(t, func(t *testing.T) {
			f, nodes := finderOn(t, slowLine{rate: 1 << 20}, v, liar, honest)
			chain, doubtful, err := f.Newest(t.Context(), v.ID(), nodes)
			if err != nil || chain.Current().CID() != v.Charter.CID() || doubtful != (changes == 1) {
				t.Errorf("%d changes: the true chain: %v, in doubt: %v, %v", changes, chain.Current().CID() == v.Charter.CID(), doubtful, err)
			}
		})
	}
}

// It also certifies a further change in a lane of its own, so that the abandoned successor seems to have one.
func TestInventedSuccessorMisleadsNoVisitor(t *testing.T) {
	v := ledgertest.NewVault("abandoned", 4)
	encode := func(links ...ledger.Link) (all [][]byte) {
		for _, l := range links {
			p, err := l.Encode()
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, p)
		}
		return all
	}
	former, owner := *v, v.OwnerLane()
	abandoned := former.Succeed(former.OwnerLane(), former.Next(func(c *ledger.Charter) { c.Created-- }), false)
	invented := former.Final(former.Lane(ledgertest.Key("invented")).Succession(ledger.CharterBody{Charter: former.Next(nil)}))
	liar := teller{first: v.Signed, links: encode(abandoned, invented)}
	honest := teller{first: v.Signed, after: time.Second, links: encode(v.Succeed(owner, v.Next(nil), false), v.Succeed(owner, v.Next(nil), false))}
	synctest.Test(t, func(t *testing.T) {
		f, nodes := finderOn(t, slowLine{rate: 1 << 20}, v, liar, honest)
		chain, doubtful, err := f.Newest(t.Context(), v.ID(), nodes)
		if err != nil || doubtful || chain.Current().CID() != v.Charter.CID() {
			t.Errorf("charter %d, in doubt: %v, %v", chain.Len(), doubtful, err)
		}
	})
}
