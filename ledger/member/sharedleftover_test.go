package member_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// releaseSideBySide has two machines carry out their requests at the same moment. Both releases name
// a segment that earlier deletions have left over. It returns them, past their trash time, and their targets.
func (c *court) releaseSideBySide() (releases []ident.CID, targets []ledgertest.Step) {
	c.t.Helper()
	for _, old := range []ledgertest.Step{c.add("first", 1), c.add("shares its segment", 1, 0)} {
		request := c.ask(ledger.RequestRelease, old)
		c.opine(ledger.Approve, request, 0, 1)
		c.release(request, c.free(0, request)...)
	}
	c.wait(7 * day)
	targets = []ledgertest.Step{c.add("one", 1), c.add("two", 1)}
	var certs [][]byte
	for _, target := range targets {
		request := c.ask(ledger.RequestRelease, target)
		c.opine(ledger.Approve, request, 0, 1)
		free := c.free(0, request)
		if len(free) != 2 {
			c.t.Fatalf("free: %v; want its own segment and the one left over", free)
		}
		release := c.vault.Release(request, free...)
		releases, certs = append(releases, ident.SumDagCBOR(release)), append(certs, c.certify(release, 0, 1, 2))
	}
	for _, cert := range certs {
		c.tell(cert)
		c.wait(day)
	}
	c.wait(7 * day)
	return releases, targets
}

// Law: what a quorum has released stays released at members that come later. Else its snapshots are listed
// again, and holders audited for shards that they were told to erase.
func TestOverlappingReleasesOutlastTheirMembers(t *testing.T) {
	for _, event := range []string{"wipe", "rebuild"} {
		t.Run(event, func(t *testing.T) {
			c := newCourt(t, atOnce)
			releases, targets := c.releaseSideBySide()
			if event == "wipe" {
				c.replaceDisks(0)
				s := c.stores[0]
				followLedger(t, c.id(), c.stores[3], s, c.owner.Key.Public(), c.lane.Key.Public())
				for _, r := range must(c.stores[3].Released(c.id(), 1, 100)) {
					if err := s.Release(c.id(), r.Cert); err != nil {
						t.Error("catching up:", err)
					}
				}
			} else {
				c.renew()
				mustNot(t, c.stores[0].Close())
				must(member.Rebuild(c.config(0)))
				c.stores[0] = open(t, c.config(0))
				c.succeed(c.renewal(0), false, 1, 2, 3)
				followLedger(t, c.id(), c.stores[3], c.stores[0], c.owner.Key.Public())
			}
			for i, release := range releases {
				if got := c.standing(0, release).State; got != ledger.ReleaseCertified {
					t.Errorf("release %d: the member reports state %d", i, got)
				}
				if _, kept := must(c.stores[0].Custody(c.id())).Find(targets[i].Segments()[0]); kept {
					t.Errorf("release %d: holders are audited for an erased segment", i)
				}
			}
		})
	}
}
