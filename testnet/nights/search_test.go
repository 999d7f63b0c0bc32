//go:build slow

package nights

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
)

var stories = flag.Int("stories", 1, "how many seeds TestEveryKeptSnapshotRestores plays")

// story is a shop to which anything may happen.
type story struct {
	*shop
	random   *rand.Rand
	appender *clienttest.Merchant // a second machine, which may only append
	held     []string
}

// The invariant: after any mix of these events, every kept snapshot restores exactly, and every held one is kept.
func TestEveryKeptSnapshotRestores(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	for i := range uint64(*stories) {
		seed := seeded.Seed(t) + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := &story{shop: newShop(t, 1<<20, seed, backuprun.SmallChunksOn), random: rand.New(rand.NewPCG(seed, 0))}
			s.appender = s.Joined("appender", devices.NewDevice{Rights: ledger.Append})
			s.appender.Now = s.Now
			s.play()
		})
	}
}

func (s *story) play() {
	events := []func(){
		s.usualNight, s.usualNight, s.usualNight, s.usualNight, s.usualNight, s.nightWithout, s.appendersNight, s.appendersNight,
		s.killWhileReading, s.killBeforeNote, s.damageNote, s.loseCache, s.hold, s.expire, s.expire, func() { s.compact(0.2) },
	}
	s.night()
	for range 3 {
		for _, i := range s.random.Perm(len(events)) {
			events[i]()
		}
		kept := s.wantAllExact()
		if slices.ContainsFunc(s.held, func(id string) bool { return !slices.Contains(kept, id) }) {
			s.t.Fatalf("of the held %.8q, only %.8q are kept", s.held, kept)
		}
	}
	s.loseCache()
	if kept := s.wantAllExact(); len(kept) >= len(s.model) {
		s.t.Errorf("none of %d snapshots has expired", len(s.model))
	}
}

func (s *story) usualNight() {
	s.trade([]float64{0, 0.04, 0.2, 0.4}[s.random.IntN(4)])
	_, _, err := s.backUp(s.t.Context(), s.Merchant, backuprun.Backup{CheckpointBytes: int64(s.random.IntN(2)) * 100_000})
	s.must(err)
}

func (s *story) nightWithout() {
	s.setting = backuprun.SmallChunksOff
	s.night()
	s.setting = backuprun.SmallChunksOn
}

func (s *story) appendersNight() {
	s.trade(0.04)
	_, _, err := s.backUp(s.t.Context(), s.appender, backuprun.Backup{})
	s.must(err)
}

func (s *story) killWhileReading() { s.kill(s.random.IntN(2) == 0) }

// kill ends a backup when it has read a file. What it has stored is kept in a checkpoint, or not at all.
func (s *shop) kill(withCheckpoint bool) {
	s.trade(s.share)
	ctx, stop := context.WithCancel(s.t.Context())
	defer stop()
	b := backuprun.Backup{Archive: archiver.Options{Progress: func(e snapshot.Event) {
		if e.Type == snapshot.File && e.Action == snapshot.Done {
			stop()
		}
	}}}
	if withCheckpoint {
		b.KeepBytes = 1
	}
	if _, _, err := s.backUp(ctx, s.Merchant, b); err != nil && ctx.Err() == nil { // it may have finished all the same
		s.t.Fatal(err)
	}
}

func (s *shop) notes() []string {
	paths, err := filepath.Glob(filepath.Join(s.Home.Cache, "*", "pieces", "*"))
	s.must(err)
	return paths
}

// killBeforeNote leaves the note of the night before.
func (s *shop) killBeforeNote() {
	before := map[string][]byte{}
	for _, path := range s.notes() {
		p, err := os.ReadFile(path)
		s.must(err)
		before[path] = p
	}
	s.night()
	for _, path := range s.notes() {
		s.must(os.WriteFile(path, before[path], 0o600))
	}
}

func (s *story) damageNote() {
	for _, path := range s.notes() {
		if p, _ := os.ReadFile(path); len(p) > 0 {
			p[s.random.IntN(len(p))] ^= 1 << s.random.IntN(8)
			s.must(os.WriteFile(path, p, 0o600))
		}
	}
}

func (s *story) hold() {
	s.night()
	session := s.ReadyToCarry()
	defer session.Close()
	lane := session.Replica.History.Lanes[session.Replica.Device()]
	newest := lane[len(lane)-1].CID
	_, err := session.Hold(s.t.Context(), []vault.Hold{{Snapshot: newest, Until: s.Now().Add(1000 * day)}})
	s.must(err)
	s.held = append(s.held, newest.Hex())
}
