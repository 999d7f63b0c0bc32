//go:build slow

package years

import (
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
)

// shortStories are the form for each merge, by the names of their tests. Rules of internal/dev/weakened name those.
func shortStories() map[string]story {
	return map[string]story{
		"TestSuddenLosses":     inOrder(1, "stolen-access-key", "files-encrypted", "everything-deleted"),
		"TestStolenKeys":       inOrder(2, "stolen-device", "stolen-kit"),
		"TestFailingNodes":     inOrder(3, "crash", "node-away", "wiped-disk", "full-disk"),
		"TestLostKeys":         inOrder(4, "hold", "lost-guardian-key", "lost-kit", "lost-machine"),
		"TestStandbyAndPrefix": inOrder(5, "writer-lost", "emptied-prefix", "writer-stops", "stolen-access-key", "harmed-merchants"),
		"TestOperatorsGo":      inOrder(6, "operator-leaves", "operator-vanishes"),
		"TestTermsEnd":         inOrder(7, "short-grant", "short-allowance", "running-out"),
		"TestUnreadAlarms":     inOrder(8, "midnight-thief", "slow-thief", "padding-thief", "gateway-thief"),
	}
}

func TestSuddenLosses(t *testing.T)     { playShort(t) }
func TestStolenKeys(t *testing.T)       { playShort(t) }
func TestFailingNodes(t *testing.T)     { playShort(t) }
func TestLostKeys(t *testing.T)         { playShort(t) }
func TestStandbyAndPrefix(t *testing.T) { playShort(t) }
func TestOperatorsGo(t *testing.T)      { playShort(t) }
func TestTermsEnd(t *testing.T)         { playShort(t) }
func TestUnreadAlarms(t *testing.T)     { playShort(t) }

func playShort(t *testing.T) {
	effort.Slow(t)
	s, ok := shortStories()[t.Name()]
	if !ok {
		t.Fatal("it has no story")
	}
	play(t, s)
}

// A story fails unless each of its required events has occurred, so it is enough to read the lists here.
func TestEveryEventIsInAShortStory(t *testing.T) {
	var required []string
	for _, s := range shortStories() {
		required = append(required, s.required...)
	}
	for _, e := range slices.Concat(events(), thieves()) {
		if !slices.Contains(required, e.name) {
			t.Errorf("no short story has %s", e.name)
		}
	}
}
