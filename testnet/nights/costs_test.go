//go:build slow

package nights

import (
	"context"
	"crypto/sha256"
	"flag"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	vaultcheck "holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/object"
	"holdfast/vault/view/tree"
)

var nightsOfYear = flag.Int("nights", 24, "how many nights TestThinnedYearTakesNoMoreSpace plays; it keeps twelve, and 365 is a real year")

func TestAccidentCostsAtMostOneWholeNight(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s := newShop(t, 2<<20, seeded.Seed(t), backuprun.SmallChunksOn)
	s.share = 0.01 // so that no night has to store pieces again
	_, whole := s.night()
	s.night()
	for _, accident := range []struct {
		name   string
		happen func()
	}{
		{"nothing", func() {}}, {"a lost cache", s.loseCache}, {"a kill before the note", s.killBeforeNote},
		{"a kill", func() { s.kill(false) }}, {"a kill after a checkpoint", func() { s.kill(true) }},
	} {
		accident.happen()
		_, next := s.night()
		_, second := s.night()
		if t.Logf("after %s: %d and %d bytes of %d", accident.name, next, second, whole); next > whole*12/10 || second > whole/2 {
			t.Error("that is more than one whole night")
		}
	}
	s.wantAllExact()
}

// The databases share their segments. On some nights only one of them changes, and the other is not read.
func TestADatabaseAtRestCostsNoWholeNight(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s := newShop(t, 1<<20, seeded.Seed(t), backuprun.SmallChunksOn)
	s.share = 0.005 // so that no night has to store pieces again
	_, whole := s.night()
	for _, till := range s.tills {
		till.Rewrite() // a chunk that stayed whole would be sent in pieces on a later night
	}
	s.night()
	for busy, till := range s.tills {
		s.backUpUntilNothingIsRead()
		till.Trade(s.share)
		s.must(os.WriteFile(filepath.Join(s.dir, busy), till.Bytes(), 0o600))
		_, _, err := s.backUp(t.Context(), s.Merchant, backuprun.Backup{})
		s.must(err)
		if _, sent := s.night(); sent > whole/4 {
			t.Errorf("after a night on which only %s changed, the next sends %d bytes of %d", busy, sent, whole)
		}
	}
	s.wantAllExact()
}

// backUpUntilNothingIsRead outlasts the time in which a file's time stamps are too new to be trusted.
func (s *shop) backUpUntilNothingIsRead() {
	for {
		var count snapshot.Counters
		_, _, err := s.backUp(s.t.Context(), s.Merchant, backuprun.Backup{Archive: archiver.Options{Counters: &count}})
		if s.must(err); count.Skipped.Load() == int64(len(s.tills)) {
			return
		}
	}
}

func TestSettingAndAppendOnlyMachine(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s := newShop(t, 2<<20, seeded.Seed(t), backuprun.SmallChunksInOwnStore)
	appender := s.Joined("appender", devices.NewDevice{Rights: ledger.Append})
	appender.Now = s.Now
	var sent []int64
	for _, setting := range []backuprun.SmallChunks{s.setting, s.setting, s.setting, backuprun.SmallChunksOn, backuprun.SmallChunksOn, backuprun.SmallChunksOff} {
		s.setting = setting
		s.trade(0.04)
		_, bytes, err := s.backUp(t.Context(), appender, backuprun.Backup{})
		s.must(err)
		sent = append(sent, bytes)
	}
	for night, bytes := range sent {
		if isSmall := bytes < sent[0]/3; isSmall != (night == 4) {
			t.Fatalf("the nights have sent %v", sent)
		}
	}
	s.wantAllExact()
}

func TestThinnedYearTakesNoMoreSpace(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	var space []int64
	for _, setting := range []backuprun.SmallChunks{backuprun.SmallChunksOff, backuprun.SmallChunksOn} {
		s := newShop(t, 1<<20, seeded.Seed(t), setting)
		s.share = min(0.3, 0.04*365/float64(*nightsOfYear)) // fewer nights change more each
		var spared []string
		for night := range *nightsOfYear {
			id, _ := s.night()
			if night%(*nightsOfYear/12) == 0 {
				spared = append(spared, id)
			}
		}
		s.thin(func(id string) bool { return slices.Contains(spared, id) })
		before := s.stored()
		if fetched := s.compact(0.5); fetched > 2*before {
			t.Errorf("compact has fetched %d bytes of %d", fetched, before)
		}
		s.wantAllExact()
		space = append(space, s.stored())
	}
	if t.Logf("without and with pieces, the months take %v bytes", space); space[1] > space[0]*11/10 {
		t.Error("that is over a tenth more")
	}
}

func TestReadersFetchLittle(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	s := newShop(t, 4<<20, seeded.Seed(t), backuprun.SmallChunksOn)
	_, whole := s.night()
	s.share = 0.12
	for range 15 {
		s.night()
	}
	stored, fresh := s.stored(), whole/2 // the code is 2/4
	fetches := func(what string, most int64, read func(*vault.Session)) {
		t.Helper()
		session := s.Synced()
		defer session.Close()
		s.count = &object.Counters{}
		read(session)
		fetched := s.count.Fetched.Load()
		if t.Logf("%s fetches %d bytes, and may fetch %d", what, fetched, most); fetched > most || fetched == 0 {
			t.Fail()
		}
	}
	s.loseCache()
	for _, night := range []int{15, 8} { // the older one with an index that knows later copies of its pieces
		fetches("a restore", fresh*26/10, func(session *vault.Session) { s.wantExact(session, s.kept(session)[night]) })
	}
	fetches("a mount", fresh*3, s.readMountedAtRandom)
	fetches("a check", 2*stored, func(session *vault.Session) {
		if h, err := vaultcheck.Run(t.Context(), session, vaultcheck.Options{Trees: true, ReadData: 1}); err != nil || !h.Safe() {
			t.Fatalf("%+v, %v", h, err)
		}
		s.count.Fetched.Add(session.Replica.Host.Received())
	})
	s.wantNoPlainText(s.Home.Cache)
	fetches("a move", 2*stored, func(session *vault.Session) {
		if moved := s.move(session); moved > stored*12/10 {
			t.Errorf("the new vault takes %d bytes, and the old one %d", moved, stored)
		}
	})
}

// readMountedAtRandom reads every page of the newest SQLite file, as a query on a mount would.
func (s *shop) readMountedAtRandom(session *vault.Session) {
	ctx, all := s.t.Context(), s.kept(session)
	latest := func(among []catalog.Snapshot) (catalog.Snapshot, error) { return among[len(among)-1], nil }
	mounted, err := tree.New(ctx, tree.Config{
		Connect: func(context.Context) (tree.Vault, error) {
			read := func(ctx context.Context, snap catalog.Snapshot) (tree.Source, error) {
				return session.Catalog.Read(ctx, snap, s.count)
			}
			return tree.Vault{Choice: catalog.Choice{All: all, Latest: latest}, Read: read, Close: func() {}}, nil
		},
		Warn: func(string) {}, Failed: func(err error) { s.t.Error(err) },
	})
	s.must(err)
	defer mounted.Close()
	entry := mounted.Snapshots()[len(all)-1]
	for name := range strings.SplitSeq(strings.Trim(snapshot.PathIn(filepath.Join(s.dir, "till.db")), "/"), "/") {
		entry, err = mounted.Lookup(ctx, entry, name)
		s.must(err)
	}
	const page = 4096
	file, got := mounted.Open(entry), make([]byte, entry.Node.Size)
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(len(got) / page) {
		if _, err := file.ReadAt(ctx, got[i*page:][:page], int64(i*page)); err != nil && err != io.EOF {
			s.t.Fatal(err)
		}
	}
	if sha256.Sum256(got) != s.model[all[len(all)-1].ID()]["till.db"] {
		s.t.Error("the mount shows other bytes")
	}
}

// move carries all snapshots into a new vault, reads them back, and returns what that stores.
func (s *shop) move(from *vault.Session) (stored int64) {
	next := *s
	next.count = &object.Counters{}
	next.Merchant = clienttest.CreateWith(s.t, s.Net, func(c *vault.CreateOptions) { c.Options.Now = s.Now })
	next.Now = s.Now
	to := next.ReadyToCarry()
	plan, err := carry.PlanMove(s.t.Context(), from, to, nil)
	s.must(err)
	s.must(plan.Run(s.t.Context(), backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {}))
	s.count.Fetched.Add(plan.Fetched.Fetched.Load())
	before := to.Replica.Host.Received()
	_, err = carry.ReadBack(s.t.Context(), to, to.Replica.History.Lanes[to.Replica.Device()], 0)
	readBack := to.Replica.Host.Received() - before
	s.must(err, to.Close())
	if got := next.wantAllExact(); len(got) != len(s.model) {
		s.t.Errorf("%d of %d snapshots have arrived", len(got), len(s.model))
	}
	s.count.Fetched.Add(readBack)
	return next.stored()
}
