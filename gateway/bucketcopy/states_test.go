//go:build slow

package bucketcopy

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
)

func (s *side) heldStates() []tablestore.State {
	all, err := tablestore.HeldStates(s.t.Context(), s, s.Now())
	check(s.t, err)
	return all
}

func (s *side) dumpAt(at time.Time) string {
	past, err := tablestore.OpenAt(s.t.Context(), s, at, s.t.TempDir())
	check(s.t, err)
	defer past.Close()
	return dump(s.t, past)
}

func (p *pair) carryStates() CarriedStates {
	from := p.from.source()
	from.openState = func(ctx context.Context, entry ident.CID) (*tablestore.Snapshot, error) {
		return tablestore.OpenState(ctx, p.from, entry, p.t.TempDir())
	}
	o := Options{States: p.from.heldStates(), Lost: func(l Loss) { p.t.Errorf("%s: %v", l.Name(), l.Err) }}
	done, err := copyStates(p.t.Context(), from, p.to.store, p.to, o)
	check(p.t, err)
	return done
}

func TestHeldStatesAreCarriedAsDifferences(t *testing.T) {
	for _, early := range []bool{false, true} { // whether the new vault is older than the states
		inPair(t, bucket.Settings{}, func(t *testing.T, p *pair) {
			random := rand.New(rand.NewPCG(seeded.Seed(t), 1))
			fresh := 0
			for i := range 3 {
				for range 6 {
					fresh += p.from.change(random)
				}
				c, err := p.from.store.Commit(t.Context())
				check(t, err)
				check(t, p.from.Hold(t.Context(), c.Entry, time.Now().AddDate(1, i, 0), false))
				time.Sleep(5 * time.Second)
			}
			if !early {
				p.to = newSide(t, 3)
			}
			if done := p.carryStates(); done.Sent > int64(fresh) || done.Read.Bytes != done.Sent {
				t.Errorf("%d bytes were written, and the copy did %+v", fresh, done)
			}
			p.from.put("later", "x", bucket.Lock{})
			p.copy()
			if again := p.carryStates(); again.Sent > 0 {
				t.Errorf("a second run sent %d bytes", again.Sent)
			}
			p.wantEqual()
			newest, err := p.to.store.Commit(t.Context())
			check(t, err)
			p.to.memory.Release(func(e memvault.Entry) bool { return e.HeldUntil.IsZero() && e.Entry != newest.Entry })
			originals, copies := p.from.heldStates(), p.to.heldStates()
			if len(copies) != len(originals) {
				t.Fatalf("%d states arrived", len(copies))
			}
			for i, was := range originals {
				is := copies[i]
				if !is.HeldUntil.Equal(was.HeldUntil) || !is.Label.Equal(was.At) || is.At.Equal(was.At) == early {
					t.Errorf("%+v became %+v", was, is)
				}
				if got, want := p.to.dumpAt(is.At), p.from.dumpAt(was.At); got != want {
					t.Errorf("the copy has\n%s\nand its original\n%s", got, want)
				}
			}
		})
	}
}
