//go:build slow

package nights

import (
	"context"
	"crypto/sha256"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

// today returns the hashes of the files as they are now.
func (s *shop) today() version {
	v := version{}
	for name, till := range s.tills {
		v[name] = sha256.Sum256(till.Bytes())
	}
	return v
}

// backUpInTurn waits for other writers on the machine, as the command does. It may be called by several goroutines.
func (s *shop) backUpInTurn(ctx context.Context, m *clienttest.Merchant, b backuprun.Backup) (id string, _ error) {
	o := m.Options()
	o.Adds, o.Wait = true, time.Hour
	session, err := vault.Open(ctx, m.Home, "shop", o)
	if err != nil {
		return "", err
	}
	defer session.Close()
	if _, err := session.Begin(ctx); err != nil {
		return "", err
	}
	b.Paths, b.SmallChunks, b.Host = []string{s.dir}, s.setting, "till"
	r, err := backuprun.Run(ctx, session, b)
	if err != nil {
		return "", err
	}
	return r.ID(), nil
}

func TestBackupsOfOneSourceAtOnce(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s := newShop(t, 1<<20, seeded.Seed(t), backuprun.SmallChunksOn)
	s.share = 0.01 // so that no night has to store pieces again
	second := s.Joined("second", devices.NewDevice{Rights: ledger.Append})
	second.Now = s.Now
	_, whole := s.night()
	for range 3 {
		s.trade(s.share)
		machines := []*clienttest.Merchant{s.Merchant, s.Merchant, second}
		ids, errs := make([]string, len(machines)), make([]error, len(machines))
		var group sync.WaitGroup
		for i, m := range machines {
			group.Go(func() { ids[i], errs[i] = s.backUpInTurn(t.Context(), m, backuprun.Backup{}) })
		}
		group.Wait()
		s.must(errs...)
		for _, id := range ids {
			s.model[id] = s.today()
		}
	}
	if _, sent := s.night(); sent > whole/2 {
		t.Errorf("the next night sends %d bytes of %d", sent, whole)
	}
	if kept := s.wantAllExact(); len(kept) != len(s.model) {
		t.Errorf("%d of %d snapshots are kept", len(kept), len(s.model))
	}
}

// fuse is a context that is cancelled when it has been consulted a number of times. That spreads the points over a whole backup.
type fuse struct {
	context.Context
	cancel context.CancelFunc
	limit  int64
	looks  atomic.Int64
}

func newFuse(ctx context.Context, limit int64) *fuse {
	f := &fuse{limit: limit}
	f.Context, f.cancel = context.WithCancel(ctx)
	return f
}

func (f *fuse) Done() <-chan struct{} {
	if f.looks.Add(1) == f.limit {
		f.cancel()
	}
	return f.Context.Done()
}

func TestCancelledBackupCostsAtMostOneWholeNight(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	const points = 6
	s, random := newShop(t, 1<<20, seeded.Seed(t), backuprun.SmallChunksOn), rand.New(rand.NewPCG(seeded.Seed(t), 1))
	s.share = 0.005 // so that few nights have to store pieces again
	_, whole := s.night()
	s.night()
	var looks, cancelled int64
	for point := range int64(points + 1) { // the first is never reached, and measures a backup
		limit := int64(-1)
		if point > 0 {
			limit = 1 + ((point-1)*looks+random.Int64N(looks))/points
		}
		f := newFuse(t.Context(), limit)
		s.trade(s.share)
		_, err := s.backUpInTurn(f, s.Merchant, backuprun.Backup{KeepBytes: random.Int64N(2)})
		if err != nil && !errors.Is(f.Err(), context.Canceled) {
			t.Fatal(err)
		}
		if f.cancel(); point == 0 {
			looks = f.looks.Load()
		}
		if err != nil {
			cancelled++
		}
		s.adoptUnknown()
		_, next := s.night()
		_, second := s.night()
		if t.Logf("cancelled at %d of %d (%v): then %d and %d bytes of %d", limit, looks, err, next, second, whole); next+second > whole*15/10 {
			t.Error("that is more than one whole night and a usual one")
		}
	}
	if s.wantAllExact(); cancelled == 0 {
		t.Error("no backup was cancelled")
	}
}

// adoptUnknown expects today's files in the snapshots whose IDs are not known. A cancelled backup may become final afterwards.
func (s *shop) adoptUnknown() {
	session := s.ReadyToCarry()
	defer session.Close()
	for _, snap := range s.kept(session) {
		if s.model[snap.ID()] == nil {
			s.model[snap.ID()] = s.today()
		}
	}
}
