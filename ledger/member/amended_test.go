package member_test

import (
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

func TestAmended(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	w := newWorld(t, 1)
	s, v := w.stores[0], w.vault
	since := func(when string, from ledger.Bookmark, cases int, gap bool) ledger.Bookmark {
		t.Helper()
		a := must(s.Amended(w.id(), from))
		if len(a.Cases) != cases || a.Gap != gap {
			t.Fatalf("%s: %d cases and gap %v, want %d and %v", when, len(a.Cases), a.Gap, cases, gap)
		}
		return a.Next
	}
	vetoed := func(i int) {
		request := v.Request(v.Owner, ledger.RequestRelease, ident.SumDagCBOR([]byte{byte(i)}))
		for range 2 { // what is known is no amendment
			mustNot(t, s.Request(w.id(), request, ident.Signed{}))
			mustNot(t, s.Opine(w.id(), ledger.Veto, v.Opinion(v.Owner, ledger.Veto, request.CID())))
		}
	}
	empty := since("without a bookmark", ledger.Bookmark{}, 0, true)
	since("before any request", empty, 0, false)
	vetoed(0)
	first := since("after one request", empty, 1, false)
	s = w.reopen(0)
	since("after a restart", first, 0, false)
	for name, from := range map[string]ledger.Bookmark{
		"another tag": {Number: first.Number}, "ahead": {Number: first.Number + 1, Tag: first.Tag}, "negative": {Number: -1, Tag: first.Tag},
	} {
		since(name, from, 0, true)
	}
	for i := 1; i < ledger.MaxAmended/2; i++ {
		vetoed(i)
	}
	last := since("with all remembered", empty, ledger.MaxAmended/2, false)
	vetoed(ledger.MaxAmended / 2)
	since("too long ago", empty, 0, true)
	since("lately", last, 1, false)
}

// A damaged drill report changes the summary within the hour, so that it is fetched again.
func TestSummaryShowsDamage(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	reader := ledgertest.Key("reader")
	c.run(c.owner, c.owner.Enrol(c.vault.Grant(reader, ledger.Read)))
	mustNot(t, c.stores[0].KeepDrill(c.id(), must(ledger.SignDrillReport(reader, ledger.DrillReport{Vault: c.id(), Number: 1}))))
	before := must(c.stores[0].Summary(c.id()))
	c.wait(time.Hour)
	if must(c.stores[0].Summary(c.id())) != before {
		t.Fatal("time alone changes the summary")
	}
	damage(t, must(filepath.Glob(filepath.Join(c.dirs[0], c.id().Hex(), "drill", "*")))[0])
	c.wait(time.Hour)
	if must(c.stores[0].Summary(c.id())) == before {
		t.Error("the summary hides the damage")
	}
}

// A restart is no gap, so the others go on from their bookmarks.
func TestBookmarkOutlastsARestart(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	v := w.vault
	request := v.Request(v.Owner, ledger.RequestRelease, ident.SumDagCBOR(nil))
	mustNot(t, w.stores[0].Request(w.id(), request, ident.Signed{}))
	mustNot(t, w.stores[0].Opine(w.id(), ledger.Veto, v.Opinion(v.Owner, ledger.Veto, request.CID())))
	at, before := must(w.stores[0].Amended(w.id(), ledger.Bookmark{})).Next, must(w.stores[0].Summary(w.id()))
	s := w.reopen(0)
	if a := must(s.Amended(w.id(), at)); a.Gap || a.Next != at {
		t.Errorf("after a restart: gap %v, and bookmark %v in the place of %v", a.Gap, a.Next, at)
	}
	if must(s.Summary(w.id())) != before {
		t.Error("a restart has changed the summary")
	}
}
