//go:build slow

package status

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/charters"
	"holdfast/vault/content"
	"holdfast/vault/replica"
)

// Data is called gone exactly if it stays unreadable when the silent holders are back, and then no step waits for it.
func TestGoneIsWhatNoReturnBringsBack(t *testing.T) {
	const segments, k = 6, 2
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	steps := map[StepKind]int{}
	for range 60 {
		b := newRollBed(t, segments)
		left := slices.Repeat([]int{4}, segments)
		for i := range 4 {
			how := random.IntN(4)
			if how == 0 {
				b.shelf(i).err = errors.New("unplugged")
			}
			for j := range segments {
				if how > 1 && random.IntN(3) > 0 {
					b.shelf(i).gone[b.ref(j, i)] = true
					left[j]--
				}
			}
		}
		st := b.status(StatusSamples)
		st.weighProven()
		gone, step := len(slices.DeleteFunc(left, func(n int) bool { return n >= k })), st.Next(proven)
		steps[step.Kind]++
		switch {
		case st.Gone != gone, gone > 0 != (step.Kind == StepListLost):
			t.Fatalf("%d segments are gone, not %d; step %v", gone, st.Gone, step)
		case gone == 0 && st.Report.LostCount > 0 && (step.Kind != StepBringBack || len(step.Names) == 0):
			t.Fatalf("data is out of reach; step %v", step)
		case st.Depleted && len(st.Lacking()) == 0:
			t.Fatal("an absence counts as a loss")
		}
	}
	if steps[StepListLost] == 0 || steps[StepBringBack] == 0 {
		t.Errorf("the search found only %v", steps)
	}
}

func TestWhatAnUndoBringsBackIsNotGone(t *testing.T) {
	b := newRollBed(t, 3)
	b.returning = content.ReturningOf(map[ident.CID]time.Time{b.ref(0, 0).Segment: time.Now().Add(-time.Minute)}, time.Now)
	for segment, wantGone := range []int{0, 1} {
		for i := range 4 {
			b.shelf(i).gone[b.ref(segment, i)] = true
		}
		st := b.status(StatusSamples)
		st.weighProven()
		if st.Gone != wantGone || st.Findings(proven).Verdict().Safe() {
			t.Errorf("without %d segments, %d are gone, and the verdict is %s", segment+1, st.Gone, st.Findings(proven).Verdict())
		}
	}
}

func TestNextForVotes(t *testing.T) {
	names := []string{"a", "b", "c", "d", "e", "f", "g"}
	for _, c := range []struct {
		lost, away int
		want       StepKind
	}{{1, 0, StepRenewVotes}, {1, 2, StepBringBack}, {3, 0, StepRenewVotes}, {3, 1, StepBringBack}, {4, 0, StepMove}} {
		st := Status{Voters: replica.Voters{Members: 7, Quorum: ledger.Quorum(7), Able: 7 - c.lost - c.away}}
		for _, name := range names[:c.lost] {
			st.Voters.Lost = append(st.Voters.Lost, replica.LostMember{Name: name})
		}
		got := st.NextForVotes(poll.Standing{Silent: names[:c.lost+c.away]})
		if got.Kind != c.want || got.Kind == StepBringBack && !slices.Equal(got.Names, names[c.lost:c.lost+c.away]) {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

// Without guardians a vault lets a few members be replaced, and no more.
func TestRefusesReplacement(t *testing.T) {
	v := ledgertest.NewVault("replace", 7)
	chain, err := ledger.NewChain(v.Signed)
	if err != nil {
		t.Fatal(err)
	}
	for silent, want := range map[int]bool{0: false, 1: false, 4: true} {
		var nodes []ident.PublicKey
		for _, m := range v.Charter.Members[:silent] {
			nodes = append(nodes, m.Node)
		}
		if got := charters.RefusesReplacement(chain, nodes, ledger.Time(v.Charter.Created).Add(time.Hour)); got != want {
			t.Errorf("%d silent: refused is %v", silent, got)
		}
	}
}
