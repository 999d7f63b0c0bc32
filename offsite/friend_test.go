//go:build slow

package offsite

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/network/invitation"
	endpoints "holdfast/p2p/reach"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

func friendAt(t *testing.T, host string) remote.Address {
	at, err := endpoints.ParseEndpoint(host)
	must(t, err)
	key := ident.NewPrivateKey([ident.SeedSize]byte{1}).Public()
	text, err := invitation.Friend{Kind: invitation.KeepAddress, Key: key, Space: friendrpc.SpaceID{1}, Endpoints: []endpoints.Endpoint{at}}.Line()
	must(t, err)
	line, err := remote.ReadLine(nil, strings.NewReader(text))
	must(t, err)
	return line.Address
}

func TestAFriendKeepsHisIDAtANewAddress(t *testing.T) {
	if a, b := friendAt(t, "127.0.0.1:1"), friendAt(t, "127.0.0.2:2"); a == b || IDOf(a) != IDOf(b) {
		t.Fatalf("%s has the ID %s, and %s has %s", a, IDOf(a), b, IDOf(b))
	}
}

// An absent friend raises his alarm after a bucket's, and long before a lock can end.
func TestWhenAnAbsentFriendIsAnAlarm(t *testing.T) {
	w := newWorld(t, 1, true)
	w.record.Address = friendAt(t, "127.0.0.1:1")
	w.backup()
	w.mustRun(Weekly)
	r := w.record
	r.Failure = failureOf(remote.ErrAway, r.Failure, w.now)
	if found := r.Troubles(w.now.Add(16 * day)); len(found) > 0 {
		t.Errorf("after 16 days: %v", found)
	}
	if found := r.Troubles(w.now.Add(18 * day)); !slices.Equal(found, []destination.Trouble{destination.Overdue}) {
		t.Errorf("after 18 days: %v", found)
	}
}

func TestANoticeShortensWhatACopyCountsFor(t *testing.T) {
	w := newWorld(t, 1, true)
	w.backup()
	w.mustRun(Weekly)
	r := w.record
	r.Ends = w.now.Add(30 * day)
	if !slices.Contains(r.Troubles(w.now), destination.Failing) || !r.IsLocked(w.now) || r.SafeUntil() != r.Ends {
		t.Errorf("under notice: %v, safe until %s", r.Troubles(w.now), r.SafeUntil())
	}
	if after := r.Ends.Add(time.Second); r.IsLocked(after) || !r.HasEnded(after) {
		t.Error("the copy still counts after the notice")
	}
}

func TestSwitchingOffEndsNoAlarm(t *testing.T) {
	for _, found := range []error{remote.ErrNoBucket, remote.ErrRefused, remote.ErrFull, remote.ErrClock, friendrpc.ErrNoDisk} {
		r := destination.Record{Settings: destination.Settings{Address: friendAt(t, "127.0.0.1:1")}}
		r.Failure = failureOf(found, r.Failure, time.Now())
		if !leavesVerdict(r, remote.Setback{Reason: "off"}) || leavesVerdict(r, nil) {
			t.Errorf("the alarm for %q does not last until a run reaches the friend", found)
		}
	}
	if diskless := fmt.Errorf("%w: %w", remote.ErrAway, friendrpc.ErrNoDisk); failureOf(diskless, destination.Failure{}, time.Now()).Cause != destination.Gone {
		t.Error("a dead disk passes for a friend who is off")
	}
}

// movedWorld returns a friend's space that has the copy of a former vault, with a state that is held for 200 days.
func movedWorld(t *testing.T) (w *world, former ident.CID) {
	w = newWorld(t, 2, true)
	w.hold(w.backup(), 200*day)
	w.backup()
	w.mustRun(Weekly)
	former, w.vault = w.vault, ident.SumDagCBOR([]byte("next"))
	w.inventory, w.snapshots, w.entries = nil, nil, nil
	w.record = destination.Record{Settings: destination.Settings{Address: friendAt(t, "127.0.0.1:1"), Locked: true}, Copy: destination.Copy{Begun: w.now}}
	w.backup()
	return w, former
}

func seesAll(ident.CID) bool { return true }

func TestAFormerCopyGivesItsSpaceBack(t *testing.T) {
	w, former := movedWorld(t)
	shards, files := len(w.versions(layout.ShardsOf(former))), len(w.versions(layout.LedgerOf(former)))
	for _, step := range []struct{ days, shards, files int }{{0, shards, files}, {59, shards, files}, {40, shards / 2, files}, {140, 0, 0}} {
		w.now = w.now.AddDate(0, 0, step.days)
		w.mustRun(Weekly)
		must(t, w.mirror().dropFormer(t.Context(), oldvault.Source{Vault: former, Whole: true, HasSeen: seesAll}))
		gotShards, gotFiles := len(w.versions(layout.ShardsOf(former))), len(w.versions(layout.LedgerOf(former)))
		if gotShards != step.shards || gotFiles != step.files || w.record.Former.Vault.Defined() != (step.files > 0) {
			t.Fatalf("on %s, %d shards and %d files are left, and the record says %+v", w.now, gotShards, gotFiles, w.record.Former)
		}
		w.checkKept(w.promised())
	}
}

func TestAnUndoThatTheMoveHasNotSeenIsNotCarried(t *testing.T) {
	h, old, filled := local.Home{Dir: t.TempDir()}, ident.SumDagCBOR([]byte("old")), ident.SumDagCBOR([]byte("new"))
	undo := layout.Object{Kind: layout.Undo, ID: ident.SumDagCBOR([]byte("release"))}
	listed := []remote.Version{{Name: undo.Name(old)}, {Name: layout.Object{Kind: layout.Release, ID: old}.Name(old)}}
	for _, seen := range [][]ident.CID{nil, {filled}, {filled, undo.ID, old}} {
		must(t, oldvault.NoteSeen(h, filled, seen))
		from := oldvault.Source{Vault: old, Whole: true, HasSeen: oldvault.Seen(h, filled)}
		if got := isCarried(from, listed); got != slices.Contains(seen, undo.ID) {
			t.Errorf("carried is %v after a move that has seen %v", got, seen)
		}
	}
}

func TestAFormerCopyStaysUntilItIsReplaced(t *testing.T) {
	w, former := movedWorld(t)
	all := len(w.versions(layout.ShardsOf(former)))
	w.now = w.now.AddDate(1, 0, 0)
	hasSeen := seesAll
	stays := func(why string, movedFrom ident.CID, isWhole bool) {
		must(t, w.mirror().dropFormer(t.Context(), oldvault.Source{Vault: movedFrom, Whole: isWhole, HasSeen: hasSeen}))
		if left := len(w.versions(layout.ShardsOf(former))); left != all {
			t.Fatalf("%d of %d shards are left although %s", left, all, why)
		}
	}
	stays("the present copy is not complete", former, true)
	w.mustRun(Weekly)
	stays("nothing was carried from that vault", ident.CID{}, true)
	stays("the move has left something behind", former, false)
	for _, v := range w.versions(layout.LedgerOf(former) + "entry/") {
		_, unseen, _ := layout.Parse(v.Name)
		hasSeen, w.record.Former.Uncarried = func(entry ident.CID) bool { return entry != unseen.ID }, false
		if stays("the move has not seen one of its entries", former, true); !w.record.Former.Uncarried {
			t.Error("the record does not say why the copy stays")
		}
	}
	hasSeen, w.record.Begun = seesAll, w.now
	stays("the present vault is new", former, true)
}
