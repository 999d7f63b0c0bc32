//go:build slow

package offsite_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/erasure/parity"
	"holdfast/internal/ident"
	"holdfast/offsite"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/testnet"
	"holdfast/vault/object"
)

// shardFiles returns the content of the nodes' shard files by their paths.
func (s *shop) shardFiles() map[string][]byte {
	paths, err := filepath.Glob(filepath.Join(s.Net.NodeDir("*"), "volume", "shards", "*", "*", "*", "*"))
	must(s.t, err)
	files := map[string][]byte{}
	for _, path := range paths {
		if content, err := os.ReadFile(path); err == nil { // a node may be moving it
			files[path] = content
		}
	}
	return files
}

// bySegment groups paths by the segment in their names, sorted by row.
func bySegment(files map[string][]byte) map[string][]string {
	all := map[string][]string{}
	for path := range files {
		segment, _, _ := strings.Cut(filepath.Base(path), ".")
		all[segment] = append(all[segment], path)
	}
	for _, paths := range all {
		slices.SortFunc(paths, func(a, b string) int { return strings.Compare(filepath.Base(a), filepath.Base(b)) })
	}
	return all
}

func rotten(content []byte) []byte {
	content = bytes.Clone(content)
	for i := len(content) / 2; i < len(content); i++ {
		content[i] ^= 0xff
	}
	return content
}

// intactInCopy returns the names of the shards of which the bucket has a version with the right bytes.
func (s *shop) intactInCopy(right map[string][]byte) map[string]bool {
	intact := map[string]bool{}
	for _, v := range s.versions(layout.ShardsOf(s.config.Profile.Vault)) {
		content, err := remote.Read(s.t.Context(), s.bucket, v, v.Size)
		if name := filepath.Base(v.Name); err == nil && bytes.Equal(content, right[name]) {
			intact[name] = true
		}
	}
	return intact
}

// Each round removes or spoils random shards at the nodes and in the copy, of needed and of released segments. After a run:
// a segment is readable if both sides together had k rows, no node has wrong or released bytes that it did not
// have before, and the copy has all that it had.
func TestHealingUnderRandomLosses(t *testing.T) {
	const k, rounds, seed = 2, 8, 81
	s, dir, random := newShop(t), t.TempDir(), rand.New(rand.NewPCG(seed, 0))
	doomed := s.backup(s.Merchant, t.TempDir(), 100_000)
	released := bySegment(s.shardFiles())
	s.backup(s.job, t.TempDir(), 1000)
	kept := s.backup(s.job, dir, 100_000)
	s.run(s.id)
	original, right := s.shardFiles(), map[string][]byte{}
	for path, content := range original {
		right[filepath.Base(path)] = content
	}
	segments := bySegment(original)
	s.Forget(s.ReadyToCarry(), s.Owner(), doomed.Hex())
	healed := int64(0)
	for round := range rounds {
		s.spoil(random, segments, original)
		before, copied := s.shardFiles(), s.intactInCopy(right)
		r, err := offsite.Run(t.Context(), s.config, s.id, offsite.RunOptions{Depth: offsite.Samples})
		healed += r.Healed
		if err != nil && !errors.Is(err, object.ErrLost) {
			t.Fatalf("round %d: %v", round, err)
		}
		after, stillCopied := s.shardFiles(), s.intactInCopy(right)
		for id, paths := range segments {
			had, has := 0, 0
			for _, path := range paths {
				name, isNew := filepath.Base(path), after[path] != nil && !bytes.Equal(after[path], before[path])
				if bytes.Equal(before[path], original[path]) || copied[name] {
					had++
				}
				if bytes.Equal(after[path], original[path]) {
					has++
				}
				if isNew && (released[id] != nil || !bytes.Equal(after[path], original[path])) {
					t.Errorf("round %d: %s was put back, and is released or wrong", round, name)
				}
				if copied[name] && !stillCopied[name] {
					t.Errorf("round %d: the copy has lost %s", round, name)
				}
			}
			isNamed := slices.ContainsFunc(r.Healing.BeyondIDs, func(beyond ident.CID) bool { return beyond.Hex() == id })
			if released[id] == nil && has < k && (had >= k || !isNamed) { // parity may heal more
				t.Errorf("round %d: segment %.8s had %d rows, and the vault has %d: %+v", round, id, had, has, r.Healing)
			}
			if released[id] == nil && has < k { // so that the next round has something to lose
				for _, path := range paths {
					must(t, os.WriteFile(path, original[path], 0o600))
				}
			}
		}
	}
	if healed == 0 {
		t.Error("no round has needed the copy")
	}
	s.Restore(kept.Hex(), dir)
}

func (s *shop) spoil(random *rand.Rand, segments map[string][]string, original map[string][]byte) {
	for _, id := range slices.Sorted(maps.Keys(segments)) {
		for _, path := range segments[id] {
			switch _, absent := os.Stat(path); random.IntN(4) {
			case 0, 1:
				_ = os.Remove(path) // it may be gone already
			case 2:
				if absent == nil {
					must(s.t, os.WriteFile(path, rotten(original[path]), 0o600))
				}
			}
		}
	}
	for _, v := range s.versions(layout.ShardsOf(s.config.Profile.Vault)) {
		switch random.IntN(8) {
		case 0:
			s.bucket.Lose(v)
		case 1:
			s.bucket.Rot(v)
		case 2:
			_, err := s.bucket.Put(s.t.Context(), v.Name, make([]byte, v.Size), time.Time{})
			must(s.t, err)
		}
	}
	for _, v := range s.versions(parity.Folder) { // so that the rows alone decide
		s.bucket.Lose(v)
	}
	if random.IntN(3) == 0 {
		must(s.t, os.Remove(s.config.Book().InventoryFile(s.id)))
	}
}

func (s *shop) loseAllShards() {
	for path := range s.shardFiles() {
		must(s.t, os.Remove(path))
	}
}

func TestPlainRunHealsAVaultWithoutAnyShard(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	snapshot := s.backup(s.Merchant, dir, 300_000)
	s.run(s.id)
	count := len(bySegment(s.shardFiles()))
	s.loseAllShards()
	must(t, errors.Join(os.RemoveAll(s.job.Home.Cache), os.RemoveAll(s.Home.Cache)))
	if r := s.run(s.id); r.Healing.Healed != count || len(s.shardFiles()) != 4*count {
		t.Fatalf("of %d segments: %+v", count, r.Healing)
	}
	s.Restore(snapshot.Hex(), dir)
	requests := 0
	s.bucket.Before = func(_ remotetest.Request, name string) error {
		if !strings.HasPrefix(name, layout.ShardsOf(s.config.Profile.Vault)) {
			return nil
		}
		requests++
		if requests > 1 { // the first is for the witness
			return fmt.Errorf("a whole vault needs nothing of %s: %w", name, remote.ErrRefused)
		}
		return nil
	}
	if r := s.run(s.id); !r.Healing.At.IsZero() {
		t.Errorf("%+v", r.Healing)
	}
}

func TestHealingReadsRottenShardsThroughTheirParity(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	snapshot := s.backup(s.Merchant, dir, 100_000)
	s.run(s.id)
	s.loseAllShards()
	for _, v := range s.versions(layout.ShardsOf(s.config.Profile.Vault)) {
		s.bucket.Rot(v)
	}
	if r, err := offsite.Run(t.Context(), s.config, s.id, offsite.RunOptions{}); err != nil || r.Healed == 0 || r.Harm.Damaged == 0 {
		t.Fatalf("%v: %+v", err, r)
	}
	s.Restore(snapshot.Hex(), dir)
}

// The members have sent the snapshot to the trash after the plan was made, and its shards are gone.
func TestReleaseDuringARunIsNotTakenForALoss(t *testing.T) {
	s := newShop(t)
	doomed := s.backup(s.Merchant, t.TempDir(), 100_000)
	s.run(s.id)
	healed, err := offsite.HealAfter(t.Context(), s.config, s.bucket, func() {
		s.Forget(s.ReadyToCarry(), s.Owner(), doomed.Hex())
		for path := range s.shardFiles() {
			_ = os.Remove(path) // the node may have been faster
		}
	})
	if must(t, err); healed > 0 || len(s.shardFiles()) > 0 {
		t.Errorf("%d segments have returned", healed)
	}
}

// The copy is then all that is left, so it must keep its locks also if this machine has lost the inventory.
func TestCopyKeepsWhatFullNodesCannotTakeBack(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	snapshot := s.backup(s.Merchant, dir, 300_000)
	s.run(s.id)
	s.loseAllShards()
	_, err := s.Synced().Inspector.Status(t.Context(), 16) // the nodes notice it, and no longer count the shards
	must(t, err)
	for _, name := range s.Net.Names() {
		_, err := s.Net.Break(t.Context(), testnet.Fill, name)
		must(t, err)
	}
	must(t, os.Remove(s.config.Book().InventoryFile(s.id)))
	s.clock.Jump(45 * day)
	if r := s.run(s.id); r.Healing.Blocked == 0 || !strings.Contains(r.Healing.Obstacle, "does not take it") {
		t.Fatalf("%+v", r.Healing)
	}
	s.checkSound(1)
	for _, name := range s.Net.Names() {
		_, err := s.Net.Heal(t.Context(), name)
		must(t, err)
	}
	s.run(s.id)
	s.Restore(snapshot.Hex(), dir)
}

func TestInventoriesShowALossThatNoSampleHasMet(t *testing.T) {
	s := newShop(t)
	s.backup(s.job, t.TempDir(), 100_000)
	if suspects, err := offsite.Unlisted(t.Context(), s.config); err != nil || suspects > 0 {
		t.Fatalf("a whole vault has %d suspects: %v", suspects, err)
	}
	count := len(bySegment(s.shardFiles()))
	s.loseAllShards()
	_, err := s.Synced().Inspector.Status(t.Context(), 16) // the nodes notice it
	must(t, err)
	if suspects, err := offsite.Unlisted(t.Context(), s.config); err != nil || suspects != count {
		t.Fatalf("%d of %d are suspects: %v", suspects, count, err)
	}
}
