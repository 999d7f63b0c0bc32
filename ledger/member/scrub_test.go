package member_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// scrub returns how many entries and releases a whole pass finds damaged.
func (a *archive) scrub() int {
	var pass member.ScrubPass
	for !pass.Done {
		mustNot(a.t, a.stores[0].Scrub(a.id(), &pass))
	}
	return pass.Damaged
}

func TestLostPackIsFoundAndRepaired(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	a := newArchive(t, versionTwo)
	a.backUp(130) // more than a page
	for _, step := range a.steps[:3] {
		a.delete(step)
	}
	s := a.stores[0]
	member.WaitBehind(s)
	mustNot(t, s.Settle())
	released := must(s.Released(a.id(), 1, 10))
	if n := a.scrub(); n > 0 || len(a.files("pack")) == 0 {
		t.Fatalf("%d sound files are damaged, or none is packed", n)
	}
	for _, path := range slices.Concat(a.files("pack"), a.files("release"), a.files("request")) {
		mustNot(t, os.Remove(path))
	}
	found := a.scrub()
	damaged := must(s.Damaged(a.id(), 1000))
	if lost := len(a.unreadable(s)); lost < 64 || len(damaged) != lost || found != lost+len(released) {
		t.Fatalf("%d entries are lost and %d listed; the scrub counts %d files", lost, len(damaged), found)
	}
	for _, e := range damaged {
		a.repair(e)
	}
	for _, r := range released {
		mustNot(t, s.Release(a.id(), r.Cert))
	}
	if n, left := a.scrub(), must(s.Damaged(a.id(), 1000)); n+len(left) > 0 {
		t.Errorf("%d files are still damaged, and %d listed", n, len(left))
	}
	if found := a.rebuild(); found.Entries != 131 || found.Requests != 3 || found.Releases != 3 || len(found.Skipped) > 0 {
		t.Errorf("%+v", found)
	}
	a.wantAll(a.stores[0])
}

// repair offers wrong bodies first.
func (a *archive) repair(e ledger.Entry) {
	i := slices.IndexFunc(a.steps, func(s ledgertest.Step) bool { return s.Entry.CID() == e.CID() })
	for _, wrong := range [][]byte{nil, a.steps[(i+1)%len(a.steps)].Body} {
		if a.stores[0].Repair(a.id(), e.CID(), wrong) == nil {
			a.t.Fatalf("a wrong body of %d bytes is taken", len(wrong))
		}
	}
	mustNot(a.t, a.stores[0].Repair(a.id(), e.CID(), a.steps[i].Body))
}

func TestScrubRewritesADamagedRequest(t *testing.T) {
	t.Parallel()
	a := newArchive(t)
	a.backUp(2)
	path := filepath.Join(a.dirs[0], a.id().Hex(), "request", a.ask(ledger.RequestRelease, a.steps[0]).Hex())
	sound := must(os.ReadFile(path))
	damage(t, path)
	if a.scrub() > 0 || !slices.Equal(must(os.ReadFile(path)), sound) {
		t.Error("the request is not repaired from the database")
	}
}
