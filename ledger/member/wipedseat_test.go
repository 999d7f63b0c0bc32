package member_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// A first member is wiped. The former quorum hands it the first charter, an invented entry with today's
// segments, and their release.
func TestFormerMembersPrimeNoWipedMember(t *testing.T) {
	t.Run("new volume", func(t *testing.T) {
		primeWiped(t, func(cfg *member.Config) { cfg.Dir, cfg.Vote = t.TempDir(), ledgertest.Key("new volume") })
	})
	// The first charter names the vote key of the node's certificate, which outlives the ledgers.
	t.Run("lost ledgers", func(t *testing.T) {
		primeWiped(t, func(cfg *member.Config) {
			for _, lost := range must(filepath.Glob(filepath.Join(cfg.Dir, strings.Repeat("?", 64)))) {
				mustNot(t, os.RemoveAll(lost))
			}
			mustNot(t, os.Remove(filepath.Join(cfg.Dir, database)))
		})
	})
}

func primeWiped(t *testing.T, wipe func(*member.Config)) {
	c := newCourt(t, atOnce)
	c.add("old", 1)
	former := *c.vault
	c.renew()
	today := c.add("today", 1)

	mustNot(t, c.stores[3].Close())
	c.wait(day)
	cfg := c.config(3)
	wipe(&cfg)
	wiped := open(t, cfg)
	must(wiped.Key(c.id(), [16]byte{1}, ""))
	must(wiped.Accept(former.Signed))
	invented := former.Lane(ledgertest.Key("invented"))
	body := must(ledger.ParseSnapshotBody(today.Body))
	commit := invented.Commit("false", 1)
	commit.Body.Segments = body.Segments
	step := invented.Finish(commit)
	mustNot(t, wiped.Adopt(c.id(), ident.PublicKey{}, former.Link(step)))
	request := ident.SumDagCBOR([]byte("no request"))
	refusal := wiped.Release(c.id(), c.forge(&former, request, today.Segments()...))
	if refusal == nil {
		t.Error("it takes the release")
	}

	mustNot(t, wiped.Close())
	cfg.Vote = ledgertest.Key("new volume")
	wiped = open(t, cfg)
	seat := c.vault.Members[3]
	seat.Vote = cfg.Vote
	c.vault.Others = append(c.vault.Others, seat)
	link := c.vault.Succeed(c.owner, c.vault.Next(func(ch *ledger.Charter) { ch.Members[3] = seat.Listed() }), false, c.lane)
	mustNot(t, c.stores[0].Adopt(c.id(), ident.PublicKey{}, link))
	c.stores[3] = wiped
	follow(t, c.id(), c.stores[0], wiped, c.owner.Key.Public(), c.lane.Key.Public())
	if got := c.standing(3, ident.SumDagCBOR(former.Release(request, today.Segments()...))).State; got != ledger.ReleaseUnknown {
		t.Errorf("it tells holders state %d", got)
	}
}
