//go:build slow

package move

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/snapshot/loss"
	"holdfast/vault/datakind"
	"holdfast/vault/oldvault"
)

func TestWhatIsNotProvedCarriedCountsAsMissing(t *testing.T) {
	state, other := ident.SumRaw([]byte("state")), ident.SumRaw([]byte("other"))
	whole := func() (*Note, *past) {
		n := &Note{StatesRead: []ident.CID{state}, Result: Result{Kinds: datakind.NewReport()}}
		n.Result.Kinds.Cover(datakind.All()...)
		return n, &past{states: []ident.CID{state}}
	}
	if n, old := whole(); !n.hasAll(n.Result, *old) {
		t.Fatal("a move that has carried everything does not count")
	}
	gaps := map[string]func(*Note, *past){
		"no result":           func(n *Note, _ *past) { n.Result = Result{} },
		"a lost item":         func(n *Note, _ *past) { n.Result.Lost = 1 },
		"--skip":              func(n *Note, _ *past) { n.Skip = []string{"scratch"} },
		"--leave":             func(n *Note, _ *past) { n.Leave = []string{"invoices"} },
		"--buckets-at":        func(n *Note, _ *past) { n.BucketsAt = time.Unix(1, 0) },
		"an unread state":     func(n *Note, _ *past) { n.StatesRead = nil },
		"a later state":       func(_ *Note, old *past) { old.states = append(old.states, other) },
		"a branch's buckets":  func(_ *Note, old *past) { old.inKeptBranch = true },
		"a loss that is kept": func(_ *Note, old *past) { old.losses = []loss.InBucket{{Kept: true}} },
	}
	for _, kind := range datakind.All() {
		gaps["unhandled "+kind.Plural()] = func(n *Note, _ *past) { n.Result.Kinds.Leave(datakind.Unhandled, kind) }
		gaps["damaged "+kind.Plural()] = func(n *Note, _ *past) { n.Result.Kinds.Of(kind).Damaged = true }
	}
	for name, open := range gaps {
		n, old := whole()
		if open(n, old); n.hasAll(n.Result, *old) {
			t.Errorf("the new vault is said to have everything despite %s", name)
		}
	}
}

func TestAFriendsCopyGoesOnlyAfterAWholeMove(t *testing.T) {
	clean := Result{Kinds: datakind.NewReport()}
	clean.Kinds.Cover(datakind.All()...)
	noted := func(c oldvault.Carried) Note { return Note{Result: clean, Progress: oldvault.Progress{Carried: &c}} }
	for i, c := range []struct {
		note Note
		want bool
	}{
		{noted(oldvault.Carried{Proven: true, Whole: true}), true},
		{noted(oldvault.Carried{Proven: true, NoRoom: true}), false},
		{noted(oldvault.Carried{Whole: true}), false},
		{Note{Result: clean}, true}, // the rest are notes of an older program
		{Note{Result: clean, AsOf: time.Unix(1, 0)}, false},
		{Note{Result: clean, Skip: []string{"scratch"}}, false},
		{Note{Result: Result{Kinds: clean.Kinds, Lost: 1}}, false},
		{Note{Result: Result{Kinds: clean.Kinds, Doubts: []string{"silent"}}}, false},
	} {
		if c.note.leftNothing() != c.want {
			t.Errorf("note %d: want %v", i, c.want)
		}
	}
}
