//go:build slow

package offsite

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/internal/system/diskspace"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/p2p/friendrpc"
)

// smallOffer is a destination that tells its room as a friend does.
type smallOffer struct {
	*remotetest.Memory
	w     *world
	offer int64
}

func (w *world) offer(bytes int64) *smallOffer {
	space := &smallOffer{w.bucket, w, bytes}
	w.disk = space
	return space
}

func (s *smallOffer) used() (bytes int64) {
	for _, v := range s.w.versions("") {
		bytes += v.Size + friendrpc.Overhead
	}
	return bytes
}

func (s *smallOffer) State(context.Context) (remote.SpaceState, error) {
	return remote.SpaceState{Offer: s.offer, Used: s.used()}, nil
}

// pieces counts the snapshots in the copy, and the segments that none of them needs. It fails if one is not whole.
func (w *world) pieces() (snapshots, loose int) {
	w.t.Helper()
	intact, named := w.intact(), map[ident.CID]bool{}
	lacks := func(o layout.Object) bool { _, has := intact[o]; return !has }
	for _, s := range w.snapshots {
		if lacks(w.entries[s.height-1]) {
			continue
		}
		snapshots++
		for _, id := range s.segments {
			named[id] = true
			if !s.deleted && slices.ContainsFunc(segment{ID: id, Rows: 2}.shards(), lacks) {
				w.t.Fatalf("snapshot %d has its entry, and lacks data", s.height)
			}
		}
	}
	for o := range intact {
		if o.Kind == layout.Shard && !named[o.ID] {
			named[o.ID] = true
			loose++
		}
	}
	return snapshots, loose
}

func TestARunThatIsCutShortLeavesWholeSnapshots(t *testing.T) {
	for requests := range 40 {
		w := newWorld(t, 1, true)
		for range 6 {
			w.backup()
		}
		w.runKilled(requests)
		if _, loose := w.pieces(); loose > 1 {
			t.Fatalf("after %d requests, the data of %d snapshots has no entry", requests, loose)
		}
	}
}

func TestReleasesOvertakeOnlyWhatARecoveryDoesNotNeed(t *testing.T) {
	for forgotten, wantsRelease := range map[int]bool{0: true, 4: false} {
		w := copied(t, true)
		w.backup()
		w.forget(w.snapshots[forgotten])
		w.bucket.Before = func(r remotetest.Request, name string) error {
			if r == remotetest.Put && strings.HasPrefix(name, layout.ShardsOf(w.vault)) {
				return context.Canceled
			}
			return nil
		}
		tally, _ := w.after(40 * day).run(Weekly)
		if has := len(w.versions(layout.LedgerOf(w.vault)+"release/")) > 0; has != wantsRelease || tally.Renewed == 0 {
			t.Errorf("snapshot %d of 5 is deleted; its release has arrived: %t; %+v", forgotten+1, has, tally)
		}
	}
}

func TestADeletedEntryHidesNoLastSnapshot(t *testing.T) {
	w := newWorld(t, 1, true)
	last := w.backupOf(0)
	w.mustRun(Weekly)
	hiding := w.backupOf(0)
	w.backupOf(1)
	w.backupOf(0)
	w.forget(last)
	w.forget(hiding)
	p, err := w.Plan(t.Context())
	must(t, err)
	if stages, _ := newStager(p, w.mirror().lacks).stages(func(stage) bool { return true }); len(stages) != 1 {
		t.Errorf("a run could end between %d stages", len(stages))
	}
}

func TestOnlyTheReleaseOfALastSnapshotWaits(t *testing.T) {
	w := newWorld(t, 1, true)
	retired, last := w.backupOf(0), w.backupOf(1)
	w.backupOf(2)
	w.forget(retired)
	w.mustRun(Weekly)
	uncopied := w.backupOf(2)
	w.backupOf(1)
	w.backupOf(2)
	arrives := map[ident.CID]bool{w.forget(last).ID: false, w.forget(uncopied).ID: true}
	w.bucket.Before = func(r remotetest.Request, name string) error {
		if r == remotetest.Put && strings.HasPrefix(name, layout.ShardsOf(w.vault)) {
			return context.Canceled
		}
		return nil
	}
	if _, err := w.run(Weekly); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	for id, want := range arrives {
		if _, has := w.intact()[layout.Object{Kind: layout.Release, ID: id}]; has != want {
			t.Errorf("a release has arrived: %t, want %t", has, want)
		}
	}
}

// A backup of a second source comes between a deleted snapshot and its successor.
func TestNoStageEndsOnAnEntryThatARecoveryWouldTake(t *testing.T) {
	for name, c := range map[string]struct {
		isCommit, waits bool
		stages          int
	}{"its release goes ahead": {stages: 3}, "its release waits": {waits: true, stages: 2}, "a commit": {isCommit: true, stages: 2}} {
		w := newWorld(t, 1, true)
		w.backupOf(0)
		last := w.backupOf(2)
		w.mustRun(Weekly)
		hiding := w.backupOf(0)
		w.backupOf(1)
		w.backupOf(0)
		w.backupOf(2)
		w.forget(hiding)
		ofLast := w.forget(last)
		p, err := w.Plan(t.Context())
		must(t, err)
		p.Snapshots[hiding.height-1].IsCommit = c.isCommit
		if c.waits {
			p.Snapshots[hiding.height-1].DeletedBy = []ident.CID{ofLast.ID}
		}
		if stages, _ := newStager(p, w.mirror().lacks).stages(func(stage) bool { return true }); len(stages) != c.stages {
			t.Errorf("%s: %d stages, want %d", name, len(stages), c.stages)
		}
	}
}

func TestAHoldLocksACopyThatHasNoRoomForMore(t *testing.T) {
	w := newWorld(t, 1, true)
	held := w.backupOf(0)
	space := w.offer(1 << 20)
	w.mustRun(Weekly)
	space.offer = space.used()
	w.backupOf(0)
	w.hold(held, 300*day)
	w.runFull()
	if until := w.intact()[layout.Object{Kind: layout.Shard, ID: held.segments[0]}]; until.Before(held.held) {
		t.Errorf("it is locked only until %s", until)
	}
}

func TestASmallDiskGetsOnlyWholeSnapshots(t *testing.T) {
	w, size := newWorld(t, 1, false), int64(300<<10)
	at, err := remote.ParseAddress(t.TempDir())
	must(t, err)
	w.record.Address = at
	defer func() { measureDisk = diskspace.Measure }()
	measureDisk = func(string) diskspace.Disk {
		return diskspace.Disk{Size: size, Free: size - int64(len(w.versions("")))*diskOverhead}
	}
	for range 8 {
		w.backup()
	}
	_, err = w.run(Weekly)
	var short *Shortfall
	if snapshots, loose := w.pieces(); !errors.As(err, &short) || !IsFull(err) || snapshots == 0 || loose > 0 || measureDisk("").Free < 0 {
		t.Fatalf("%v; %d snapshots and %d loose segments", err, snapshots, loose)
	}
	size += short.Needed - short.Free
	w.mustRun(Weekly)
	w.checkKept(w.promised())
}

func TestARunsRequestsDoNotGrowWithTheHistory(t *testing.T) {
	requestsAfter := func(backups int) (requests int) {
		w := newWorld(t, 1, true)
		for i := range backups {
			w.backupOf(0)
			if i >= 5 {
				w.forget(w.snapshots[i-5])
			}
		}
		w.mustRun(Weekly)
		w.mustRun(Weekly)
		w.backupOf(0)
		w.forget(w.live()[0])
		w.bucket.Before = func(remotetest.Request, string) error { requests++; return nil }
		w.after(day).mustRun(Weekly)
		return requests
	}
	if young, old := requestsAfter(10), requestsAfter(1000); old != young {
		t.Errorf("%d requests after 10 backups, and %d after 1000", young, old)
	}
}

// Whatever the offer, no piece of a snapshot is locked, the warning comes first, and the offer that is named suffices.
func TestASmallOfferGetsOnlyWholeSnapshots(t *testing.T) {
	seen := map[int]bool{}
	for offer := int64(50 << 10); offer < 600<<10; offer += 23 << 10 {
		w := newWorld(t, seeded.Seed(t), true)
		for range 8 {
			w.backup()
		}
		space, m, isWarned := w.offer(offer), w.mirror(), false
		m.progress.FallsShort = func(*Shortfall) { isWarned = isWarned || space.used() == 0 }
		err := m.update(t.Context(), Weekly)
		snapshots, loose := w.pieces()
		if !errors.As(err, new(*Shortfall)) || !IsFull(err) || loose > 0 || space.used() > offer || isWarned != (space.used() > 0) {
			t.Fatalf("offer %d: %v; %d loose segments in %d bytes; warned: %t", offer, err, loose, space.used(), isWarned)
		}
		seen[snapshots], space.offer = true, w.record.Space.Wants
		w.mustRun(Weekly)
		w.checkKept(w.promised())
	}
	if len(seen) < 5 {
		t.Errorf("the offers have held only these numbers of snapshots: %v", seen)
	}
}

// drawnPlan has three lanes with wrong clocks, whose snapshots use each other's segments.
func drawnPlan(random *rand.Rand) *plan {
	p := &plan{Lanes: make([][]layout.Object, 3), Demands: map[ident.CID]demand{}}
	for i := range 30 {
		id, lane := ident.SumDagCBOR(fmt.Append(nil, i)), random.IntN(3) // of the entry, and of its segment
		d := demand{Segments: []ident.CID{id}, Clock: random.Int64N(100), IsCheckpoint: random.IntN(5) == 0}
		if other := p.Lanes[(lane+1+random.IntN(2))%3]; len(other) > 0 && random.IntN(3) == 0 {
			lender := other[random.IntN(len(other))].ID
			d.Segments, d.Lenders = append(d.Segments, lender), []ident.CID{lender}
		}
		if random.IntN(4) > 0 {
			p.Demands[id] = d
		}
		p.Lanes[lane], p.Segments = append(p.Lanes[lane], entryOf(id)), append(p.Segments, segment{ID: id, Rows: 1})
	}
	return p
}

func TestNoEntryComesBeforeWhatItNeeds(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seeded.Seed(t), seed))
		p, stored := drawnPlan(random), map[layout.Object]int{}
		lacks := func(o layout.Object) bool { return stored[o] == 0 }
		for isAll := false; !isAll; {
			s := newStager(p, lacks)
			repairs := stage{segments: s.repairs()}
			var stages []stage
			stages, isAll = s.stages(func(stage) bool { return random.IntN(4) > 0 })
			for _, one := range append([]stage{repairs}, stages...) {
				for _, o := range slices.Concat(delivery{repairs: one.segments}.objects(), one.entries) {
					if !lacks(o) || slices.ContainsFunc(neededBefore(p, o), lacks) {
						t.Fatalf("seed %d: %v comes twice, or too early", seed, o)
					}
					stored[o]++
				}
			}
		}
		if len(stored) != 2*len(p.Segments) {
			t.Fatalf("seed %d: only %d objects were stored", seed, len(stored))
		}
	}
}

func neededBefore(p *plan, o layout.Object) (all []layout.Object) {
	if o.Kind != layout.Entry {
		return nil
	}
	for _, lane := range p.Lanes {
		all = append(all, lane[:max(0, slices.Index(lane, o))]...)
	}
	for _, id := range p.Demands[o.ID].Segments {
		all = append(all, layout.Object{Kind: layout.Shard, ID: id})
	}
	for _, id := range p.Demands[o.ID].Lenders {
		all = append(all, entryOf(id))
	}
	return all
}

func TestANewPairingWaitsThreeDaysForAFriend(t *testing.T) {
	w := copied(t, true)
	r := w.record
	r.Address, r.AwayAfter = friendAt(t, "127.0.0.1:1"), destination.FriendPatience
	wantDue := func(why string, after time.Duration) {
		if got := r.Due().Sub(w.now); got != after {
			t.Errorf("%s: overdue after %s", why, got)
		}
	}
	wantDue("no run has failed", 17*day)
	r.Failure = failureOf(remote.ErrAway, r.Failure, w.now.Add(day))
	wantDue("he is away since the next day", 4*day)
	r.OverdueAfter = 20 * day
	wantDue("he is often off", 20*day)
	r.OverdueAfter = 0
	noteAnswer(&r, remote.SpaceState{})
	wantDue("he has answered a run that was cut short", 17*day)
}
