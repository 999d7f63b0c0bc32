//go:build slow

package claimsearch

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// drawInterruption gives every third story with a copy one more episode, before one of the others.
func (s *story) drawInterruption(r *rand.Rand) {
	if len(s.copies) > 0 && s.seed%3 == 0 {
		interruption := episode{fault{"interrupted-run", true, interruptRun}, r.IntN(2) == 0}
		s.episodes = slices.Insert(s.episodes, r.IntN(len(s.episodes)), interruption)
	}
}

// interruptRun ends a slow run that has three backups to send. It holds a copy on a disk or at a friend to this:
// once the data of the second backup arrives, the first can be recovered. A bucket's run ends at a random time.
func interruptRun(w *world) {
	reachable := those(w.offsite, func(c *offsite) bool { return c.whereabouts() == present })
	if len(reachable) == 0 {
		return
	}
	c := pick(w.random, reachable)
	w.switchOn()
	isSound := w.run("offsite", "run", c.address()).code == 0
	w.heard = nil // what that run has said is outdated by the next backup
	first, saved := w.backUp()
	w.backUp()
	w.backUp()

	before := itemSegmentsIn(c)
	hasSecond := func() bool { return itemSegmentsIn(c) >= before+2 }
	if diskOf(c) == nil {
		end := time.Now().Add(time.Duration(w.random.Int64N(int64(4 * time.Second))))
		w.runUntil(c, func() bool { return time.Now().After(end) })
		return
	}
	w.runUntil(c, hasSecond)
	if !isSound || saved.code != 0 || !hasSecond() {
		return
	}
	t, end := w.beginTrial()
	defer end()
	if len(t.lacking([]*item{first}, remains{copies: []*offsite{c}}, w.kit())) > 0 {
		w.found("an interrupted run has sent later data to %s, but %v cannot be recovered from there", c.name(), first)
	}
}

// runUntil stops or kills a run when a condition holds, unless it has ended.
func (w *world) runUntil(c *offsite, isTime func() bool) {
	w.environment(laptop)
	run := itself(w.t.Context(), "offsite", "run", c.address(), "--limit-upload", "150KB")
	run.Env = append(os.Environ(), fmt.Sprint(envAhead, "=", time.Duration(w.ahead.Load())))
	w.must(run.Start())
	ended := make(chan error, 1)
	go func() { ended <- run.Wait() }()
	w.await("the run to get under way", func() bool { return len(ended) > 0 || isTime() })
	signal := pick(w.random, []os.Signal{syscall.SIGKILL, syscall.SIGTERM})
	_ = run.Process.Signal(signal) // it may have ended
	w.logf("the run to %s is %s: %v", c.name(), signal, <-ended)
}

// diskOf returns nil for a bucket.
func diskOf(c *offsite) *disk {
	if k, isKept := c.place.(*keeper); isKept {
		return k.disk
	}
	return c.disk
}

// itemSegmentsIn counts the segments on a copy's disk that are large enough to hold an item.
func itemSegmentsIn(c *offsite) int {
	found := map[string]bool{}
	if d := diskOf(c); d != nil {
		// Files come and go during the walk, so its errors mean nothing.
		_ = fs.WalkDir(os.DirFS(d.at), ".", func(path string, _ fs.DirEntry, _ error) error {
			info, gone := fs.Stat(os.DirFS(d.at), path)
			if gone == nil && strings.Contains(path, "shards/") && strings.HasSuffix(path, ".0") && info.Size() > itemSize/2 {
				found[path] = true
			}
			return nil
		})
	}
	return len(found)
}
