//go:build slow

package offsite_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/recovery/disks"
	"holdfast/recovery/offline"
	"holdfast/vault"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

const day = destination.Day

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// shop is a vault on real nodes, whose copy is made by a device that may only append.
type shop struct {
	*clienttest.Merchant
	t      *testing.T
	clock  *clienttest.Clock
	job    *clienttest.Merchant
	bucket *remotetest.Memory
	config offsite.Config
	id     string
}

func newShop(t *testing.T) *shop {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, clock := clienttest.NewNetworkWithClock(t, 4)
	s := &shop{t: t, clock: clock, bucket: remotetest.NewMemory(clock.Now)}
	s.Merchant = clienttest.CreateWith(t, n, func(c *vault.CreateOptions) {
		c.Options.Now, c.Expiry = clock.Now, ledger.Expiry{After: 3600, Newer: 1}
	})
	s.Now = clock.Now
	s.job = s.Joined("job", devices.NewDevice{Rights: ledger.Append})
	s.job.Now = clock.Now
	name, err := s.job.Home.Find("")
	must(t, err)
	p, err := s.job.Home.Load(name)
	must(t, err)
	s.config = offsite.Config{Home: s.job.Home, Profile: p, Options: s.job.Options()}
	s.config.Connect = func(a remote.Address, c remote.Credentials, o remote.Options) (remote.Conn, error) {
		if a.IsBucket() {
			return s.bucket, nil
		}
		return remote.Open(a, c, o)
	}
	s.id = s.add("s3:https://provider.invalid/copy")
	return s
}

func (s *shop) add(address string) string {
	at, err := remote.ParseAddress(address)
	must(s.t, err)
	trial, err := offsite.Try(s.t.Context(), s.config, offsite.Addition{Address: at, Key: remote.Credentials{AccessKey: "a", SecretKey: "b"}})
	must(s.t, err)
	must(s.t, trial.Accept(s.t.Context()))
	return trial.Record.ID
}

func (s *shop) backup(m *clienttest.Merchant, dir string, size int) ident.CID {
	clienttest.WriteRandom(s.t, filepath.Join(dir, "file"), size)
	return m.Backup(dir).Final.Link.CID
}

func (s *shop) run(id string) offsite.Result {
	s.t.Helper()
	r, err := offsite.Run(s.t.Context(), s.config, id, offsite.RunOptions{})
	must(s.t, err)
	if r.Harm != (destination.Harm{}) || r.Unserved > 0 {
		s.t.Fatalf("%+v", r)
	}
	return r
}

func (s *shop) check() offsite.Report {
	s.t.Helper()
	reports, err := offsite.Check(s.t.Context(), s.bucket, offsite.CheckOptions{Now: s.clock.Now()})
	must(s.t, err)
	return reports[0]
}

func (s *shop) checkSound(snapshots int) offsite.Report {
	s.t.Helper()
	r := s.check()
	if r.Snapshots != snapshots || r.Missing+r.Damaged+r.Foreign+r.Unlocked+r.ShortHeld > 0 || r.LockedUntil.Before(s.clock.Now().Add(60*day)) {
		s.t.Fatalf("want %d snapshots: %+v", snapshots, r)
	}
	return r
}

func (s *shop) versions(folder string) (all []remote.Version) {
	for v, err := range s.bucket.List(s.t.Context(), folder) {
		must(s.t, err)
		all = append(all, v)
	}
	return all
}

func TestCopyFollowsHoldsAndReleases(t *testing.T) {
	const overhead = 500_000 // the ledger, metadata, padding and spares; far below a second copy of the data
	s, dir := newShop(t), t.TempDir()
	held, doomed := s.backup(s.Merchant, dir, 300_000), s.backup(s.Merchant, dir, 1_000_000)
	s.backup(s.Merchant, dir, 1000)
	s.backup(s.job, t.TempDir(), 1000)
	owner := s.ReadyToCarry()
	_, err := owner.Hold(t.Context(), []vault.Hold{{Snapshot: held, Until: s.clock.Now().Add(1000 * day)}})
	must(t, err)
	first := s.run(s.id) // while another command has the writer's lock
	if s.checkSound(4); first.Bytes > 1_302_000+overhead || first.LongestLock.Before(s.clock.Now().Add(365*day)) || first.LockedUntil.After(s.clock.Now().Add(90*day)) {
		t.Fatalf("%+v", first)
	}
	s.Forget(owner, s.Owner(), doomed.Hex())
	for _, wait := range []time.Duration{0, day, 59 * day} {
		if s.clock.Jump(wait); s.run(s.id).Deleted > 0 {
			t.Fatal("deleted too early")
		}
	}
	s.clock.Jump(31 * day)
	if last := s.run(s.id); last.Deleted == 0 || last.Bytes > 302_000+overhead {
		t.Fatalf("%+v", last)
	}
	s.checkSound(3)
}

// A client keeps no certificate of an old expiry, and a new copy needs them all the same.
func TestNewCopyOfAnOldVaultHasItsWholeLedger(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	expired := s.backup(s.Merchant, dir, 1000)
	s.backup(s.Merchant, dir, 1000)
	s.clock.Jump(day)
	session := s.Synced()
	s.Forget(session, ident.PrivateKey{}, expired.Hex())
	s.clock.Jump(40 * day)
	s.Synced()
	must(t, os.RemoveAll(s.job.Home.Cache))
	if known := s.job.Synced().Replica.Releases; len(known.Certs) > 0 || !known.IsForgotten(expired) {
		t.Fatal("the release is not finished")
	}
	disk := t.TempDir()
	s.run(s.add(disk))
	s.run(s.id)
	s.checkSound(1)
	set, err := disks.Find(t.Context(), disks.Config{From: []string{disk}, Warn: t.Errorf})
	must(t, err)
	v, err := offline.Open(t.Context(), offline.Config{Disks: set, Entropy: s.Kit.Entropy, Scratch: t.TempDir()})
	must(t, err)
	defer v.Close()
	if len(v.Snapshots) != 2 || !v.Snapshots[0].Released || v.Snapshots[1].Released || v.Snapshots[1].Proof != offline.Certified {
		t.Errorf("%+v", v.Snapshots)
	}
}

func TestCheckSeesWhatStatusCannot(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	first := s.backup(s.job, dir, 600_000)
	s.backup(s.job, dir, 1000)
	s.run(s.id)
	s.bucket.Before = func(r remotetest.Request, _ string) error {
		if r == remotetest.Put || r == remotetest.Lock || r == remotetest.Delete {
			t.Errorf("the check needs the right to %s", r)
		}
		return nil
	}
	sound := s.checkSound(2)
	s.bucket.Before = nil
	all := s.versions(layout.Ledgers)
	for _, v := range all {
		_, err := s.bucket.Put(t.Context(), v.Name, make([]byte, v.Size), time.Time{})
		must(t, errors.Join(err, s.bucket.Delete(t.Context(), remote.Version{Name: v.Name})))
	}
	if r := s.check(); r.Foreign != 2*len(all) || r.Snapshots != 2 || r.Missing+r.Damaged+r.Unlocked > 0 {
		t.Errorf("below markers and junk: %+v", r)
	}
	shards := s.versions(layout.ShardsOf(sound.Vault))
	s.bucket.Lose(shards[0])
	s.bucket.Rot(shards[1])
	if r := s.check(); r.Missing != 1 || r.Damaged != 1 {
		t.Errorf("with a lost and a rotten shard: %+v", r)
	}
	if s.clock.Jump(91 * day); s.check().Unlocked == 0 {
		t.Error("locks that have ended are not seen")
	}
	for _, v := range s.versions(layout.Object{Kind: layout.Entry, ID: first}.Name(sound.Vault)) {
		s.bucket.Lose(v)
	}
	if r := s.check(); r.Snapshots != 1 || r.Missing == 0 {
		t.Errorf("without an entry: %+v", r)
	}
}

func TestRunNotesWhyItFailed(t *testing.T) {
	s := newShop(t)
	s.backup(s.job, t.TempDir(), 1000)
	s.run(s.id)
	for cause, want := range map[error]destination.Cause{remote.ErrRefused: destination.Refused, remote.ErrAway: destination.Away, remote.ErrNoBucket: destination.Gone} {
		s.bucket.Before = func(remotetest.Request, string) error { return cause }
		_, err := offsite.Run(t.Context(), s.config, s.id, offsite.RunOptions{})
		r, unread := s.config.Book().Load(s.id)
		if must(t, unread); !errors.Is(err, cause) || r.Failure.Cause != want || !r.IsComplete() {
			t.Errorf("%v: %v, %+v", cause, err, r)
		}
	}
	if s.bucket.Before = nil; s.run(s.id).Failure != (destination.Failure{}) {
		t.Error("the failure outlasts a run")
	}
}
