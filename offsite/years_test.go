//go:build slow

package offsite

import (
	"context"
	"flag"
	"fmt"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

var stories = flag.Int("stories", 2, "how many stories TestYearsOfRuns plays")

// longestStay is how long a shard may outlive its final release here. The destination learns of it after an outage,
// waits 60 days, loses its inventory, learns and waits again, and deletes after another outage.
const longestStay = 5 * 60 * day

// story plays years of backups, holds and expiry, with kills, outages and an intruder who has the bucket's key.
type story struct {
	*world
	promise  map[layout.Object]time.Time // of the last run that was complete
	lastGood time.Time
	lastLoss time.Time               // of the inventory
	learnt   map[ident.CID]time.Time // by segment: the first run after its release was final
	stored   map[string]bool         // names that runs have uploaded
	deleted  int
}

// No object that the vault needs is ever unlocked or deleted, and released data does not pile up.
func TestYearsOfRuns(t *testing.T) {
	effort.Slow(t)
	for i := range *stories {
		locked := i%4 != 1
		t.Run(fmt.Sprintf("story %d, locked %t", i, locked), func(t *testing.T) {
			s := &story{world: newWorld(t, seeded.Seed(t)+uint64(i), locked), learnt: map[ident.CID]time.Time{}, stored: map[string]bool{}}
			s.backup()
			s.update(0)
			for end := s.now.AddDate(4, 0, 0); s.now.Before(end); {
				s.step()
			}
			s.settle()
		})
	}
}

func (s *story) chance(oneIn int) bool { return s.random.IntN(oneIn) == 0 }

func (s *story) step() {
	const longestOutage = 60*day - time.Hour
	gap := day + time.Duration(s.random.Int64N(int64(9*day)))
	if s.chance(15) {
		gap = longestOutage
	}
	deadline := s.lastGood.Add(longestOutage)
	if s.now = s.now.Add(gap); s.now.After(deadline) {
		s.now = deadline
	}
	s.changeVault()
	if s.record.Locked && s.chance(6) {
		s.intrude()
	}
	s.checkKept(s.promise)
	s.checkNeededAreLocked()
	if s.now.Sub(s.lastLoss) > 400*day && s.chance(10) {
		s.inventory, s.lastLoss = nil, s.now
	}
	if s.now.Equal(deadline) {
		s.update(0)
	} else {
		s.update(s.random.IntN(8))
	}
	s.checkSize()
}

// changeVault is what happens to the vault between two runs.
func (s *story) changeVault() {
	newest := s.backup()
	if s.chance(6) {
		s.hold(newest, time.Duration(20+s.random.IntN(900))*day)
	}
	if live := s.live(); s.chance(12) {
		s.hold(live[s.random.IntN(len(live))], time.Duration(70+s.random.IntN(400))*day)
	}
	for _, r := range s.releases {
		if !r.undone && s.now.Before(r.final) && s.chance(4) {
			r.undo()
		}
	}
	for _, old := range s.live() {
		if s.now.Sub(old.made) > 30*day && s.now.After(old.held) {
			s.forget(old)
		}
	}
}

// intrude deletes all that can be deleted, and hides some of the rest below markers and junk.
func (s *story) intrude() {
	ctx := context.Background()
	for _, v := range s.versions("") {
		if s.bucket.Delete(ctx, v) == nil || !s.chance(20) {
			continue
		}
		_, err := s.bucket.Put(ctx, v.Name, make([]byte, v.Size), time.Time{})
		must(s.t, err)
		must(s.t, s.bucket.Delete(ctx, remote.Version{Name: v.Name}))
	}
}

// update does a run with one of some faults; most numbers mean none.
func (s *story) update(fault int) {
	s.away, s.doubts = fault == 1, fault == 2
	s.noteFinal()
	s.bucket.Before = s.watch
	var err error
	if fault == 3 || fault == 4 {
		err = s.runKilled(s.random.IntN(1 << s.random.IntN(10)))
	} else {
		_, err = s.run(Weekly)
	}
	s.bucket.Before = nil
	switch {
	case s.away || s.killed.Load():
	case err != nil:
		s.t.Fatalf("on %s: %v", s.now, err)
	default:
		s.promise = s.promised()
		s.checkKept(s.promise)
		if !s.doubts {
			s.lastGood = s.now
		}
		if s.record.Locked && s.record.LockedUntil.Before(s.now.Add(60*day)) || !s.record.Complete.Equal(s.now) {
			s.t.Fatalf("on %s the record says %+v", s.now, s.record.Copy)
		}
	}
}

func (s *story) noteFinal() {
	for _, r := range s.releases {
		for _, id := range r.Segments {
			if _, known := s.learnt[id]; !known && !r.undone && !s.now.Before(r.final) && !s.away && !s.doubts {
				s.learnt[id] = s.now
			}
		}
	}
}

// watch sees each request of a run before it takes effect.
func (s *story) watch(r remotetest.Request, name string) error {
	_, o, _ := layout.Parse(name)
	switch r {
	case remotetest.Delete:
		_, needed := s.needed()[o.ID]
		if at, final := s.learnt[o.ID]; needed || !final || o.Kind != layout.Shard || s.now.Sub(at) < 60*day || s.doubts {
			s.t.Errorf("on %s a run deletes %s, whose release was final for it on %s", s.now, name, at)
		}
		s.deleted++
	case remotetest.Put:
		if s.stored[name] {
			s.t.Errorf("on %s a run sends %s again", s.now, name)
		}
		s.stored[name] = true
	}
	return nil
}

// checkNeededAreLocked also covers what has come back from the trash since the last run.
func (s *story) checkNeededAreLocked() {
	all := map[layout.Object]time.Time{}
	for o := range s.promised() {
		if s.stored[o.Name(s.vault)] {
			all[o] = s.now
		}
	}
	s.checkKept(all)
}

func (s *story) checkSize() {
	final := map[ident.CID]time.Time{}
	for _, r := range s.releases {
		for _, id := range r.Segments {
			if !r.undone {
				final[id] = r.final
			}
		}
	}
	for _, v := range s.versions(layout.ShardsOf(s.vault)) {
		_, o, _ := layout.Parse(v.Name)
		if at, released := final[o.ID]; released && s.now.Sub(at) > longestStay {
			s.t.Fatalf("on %s, %s is still there; it was released for good on %s", s.now, v.Name, at)
		}
	}
}

// settle runs for some months without faults. Then no released shard is left, nor any junk under its name.
func (s *story) settle() {
	for range 30 {
		s.now = s.now.Add(5 * day)
		s.update(0)
	}
	for _, v := range s.versions(layout.ShardsOf(s.vault)) {
		if _, o, _ := layout.Parse(v.Name); !s.learnt[o.ID].IsZero() {
			s.t.Errorf("%s is left", v.Name)
		}
	}
	if s.deleted == 0 {
		s.t.Error("no run has deleted anything")
	}
}
