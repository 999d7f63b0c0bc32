package member_test

import (
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// A first member is wiped. The former quorum hands it the first charter, an invented entry with today's
// segments, and their release.
func TestFormerMembersPrimeNoWipedMember(t *testing.T) {
	c := newCourt(t, atOnce)
	c.add("old", 1)
	former := *c.vault
	c.renew()
	today := c.add("today", 1)

	mustNot(t, c.stores[3].Close())
	c.dirs[3] = t.TempDir()
	cfg := c.config(3)
	cfg.Vote = ledgertest.Key("new volume")
	wiped := open(t, cfg)
	must(wiped.Key(c.id(), [16]byte{1}, ""))
	must(wiped.Accept(former.Signed))
	invented := former.Lane(ledgertest.Key("invented"))
	body := must(ledger.ParseSnapshotBody(today.Body))
	commit := invented.Commit("false", 1)
	commit.Body.Segments = body.Segments
	step := invented.Finish(commit)
	mustNot(t, wiped.Adopt(c.id(), former.Link(step)))
	request := ident.SumDagCBOR([]byte("no request"))
	refusal := wiped.Release(c.id(), c.forge(&former, request, today.Segments()...))
	if refusal == nil {
		t.Error("it takes the release")
	}

	seat := c.vault.Members[3]
	seat.Vote = cfg.Vote
	c.vault.Others = append(c.vault.Others, seat)
	link := c.vault.Succeed(c.owner, c.vault.Next(func(ch *ledger.Charter) { ch.Members[3] = seat.Listed() }), false, c.lane)
	mustNot(t, c.stores[0].Adopt(c.id(), link))
	c.stores[3] = wiped
	follow(t, c.id(), c.stores[0], wiped, c.owner.Key.Public(), c.lane.Key.Public())
	if got := c.standing(3, ident.SumDagCBOR(former.Release(request, today.Segments()...))).State; got != ledger.ReleaseUnknown {
		t.Errorf("it tells holders state %d", got)
	}
}
