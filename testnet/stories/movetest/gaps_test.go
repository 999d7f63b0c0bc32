//go:build slow

package movetest

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
)

// hideLargeShards takes the shards of large content from two more nodes, and returns the function that puts them back.
func (s *story) hideLargeShards(least int64) (back func()) {
	moved := map[string]string{}
	for _, shop := range s.shops[3:] {
		s.Must(filepath.Walk(shop.NodeDir(), func(path string, info os.FileInfo, err error) error {
			if err == nil && info.Size() >= least && filepath.Ext(path) != ".db" {
				moved[path] = filepath.Join(s.TempDir(), "shard")
			}
			return err
		}))
	}
	for path, hidden := range moved {
		s.Must(os.Rename(path, hidden))
	}
	return func() {
		for path, hidden := range moved {
			s.Must(os.Rename(hidden, path))
		}
	}
}

func TestObjectsThatWereOutOfReachWithholdTheEviction(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(1, 10_000)
		film := clitest.Noise(12_000_000)
		g := s.owner.Serve()
		g.Do(http.MethodPut, "/films", nil)
		g.Do(http.MethodPut, "/films/one", film)
		g.Stop()
		s.loseTwo()
		back := s.hideLargeShards(1_000_000)
		s.expect(s.owner, 0, words(move+" --switch-anyway"), "NOT CARRIED", keepOld, "!"+eviction)
		s.expect(s.owner, 3, words("vault move --late"), "could not be carried", "!"+eviction)
		s.expect(s.owner, 21, words("status --vault shop-old"), "!"+eviction)

		back() // the object can follow now, but not the held state that has it
		s.expect(s.owner, 0, words("vault move --late"), keepOld, "!"+eviction)
		g = s.owner.Serve()
		if !bytes.Equal(g.Do(http.MethodGet, "/films/one", nil), film) {
			s.Error("the new vault has other content")
		}
		g.Stop()
	})
}

func TestHeldStatesThatWereReadBackCountAfterTheSwitch(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(1, 10_000)
		g := s.owner.Serve()
		g.Do(http.MethodPut, "/films", nil)
		g.Do(http.MethodPut, "/films/one", []byte("short"))
		g.Stop()
		s.loseTwo()
		s.expect(s.owner, 0, words(move), "These held states", eviction)
		s.expect(s.owner, 0, words("vault move --late"), eviction)

		s.dropFromNote("carried", "states_read") // as 1.4.0 writes it
		s.expect(s.owner, 0, words("status --vault shop-old"), "an older holdfast", "!"+eviction)
		s.expect(s.owner, 0, words("vault move --late"), eviction)
	})
}

func (s *story) dropFromNote(keys ...string) {
	path := s.owner.Path("home", "moves", "shop.json")
	text, err := os.ReadFile(path)
	s.Must(err)
	var fields map[string]json.RawMessage
	s.Must(json.Unmarshal(text, &fields))
	for _, key := range keys {
		delete(fields, key)
	}
	text, err = json.Marshal(fields)
	s.Must(err)
	s.Must(os.WriteFile(path, text, 0o600))
}

func TestTheFirstVaultCanEndOnlyWhileEachMoveWasWhole(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(1, 10_000)
		status := words("status --vault shop-old")
		for _, again := range []string{"", " --again", " --again"} {
			s.expect(s.owner, 0, words(move+again))
			s.expect(s.owner, 0, status, "forget SNAP", "!"+keepOld)
		}
		s.expect(s.owner, 64, words("vault move --late --vault shop-old"), "holdfast copy --vault shop-old --to NEW")

		skipped := strings.Fields(s.expect(s.owner, 0, words("snapshots")))
		first := slices.IndexFunc(skipped, regexp.MustCompile(`^[0-9a-f]{8}$`).MatchString)
		s.expect(s.owner, 0, words(move+" --again --skip "+skipped[first]))
		s.expect(s.owner, 0, status, keepOld, "a later move", "!"+givingUp)
	})
}

func TestAnUndoAfterTheMoveWithholdsTheEndOfTheOldVault(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		kit := s.owner.Path("kit.txt")
		s.owner.Run(words("vault create shop --yes --retention 7d --cooling-off 3d --trash 7d --long-past=false --kit", kit)...)
		first := s.write("orders", 10_000)
		s.owner.Run("backup", s.folder)
		deleted := s.owner.Run("snapshots").Out[:8]
		time.Sleep(time.Hour)
		s.write("orders", 10_000)
		s.owner.Run("backup", s.folder)
		for _, code := range []int{14, 0} { // the request, and its release
			s.rest(8 * 24 * time.Hour)
			s.expect(s.owner, code, words("forget --apply --phrase-file", kit, deleted))
		}
		s.expect(s.owner, 0, words(move), "1 deleted snapshot")
		status := words("status --vault shop-old")
		s.expect(s.owner, 0, status, "forget SNAP")

		s.expect(s.owner, 0, words("trash undo --all --vault shop-old"), deleted)
		const late = "vault move --late --vault shop-old"
		s.expect(s.owner, 0, status, keepOld, "from the trash", late, "!"+givingUp)
		s.expect(s.owner, 0, words(late), "has 2 snapshots")
		s.expect(s.owner, 0, status, "forget SNAP")
		if !bytes.Equal(s.orders(s.owner, s.owner.Run("snapshots", "--vault", "shop").Out[:8], "--vault", "shop"), first) {
			s.Error("the new vault lacks the snapshot that is back from the trash")
		}
	})
}

func TestDamagedNoteLosesNoNight(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(1, 10_000)
		s.loseTwo()
		s.expect(s.owner, 0, words(move+" --no-switch"))
		s.night(10_000)
		note := s.owner.Path("home", "moves", "shop.json")
		s.Must(os.WriteFile(note, []byte("{"), 0o600))
		const stranded = `vault shop-new of an earlier move .* keep its kit \S+shop-new-kit.txt`
		s.expect(s.owner, 1, words(move), stranded)

		s.Must(os.Remove(note))
		time.Sleep(time.Minute)
		s.write("orders", 10_000)
		end := s.expect(s.owner, 0, words(move), "is moved", stranded)
		s.expect(s.owner, 0, s.printed(end, "copy"))
		s.wantAllSaved(s.owner)
	})
}

// Emptying its buckets is a step that ends the old vault, but status cannot tell it from new data.
func TestEmptyingTheOldBucketsIsAWriteOfWhichTheStepsWarn(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.nights(1, 10_000)
		g := s.owner.Serve()
		g.Do(http.MethodPut, "/photos", nil)
		g.Do(http.MethodPut, "/photos/one", []byte("short"))
		g.Stop()
		s.expect(s.owner, 0, words(move), "Then end the old vault")
		status := words("status --vault shop-old")
		s.expect(s.owner, 0, status, "empty its buckets", "write these steps down")
		g = s.owner.Serve("--vault", "shop-old")
		g.Do(http.MethodDelete, "/photos/one", nil)
		g.Stop()
		s.expect(s.owner, 0, status, keepOld, "!"+givingUp)
		s.wantObject("one", []byte("short"))
	})
}
