package member_test

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// TestEveryWriteOfPackingChild is the process that is killed.
func TestEveryWriteOfPackingChild(t *testing.T) {
	dir := os.Getenv(everyDir)
	if dir == "" {
		t.Skip("runs in TestEveryWriteOfPacking only")
	}
	mustNot(t, must(member.Open(config(dir, ledgertest.NewVault("court", 4), 0))).Close())
}

// A member that is killed before any write of its packing has all entries, in its files alone too, and
// ends with one pack in place of the loose files.
func TestEveryWriteOfPacking(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "kills child processes that have one goroutine each")
	a := newArchive(t, versionTwo)
	a.backUp(64)
	a.settle(0)
	a.backUp(1)
	before := t.TempDir()
	mustNot(t, os.CopyFS(before, os.DirFS(a.dirs[0])))
	packing := func(last int) (made int, dir string) {
		dir = t.TempDir()
		mustNot(t, os.CopyFS(dir, os.DirFS(before)))
		out := must(os.Create(filepath.Join(t.TempDir(), "said")))
		defer out.Close()
		child := exec.Command(os.Args[0], "-test.run=^TestEveryWriteOfPackingChild$", "-test.count=1")
		child.Env = append(os.Environ(), everyDir+"="+dir)
		made, _ = traceUntil(t, child, out, last)
		return made, dir
	}
	made, _ := packing(0)
	kills := rand.New(rand.NewPCG(seeded.Seed(t), 0)).Perm(made)
	if !*everyWrite {
		kills = kills[:4]
	}
	t.Logf("%d writes, killed before %d of them", made, len(kills))
	for _, last := range kills {
		_, dir := packing(last + 1)
		files := t.TempDir()
		mustNot(t, os.CopyFS(files, os.DirFS(dir)))
		if found := must(member.Rebuild(config(files, a.vault, 0))); found.Entries < 65 { // the last one may have no file yet
			t.Errorf("write %d: rebuilt from the files: %+v", last, found)
		}
		s := must(member.Open(config(dir, a.vault, 0)))
		a.wantAll(s)
		mustNot(t, s.Close())
		left := must(filepath.Glob(filepath.Join(dir, a.id().Hex(), "[ep]*", "*")))
		if len(left) != 3 { // the enrolment, the head and the pack
			t.Fatalf("write %d: %d files are left", last, len(left))
		}
	}
}
