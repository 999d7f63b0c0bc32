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
