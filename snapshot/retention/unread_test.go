package retention_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/snapshot/retention"
)

// stored are the files and folders of a snapshot.
type stored []string

func within(file, path string) bool { return path == "/" || strings.HasPrefix(file+"/", path+"/") }

func (stored) Covers(string) bool { return true }
func (s stored) Has(path string) bool {
	return slices.ContainsFunc(s, func(file string) bool { return within(file, path) })
}

// night returns a snapshot of five files, of which some cannot be read, by themselves or with a folder.
func night(number int, unreadable map[string]bool, unnamed bool) retention.Snapshot {
	s := retention.Snapshot{ID: fmt.Sprint(number), Number: int64(number + 1), Time: time.Date(2027, 1, 1+number, 3, 0, 0, 0, time.UTC)}
	var files stored
	for _, path := range shopPaths {
		switch {
		case slices.ContainsFunc(s.Lacks, func(above string) bool { return within(path, above) }):
		case unreadable[path]:
			s.Lacks = append(s.Lacks, path)
		default:
			files = append(files, path)
		}
	}
	if s.Content, s.Unread = files, int64(len(s.Lacks)); unnamed && len(s.Lacks) > 1 {
		s.Lacks, s.LacksMore, s.Uncounted = s.Lacks[:1], true, true
	}
	return s
}

var shopPaths = []string{"/a", "/a/b", "/a/b/1.x", "/a/b/2.x", "/a/3.x", "/c", "/c/4.x", "/5.x"}

// Law: however often a policy thins, the last snapshot that held a file which can no longer be read stays. After a
// week it is held too. And a file that is never readable stops no thinning.
func TestLastCopyOutlastsEveryThinning(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for round := range 150 {
		policy := retention.Policy{Last: 1 + random.IntN(2), Daily: random.IntN(3), Monthly: random.IntN(2)}
		unreadable, last, unnamed := map[string]bool{"/5.x": true}, map[string]retention.Snapshot{}, round%4 == 0
		var left []retention.Snapshot
		for number := range 40 {
			if path := shopPaths[random.IntN(len(shopPaths)-1)]; random.IntN(3) == 0 {
				unreadable[path] = !unreadable[path]
			}
			s := night(number, unreadable, unnamed)
			for _, file := range s.Content.(stored) {
				if strings.Contains(file, ".") {
					last[file] = s
				}
			}
			decisions := slices.DeleteFunc(policy.Apply(append(left, s)), func(d retention.Decision) bool { return !d.Stays() })
			for file, holder := range last {
				i := slices.IndexFunc(decisions, func(d retention.Decision) bool { return d.ID == holder.ID })
				if i < 0 || s.Time.Sub(holder.Time) >= 7*24*time.Hour && !decisions[i].Term.Endless {
					t.Fatalf("round %d, night %d: snapshot %s has the last copy of %s, and is not kept or held", round, number, holder.ID, file)
				}
			}
			left = nil
			for _, d := range decisions {
				left = append(left, d.Snapshot)
			}
		}
		if !unnamed && len(left) > 8 {
			t.Errorf("round %d: %d of 40 snapshots are left", round, len(left))
		}
	}
}
