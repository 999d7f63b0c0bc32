//go:build slow

package status

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/p2p/shardrpc"
)

func TestEveryFileIsLookedForOnce(t *testing.T) {
	b := newRollBed(t, 2*filesAtOnce+5)
	seen := map[shardrpc.Ref]bool{}
	for refs := range filesOf(b.m, 2) {
		for _, ref := range refs {
			if seen[ref] || ref.Index != 2 || len(refs) > filesAtOnce {
				t.Fatalf("%v, among %d", ref, len(refs))
			}
			seen[ref] = true
		}
	}
	if len(seen) != b.m.Len() {
		t.Errorf("%d of %d files", len(seen), b.m.Len())
	}
}

func TestASlowHolderIsAskedForEveryFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const files = 5 * filesAtOnce
		b := newRollBed(t, files)
		b.everyFile, b.shelf(1).opening, b.shelf(2).opening = true, listLimit-time.Second, listLimit+time.Second
		rolls := b.call(0)
		if opened := b.shelf(1).opened; rolls[1].err != nil || opened != files {
			t.Errorf("the slow holder has opened %d of %d files: %v", opened, files, rolls[1].err)
		}
		if !errors.Is(rolls[2].err, context.DeadlineExceeded) {
			t.Errorf("the holder that does not answer in time counts: %v", rolls[2].err)
		}
	})
}
