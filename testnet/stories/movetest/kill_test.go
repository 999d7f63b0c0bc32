//go:build slow

package movetest

import (
	"context"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast/testnet/stories/streettest"
)

// Invariants, also if the move is killed at any moment, or the old vault's quorum returns in the middle of it:
//   - no acknowledged backup is lost, whichever vault it went to;
//   - the move finishes on repetition, with tonight's snapshot as latest;
//   - a job writes to the new vault only after its kit was shown, and only while the old one has no quorum;
//   - no hint names an eviction before the move has ended.
//
// The quorum returns under the even seeds. Each further number in HOLDFAST_MOVE_SEEDS plays another story.
func TestKilledMoveLosesNothing(t *testing.T) {
	for _, text := range strings.Fields("1 2 " + os.Getenv("HOLDFAST_MOVE_SEEDS")) {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(text, func(t *testing.T) { play(t, seed, "1GB", func(s *story) { killAgainAndAgain(s, seed) }) })
	}
}

func killAgainAndAgain(s *story, seed uint64) {
	const size = 200 << 10
	draw := rand.New(rand.NewPCG(seed, 0))
	s.nights(4, size)
	s.loseTwo()
	time.Sleep(10 * time.Minute)
	hasQuorum, kitShown, toNew, toOld := false, false, 0, 0
	for after := time.Second; ; after += time.Duration(draw.Int64N(int64(after / 3))) {
		tonight := s.write("orders", size)
		r, killed := s.killAfter(after, words("vault move --yes --allow-few-operators"))
		kitShown = kitShown || strings.Contains(r.Out, "The new kit is written")
		s.Logf("after %v, quorum %v: %.300q", after, hasQuorum, r.Out[max(0, len(r.Out)-300):])
		if !killed && r.Code != 0 {
			s.Fatalf("the move exits with %d:\n%s%s", r.Code, r.Out, r.Err)
		}
		if !killed && !hasQuorum && !strings.Contains(r.Err, "needs both kits") && !strings.Contains(r.Err, "nothing was done now") {
			s.Fatalf("the move has not run the job:\n%s%s", r.Out, r.Err)
		}
		if !killed {
			if strings.Contains(r.Err, "needs both kits") {
				s.saved = append(s.saved, tonight)
			}
			break
		}
		if kitShown && seed%2 == 0 && draw.IntN(3) == 0 {
			hasQuorum = !hasQuorum
			s.setQuorum(hasQuorum)
		}
		time.Sleep(time.Minute)
		tonight = s.write("orders", size)
		run := s.owner.Try(s.Context(), "run")
		switch wentToNew := strings.Contains(run.Err, "needs both kits"); {
		case wentToNew && !kitShown, wentToNew && hasQuorum, hasQuorum && run.Code != 0, wentToNew && run.Code != 0:
			s.Fatalf("with quorum %v and the kit shown %v, the job says:\n%s", hasQuorum, kitShown, run.Err)
		case wentToNew:
			s.saved, toNew = append(s.saved, tonight), toNew+1
		case run.Code == 0:
			s.saved, toOld = append(s.saved, tonight), toOld+1
		}
		if status := s.owner.Try(s.Context(), "status"); strings.Contains(status.Out, "node evict") {
			s.Fatalf("an eviction is named in mid-move:\n%s", status.Out)
		}
	}
	s.Logf("%d backups went to the new vault, and %d to the old one", toNew, toOld)
	if toNew+toOld == 0 {
		s.Fatal("no job ran in mid-move")
	}
	s.wantLatest(s.owner, s.saved[len(s.saved)-1])
	s.wantAllSaved(s.owner)
}

func (s *story) setQuorum(on bool) {
	if !on {
		s.loseTwo()
		return
	}
	s.shops[0].PowerOn()
	s.shops[1].PowerOn()
	time.Sleep(2 * time.Minute)
}

func (s *story) killAfter(after time.Duration, args []string) (_ streettest.Result, killed bool) {
	due := time.Now().Add(after)
	return s.owner.KillWhen(func() bool { return !time.Now().Before(due) },
		func(ctx context.Context) streettest.Result { return s.owner.Try(ctx, args...) })
}
