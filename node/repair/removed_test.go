package repair

import (
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace/pacetest"
)

func TestOnlyAMoveFromARemovedHolderMayBeRebuilt(t *testing.T) {
	for removed, want := range map[bool]int{false: 0, true: code36.N - 1} {
		w := newWorld(7)
		w.add(1, code36, 0, 1, 2, 3, 4, 5)
		w.condition[2] = Condition{Leaving: true, Removed: removed}
		if task := only(t, w.view()); !task.Move || len(task.Others) != want {
			t.Errorf("removed: %v: the task is %+v", removed, task)
		}
	}
}

// No audit has found yet that the removed holder is dead.
func TestARemovedHolderThatIsDeadDelaysNoMove(t *testing.T) {
	for name, c := range map[string]struct {
		source  *pacetest.Link
		rebuilt bool
	}{
		"slow": {&pacetest.Link{Lines: []*pacetest.Line{{Rate: 6000}}}, false},
		"dead": {&pacetest.Link{HangsAt: 1}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := shops{newSite(t, 7), map[ident.PublicKey]*pacetest.Link{}}
			g := s.segment(1)
			j := s.job(g, map[int]int{5: 6})
			j.Vault, j.Move, j.Others, j.From = s, true, j.From, []Place{{5, s.net.Nodes[5].Key.Public()}}
			others := &pacetest.Link{}
			for _, at := range j.Others {
				s.links[at.Node] = others
			}
			s.links[j.From[0].Node] = c.source
			begun := time.Now()
			s.crew().Work(t.Context(), []Job{j}, never())
			if r := s.result(); r.Err != nil || !s.has(6, g, 5) {
				t.Fatalf("%s: %v", name, r.Err)
			}
			if rebuilt := others.Begun.Load() > 0; rebuilt != c.rebuilt || time.Since(begun) > 10*time.Second {
				t.Errorf("%s: rebuilt: %v, after %v", name, rebuilt, time.Since(begun))
			}
		})
	}
}
