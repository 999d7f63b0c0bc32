//go:build slow

package poll

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/straggler"
)

func someMembers(n int) []ledger.Member {
	out := make([]ledger.Member, n)
	for i := range out {
		out[i].Name = string(rune('a' + i))
	}
	return out
}

func TestGatherWaitsForAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := Gather(t.Context(), someMembers(4), Wait{Enough: 4, Grace: time.Second, Limit: time.Minute}, func(_ context.Context, m ledger.Member) (string, error) {
			time.Sleep(time.Duration(m.Name[0]) * time.Millisecond)
			return m.Name, nil
		})
		for i, a := range answers {
			if a.Err != nil || a.Value != a.Member.Name || a.Value != string(rune('a'+i)) {
				t.Errorf("answer %d: %+v", i, a)
			}
		}
	})
}

func TestGatherGivesUpTheSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		answers := Gather(t.Context(), someMembers(4), Wait{Enough: 3, Grace: time.Second, Limit: time.Minute}, func(ctx context.Context, m ledger.Member) (int, error) {
			if m.Name == "d" {
				<-ctx.Done()
				return 0, ctx.Err()
			}
			return 1, nil
		})
		if took := time.Since(start); took != time.Second {
			t.Errorf("took %v, not the grace", took)
		}
		if Succeeded(answers) != 3 || !errors.Is(answers[3].Err, context.Canceled) {
			t.Errorf("answers: %+v", answers)
		}
	})
}

// A slow member has the whole grace, and one that is known to be down does not.
func TestGatherDoesNotWaitForTheAbsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		wait := Wait{Enough: 2, Grace: time.Minute, Limit: time.Hour, Absent: func(m ledger.Member) bool { return m.Name == "d" }}
		answers := Gather(t.Context(), someMembers(4), wait, func(ctx context.Context, m ledger.Member) (int, error) {
			select {
			case <-time.After(map[string]time.Duration{"c": 10 * time.Second, "d": time.Hour}[m.Name]):
			case <-ctx.Done():
			}
			return 0, ctx.Err()
		})
		if took := time.Since(start); took != 10*time.Second+AskGrace || Succeeded(answers) != 3 {
			t.Errorf("%d answers after %v", Succeeded(answers), took)
		}
	})
}

func TestGatherHasALimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		var ended atomic.Int32
		answers := Gather(t.Context(), someMembers(3), Wait{Enough: 2, Grace: time.Second, Limit: time.Minute}, func(ctx context.Context, _ ledger.Member) (int, error) {
			<-ctx.Done()
			ended.Add(1)
			return 0, ctx.Err()
		})
		if took := time.Since(start); took != time.Minute {
			t.Errorf("took %v, not the limit", took)
		}
		if Succeeded(answers) != 0 || ended.Load() != 3 {
			t.Errorf("%d of 3 ended, %d succeeded", ended.Load(), Succeeded(answers))
		}
	})
}

// noSigns is a network in which no node answers a probe.
type noSigns struct{}

func (noSigns) Life(ident.PublicKey) (heard, due time.Time) { return heard, due }
func (noSigns) Lag(ident.PublicKey) time.Duration           { return 0 }
func (noSigns) Probe(ident.PublicKey)                       {}

// Members that hang are passed over only beside a quorum, also by a reader and in a question to all.
func TestStragglersAreWaitedForUntilAQuorumAnswers(t *testing.T) {
	for _, c := range []struct{ members, hanging, passed int }{{4, 1, 1}, {4, 2, 0}, {8, 2, 2}, {8, 3, 0}} {
		synctest.Test(t, func(t *testing.T) {
			council := Council{InForce: ledger.Charter{Members: someMembers(c.members)}, Reads: true, Stragglers: straggler.New(noSigns{}, time.Millisecond)}
			for i := range council.InForce.Members {
				council.InForce.Members[i].Node[0] = byte(i)
			}
			passed := 0
			for _, a := range Gather(t.Context(), council.InForce.Members, council.Patience(), func(ctx context.Context, m ledger.Member) (int, error) {
				if int(m.Node[0]) < c.hanging {
					<-ctx.Done()
				}
				return 0, context.Cause(ctx)
			}) {
				if errors.Is(a.Err, straggler.ErrPassedOver) {
					passed++
				}
			}
			if passed != c.passed {
				t.Errorf("%+v: %d were passed over", c, passed)
			}
		})
	}
}
