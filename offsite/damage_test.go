//go:build slow

package offsite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"path"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

// The invariant: whatever the pauses and the limit, no file is read again before all others have had their turn.
func TestRotationPassesOverNoFile(t *testing.T) {
	const files = 100
	random, now := rand.New(rand.NewPCG(seeded.Seed(t), 0)), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	reads, total := map[string]int{}, 0
	r := Rotation{Now: func() time.Time { return now }, Limit: time.Hour}
	r.Files = func(yield func(remote.Version, error) bool) {
		for i := 0; i < files && yield(remote.Version{Name: fmt.Sprint("file", i)}, nil); i++ {
		}
	}
	r.Read = func(v remote.Version) error {
		if reads[v.Name] != total/files {
			t.Fatalf("read %d is of %s, which has had %d", total, v.Name, reads[v.Name])
		}
		reads[v.Name]++
		total++
		now = now.Add(time.Second)
		return nil
	}
	readTo := now
	advance := func(pause time.Duration) {
		var err error
		now = now.Add(pause)
		readTo, err = r.Advance(readTo)
		must(t, err)
	}
	for range 28 * 24 {
		advance(time.Hour)
	}
	if total != files {
		t.Fatalf("%d reads in 28 days", total)
	}
	for range 300 {
		r.Limit = time.Duration(random.IntN(30)) * time.Second
		advance([]time.Duration{time.Hour, day, 28 * day, 400 * day, -90 * day}[random.IntN(5)])
	}
	if total < 5*files {
		t.Errorf("only %d reads", total)
	}
}

func copiedToFolder(t *testing.T) *world {
	w := newWorld(t, 1, false)
	var err error
	w.record.Address, err = remote.ParseAddress(t.TempDir())
	must(t, err)
	for range 5 {
		w.backup()
	}
	w.mustRun(Weekly)
	return w
}

func TestRotationMendsAFolderWithoutSamples(t *testing.T) {
	w := copiedToFolder(t)
	w.bucket.Rot(w.versions(layout.ShardsOf(w.vault))[0])
	var sent int64
	for range 28 {
		w.record.Verified = w.now
		sent += w.after(day).mustRun(Weekly).Sent
	}
	if sent != 1 || w.record.Harm != (destination.Harm{Damaged: 1}) {
		t.Errorf("sent %d objects, and found %+v", sent, w.record.Harm)
	}
	w.checkKept(w.promised())
}

func TestDiskThatIsPulledDuringAReadIsNotDamaged(t *testing.T) {
	w := copiedToFolder(t)
	w.record.ID = newID()
	must(t, mark(t.Context(), w.bucket, w.record.ID))
	w.failAll(remotetest.Get, io.ErrUnexpectedEOF)
	if _, err := w.run(Samples); !IsAway(err) || w.record.Harm != (destination.Harm{}) {
		t.Errorf("%v, %+v", err, w.record.Harm)
	}
}

func (w *world) failAll(kind remotetest.Request, failure error) {
	w.bucket.Before = func(r remotetest.Request, _ string) error {
		if r == kind {
			return failure
		}
		return nil
	}
}

func TestVanishedFolderIsNoticedAtOnce(t *testing.T) {
	lose := func(w *world, folder string) {
		lost := w.versions(folder)
		for _, v := range lost {
			w.bucket.Lose(v)
		}
		if sent := w.after(time.Hour).mustRun(Weekly).Sent; int(sent) != len(lost) || w.record.Harm.Missing != len(lost) {
			t.Errorf("%s had %d objects; %d were sent, with %+v", folder, len(lost), sent, w.record.Harm)
		}
	}
	bucket, disk := copied(t, true), copiedToFolder(t)
	for _, folder := range layout.FoldersOf(bucket.vault) {
		lose(bucket, folder)
	}
	for _, v := range disk.versions("") {
		lose(disk, path.Dir(v.Name)+"/")
	}
}

func TestFileThatCannotBeReplacedStopsNoOtherUpload(t *testing.T) {
	for _, folder := range layout.FoldersOf(copiedToFolder(t).vault) {
		w := copiedToFolder(t)
		all := w.versions(folder)
		if len(all) == 0 {
			continue
		}
		w.bucket.Lose(all[0])
		w.bucket.Before = func(r remotetest.Request, name string) error {
			if r == remotetest.Put && name == all[0].Name {
				return remote.ErrIrreplaceable
			}
			return nil
		}
		w.after(day).backup()
		_, lost, _ := layout.Parse(all[0].Name)
		if _, err := w.run(Samples); !errors.Is(err, remote.ErrIrreplaceable) || w.record.Complete.IsZero() == lost.Spare {
			t.Errorf("%s: %v, and the copy is complete as of %v", all[0].Name, err, w.record.Complete)
		}
		w.bucket.Before = nil
		if sent := w.mustRun(Samples).Sent; sent != 1 {
			t.Errorf("%s: %d objects were left for after the repair", all[0].Name, sent)
		}
		w.checkKept(w.promised())
	}
}

func TestFailedVerificationStopsNoUploadOrRenewal(t *testing.T) {
	for _, kind := range []remotetest.Request{remotetest.Get, remotetest.ReadLock, remotetest.List} {
		for _, failure := range []error{remote.ErrAway, remote.ErrAnswer, context.DeadlineExceeded} {
			w := copied(t, true)
			verified := w.record.Verified
			w.record.Harm.Missing = 1
			w.after(45 * day).backup()
			w.failAll(kind, failure)
			if _, err := w.run(Weekly); !errors.Is(err, failure) || w.record.Verified != verified || w.record.Harm != (destination.Harm{Missing: 1}) {
				t.Errorf("%s fails with %v: %v, %+v", kind, failure, err, w.record.Copy)
			}
			w.bucket.Before = nil
			w.checkKept(w.promised())
		}
	}
}

func TestObjectThatCanBeNeitherLockedNorReadIsReplaced(t *testing.T) {
	w := copied(t, true)
	bad := w.versions(layout.ShardsOf(w.vault))[0].Name
	w.bucket.Before = func(r remotetest.Request, name string) error {
		if name != bad {
			return nil
		}
		return map[remotetest.Request]error{remotetest.Lock: remote.ErrAway, remotetest.Get: remote.ErrUnreadable}[r]
	}
	w.after(45 * day)
	w.record.Verified = w.now
	if tally := w.mustRun(Weekly); tally.Sent == 0 || w.record.Harm.Damaged == 0 {
		t.Errorf("%+v, %+v", tally, w.record.Harm)
	}
	w.bucket.Before = nil
	w.checkKept(w.promised())
}

func TestWitnessThatFailsBrieflyIsNoDamage(t *testing.T) {
	for failures, want := range map[int]int{1: 0, 2: 1} {
		w := copied(t, true)
		witness := decodeInventory(w.inventory, w.vault).Witness
		w.bucket.Before = func(r remotetest.Request, name string) error {
			if r != remotetest.Get || name != witness || failures == 0 {
				return nil
			}
			failures--
			return remote.ErrUnreadable
		}
		if sent := w.after(time.Hour).mustRun(Weekly).Sent; int(sent) != want || w.record.Harm.Damaged != want {
			t.Errorf("sent %d, and not %d: %+v", sent, want, w.record.Harm)
		}
	}
}

func TestReadsThatFallBehindAreAnAlarm(t *testing.T) {
	for depth, w := range map[Depth]*world{Samples: copied(t, true), Wholly: copiedToFolder(t)} {
		w.after(40 * day)
		if depth == Wholly { // only the rotation is behind
			w.record.Verified = w.now
		}
		w.failAll(remotetest.Get, context.DeadlineExceeded)
		_, err := w.run(Weekly)
		if !slices.Contains(w.record.Troubles(w.now), destination.Unread) {
			t.Errorf("%v: %v", w.record.Troubles(w.now), err)
		}
		w.bucket.Before = nil
		w.mustRun(depth)
		if left := w.record.Troubles(w.now); len(left) > 0 {
			t.Errorf("after the hint: %v", left)
		}
	}
}

// accuser is a friend who calls some versions damaged.
type accuser struct {
	remote.Store
	accuses func(remote.Version) bool
}

func (a accuser) List(ctx context.Context, folder string) iter.Seq2[remote.Version, error] {
	return func(yield func(remote.Version, error) bool) {
		for v, err := range a.Store.List(ctx, folder) {
			v.Bad = a.accuses(v)
			if !yield(v, err) {
				return
			}
		}
	}
}

// runAfterFinding is a run to which the friend shows a new finding.
func (w *world) runAfterFinding() (Tally, error) {
	m := w.after(time.Hour).mirror()
	m.found = w.now.Unix()
	err := m.update(context.Background(), Weekly)
	return m.tally, err
}

func TestWhatAFriendCallsDamagedIsSentOnce(t *testing.T) {
	w := copied(t, true)
	bad := w.versions(layout.ShardsOf(w.vault))[0]
	w.bucket.Rot(bad)
	w.disk = accuser{w.bucket, func(v remote.Version) bool { return v.ID == bad.ID }}
	for _, want := range []int64{1, 0} {
		if tally, err := w.runAfterFinding(); err != nil || tally.Sent != want || w.record.Harm.Damaged != 1 || w.record.Traced != 1 {
			t.Fatalf("%v, %+v, %+v", err, tally, w.record.Copy)
		}
	}
	w.inventory = nil // the damaged version still has the right ETag
	w.after(45 * day).mustRun(Weekly)
	w.checkKept(w.promised())
}

func TestLyingFriendIsBoundedAndAnAlarm(t *testing.T) {
	w := copied(t, true)
	w.record.Address = friendAt(t, "127.0.0.1:1")
	w.disk = accuser{w.bucket, func(remote.Version) bool { return true }}
	inv := decodeInventory(w.inventory, w.vault)
	inv.Lost = lostSlack - w.record.Bytes
	w.inventory, _ = inv.encode()
	for _, want := range []error{nil, ErrKeepsLosing, ErrKeepsLosing} {
		tally, err := w.runAfterFinding()
		if isSent := want == nil; !errors.Is(err, want) || isSent != (tally.Sent > 0) || isSent != w.record.IsComplete() || w.record.Harm.Damaged == 0 {
			t.Fatalf("%v, %+v, %+v", err, tally, w.record.Copy)
		}
	}
	if w.mustRun(Samples).Sent == 0 {
		t.Error("a verification that was asked for sends nothing")
	}
}
