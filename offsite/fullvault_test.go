//go:build slow

package offsite_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote/remotetest"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
)

// Automatic expiry releases all that a full copy has of one source. The older snapshot goes, and a recovery takes the other unasked.
func TestFullCopyStillRestoresASourceThatHasExpired(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	s.backup(s.job, t.TempDir(), 1000)
	older, last := s.backup(s.Merchant, dir, 200_000), s.backup(s.Merchant, dir, 200_000)
	want, err := os.ReadFile(filepath.Join(dir, "file"))
	must(t, err)
	s.run(s.id)
	s.backup(s.Merchant, dir, 200_000)
	s.bucket.Before = func(r remotetest.Request, name string) error {
		if r == remotetest.Put && strings.HasPrefix(name, layout.ShardsOf(s.Kit.Vault)) {
			return syscall.ENOSPC
		}
		return nil
	}
	s.clock.Jump(day)
	session := s.Synced()
	for _, expired := range []ident.CID{older, last} {
		s.Forget(session, ident.PrivateKey{}, expired.Hex())
	}
	var deleted int64
	for _, wait := range []time.Duration{40 * day, 100 * day} {
		s.clock.Jump(wait)
		r, err := offsite.Run(t.Context(), s.config, s.id, offsite.RunOptions{})
		if deleted = r.Deleted; !offsite.IsFull(err) || !r.Full {
			t.Fatalf("%v: %+v", err, r)
		}
	}
	if releases := len(s.versions(layout.LedgerOf(s.Kit.Vault) + "release/")); deleted == 0 || releases < 2 {
		t.Errorf("%d objects were deleted, and %d releases have arrived", deleted, releases)
	}
	var got bytes.Buffer
	if s.dumpFromCopy(last, filepath.Join(dir, "file"), &got); !bytes.Equal(got.Bytes(), want) {
		t.Error("the file differs")
	}
}

// The copy ends on the entry of an expired snapshot, which has come without data. Then its last whole snapshot expires too.
func TestARecoveryPassesOverAnEntryWithoutData(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	whole := s.backup(s.Merchant, dir, 1000)
	s.run(s.id)
	hollow := s.backup(s.Merchant, dir, 1000)
	s.backup(s.Merchant, t.TempDir(), 1000)
	s.backup(s.Merchant, dir, 1000)
	var isFull atomic.Bool // from that entry on, so the newest snapshot brings no shard
	s.bucket.Before = func(r remotetest.Request, name string) error {
		_, o, _ := layout.Parse(name)
		switch {
		case r != remotetest.Put:
		case o.Kind == layout.Entry && o.ID == hollow:
			isFull.Store(true)
		case o.Kind == layout.Shard && isFull.Load():
			return syscall.ENOSPC
		}
		return nil
	}
	s.clock.Jump(day)
	session := s.Synced()
	for _, expired := range []ident.CID{hollow, whole} {
		s.Forget(session, ident.PrivateKey{}, expired.Hex())
		if _, err := offsite.Run(t.Context(), s.config, s.id, offsite.RunOptions{}); !offsite.IsFull(err) {
			t.Fatal(err)
		}
		s.dumpFromCopy(whole, filepath.Join(dir, "file"), io.Discard)
	}
}

func TestARecoveryLeavesOutARetiredSource(t *testing.T) {
	s, retired, dir := newShop(t), t.TempDir(), t.TempDir()
	expired, last := s.backup(s.Merchant, retired, 1000), s.backup(s.Merchant, retired, 1000)
	live := s.backup(s.Merchant, dir, 1000)
	s.clock.Jump(day)
	session := s.Synced()
	s.Forget(session, ident.PrivateKey{}, expired.Hex())
	s.Forget(session, s.Owner(), last.Hex())
	s.run(s.id)
	if chosen := s.dumpFromCopy(live, filepath.Join(dir, "file"), io.Discard); chosen != 1 {
		t.Errorf("the recovery chooses %d snapshots", chosen)
	}
}

// dumpFromCopy reads a file of a snapshot, which must be among those that a recovery chooses.
func (s *shop) dumpFromCopy(entry ident.CID, path string, to io.Writer) (chosen int) {
	key := offline.Config{Entropy: s.Kit.Entropy, Offsite: true, Scratch: s.t.TempDir()}
	c, ctx, err := download.Open(s.t.Context(), download.Config{Store: s.bucket, Dir: s.t.TempDir(), Key: key, Warn: s.t.Logf})
	must(s.t, err)
	defer c.Close()
	key.Disks, key.Awaited = c.Disks, c.Awaits
	v, err := offline.Open(ctx, key)
	must(s.t, err)
	defer v.Close()
	choice, err := v.Newest(ctx)
	must(s.t, err)
	src := v.Read(nil)
	defer src.Close()
	for _, snap := range choice.Snapshots() {
		if snap.Link.CID == entry {
			must(s.t, snapshot.Dump(ctx, src, snap.Info.Root, snapshot.PathIn(path), to))
			return len(choice.Snapshots())
		}
	}
	s.t.Fatalf("the recovery passes over the snapshot: %+v", choice.Passed)
	return 0
}
