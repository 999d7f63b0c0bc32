//go:build slow

package catalog

import (
	"fmt"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/replicatest"
)

// A checkpoint is no backup, on a machine that cannot read as well: one that fails every night
// after a while is missed, and none is missed by the rhythm of checkpoints.
func TestCheckpointsAreNoBackups(t *testing.T) {
	const day = 24 * time.Hour
	start := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	steps := func(from, to, step time.Duration) (out []time.Duration) {
		for at := from; at < to; at += step {
			out = append(out, at)
		}
		return out
	}
	bodies := map[bool][]byte{}
	for _, partial := range []bool{false, true} {
		v := ledgertest.NewVault("sources", 4)
		lane := v.Lane(ledgertest.Key("device"))
		c := lane.Commit("a", 1)
		c.Body.Partial = partial
		bodies[partial] = lane.Finish(c).Body
	}
	for name, c := range map[string]struct {
		complete, partial []time.Duration // since the start; what is partial comes first
		last              time.Duration
		due               time.Duration // since the last; 0 for no rhythm
	}{
		"every night":                                      {complete: steps(0, 20*day, day), last: 19 * day, due: 36 * time.Hour},
		"every night, and then never to the end":           {complete: steps(0, 20*day, day), partial: steps(20*day, 25*day, day), last: 19 * day, due: 36 * time.Hour},
		"a first one of four days, alone":                  {partial: steps(0, 4*day, 5*time.Minute), complete: []time.Duration{4 * day}, last: 4 * day},
		"a first one of ten hours, then every week":        {partial: steps(0, 10*time.Hour, 5*time.Minute), complete: []time.Duration{10 * time.Hour, 7 * day}, last: 7 * day},
		"a first one of four days, then one a month later": {partial: steps(0, 4*day, 5*time.Minute), complete: steps(4*day, 40*day, 30*day), last: 34 * day},
		"a first one of four days, then every month":       {partial: steps(0, 4*day, 5*time.Minute), complete: steps(4*day, 100*day, 30*day), last: 94 * day, due: 45 * day},
		"every hour": {complete: steps(0, 20*day, time.Hour), last: 20*day - time.Hour, due: 3 * time.Hour},
	} {
		lane := ident.PublicKey{1}
		s := New(replicatest.New(t, ledgertest.NewVault("sources", 1)), nil)
		for _, body := range bodies {
			s.History.CacheBody(history.Link{Entry: ledger.Entry{Body: ident.SumDagCBOR(body)}}, body)
		}
		add := func(at time.Duration, partial bool) {
			l := history.Link{CID: ident.SumDagCBOR([]byte(fmt.Sprint(at, partial))), Time: start.Add(at)}
			l.Entry.Kind, l.Entry.Lane = ledger.KindSnapshot, lane
			l.Entry.Body = ident.SumDagCBOR(bodies[partial])
			s.History.Lanes[lane] = append(s.History.Lanes[lane], l)
		}
		if len(c.partial) > 0 && c.partial[0] == 0 {
			for _, at := range c.partial {
				add(at, true)
			}
			c.partial = nil
		}
		for _, at := range c.complete {
			add(at, false)
		}
		for _, at := range c.partial {
			add(at, true)
		}
		all, err := s.Sources(t.Context())
		if err != nil || len(all) != 1 {
			t.Fatalf("%s: %d sources, %v", name, len(all), err)
		}
		src := all[0]
		if got := src.Last.Sub(start); got != c.last {
			t.Errorf("%s: the last backup is of %v after the start, not %v", name, got, c.last)
		}
		due := time.Duration(0)
		if !src.Due.IsZero() {
			due = src.Due.Sub(src.Last)
		}
		if due != c.due {
			t.Errorf("%s: the next is late after %v, not %v", name, due, c.due)
		}
	}
}
