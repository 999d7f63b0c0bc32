package member_test

import (
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/powercut"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// everyWrite is for longer runs: go test ./ledger/member -run TestEveryWrite -every-write
var everyWrite = flag.Bool("every-write", false, "cut the power at every step and in every way, and not at some steps")

// someCuts checks a seeded choice of the cuts from a step on, which keep all or a part of what was unflushed.
func someCuts(t *testing.T, disk *powercut.Disk, first powercut.Step, check func(dir string, cut powercut.Cut)) {
	if *everyWrite {
		disk.EachCut(t, func(cut powercut.Cut) { check(disk.Dir, cut) })
		return
	}
	random, steps := rand.New(rand.NewPCG(seeded.Seed(t), 0)), int(disk.Now()-first)
	for _, keep := range []powercut.Keep{powercut.Everything, powercut.Newest, powercut.Names, powercut.Some} {
		for range 2 {
			cut := powercut.Cut{Step: first + powercut.Step(random.IntN(steps+1)), Keep: keep}
			if check(disk.Image(t, cut), cut); t.Failed() {
				t.Fatalf("after a %v", cut)
			}
		}
	}
}

// life is a member that has gone through all stages on a recording disk.
type life struct {
	disk   *powercut.Disk
	vault  *ledgertest.Vault
	stages []stage
	done   []powercut.Step // for each stage
	opened powercut.Step
}

func live(t *testing.T) life {
	l := life{disk: powercut.New(t)}
	l.vault, l.stages = script()
	s := must(member.Open(l.config(l.disk.Dir)))
	l.disk.WantFlushed(t, "the first start")
	l.opened = l.disk.Now()
	for _, stage := range l.stages {
		mustNot(t, stage.do(s))
		l.done = append(l.done, l.disk.Now())
		// Removals need no flush: a file that the database does not name counts for nothing.
		if written, _ := l.disk.Unflushed(); written != nil {
			t.Errorf("%s has left %q unflushed", stage.name, written)
		}
	}
	mustNot(t, s.Close())
	return l
}

func (l life) config(dir string) member.Config {
	return config(filepath.Join(dir, "ledger"), l.vault, 0)
}

// restart opens what a cut has left, and checks the stages that were done. With goOn, it then does the others.
func (l life) restart(t *testing.T, dir string, cut powercut.Cut, goOn bool) {
	s, err := member.Open(l.config(dir))
	if errors.Is(err, member.ErrNoIndex) && cut.Step < l.opened { // the first database is torn, and the node makes another
		must(member.Rebuild(l.config(dir)))
		s, err = member.Open(l.config(dir))
	}
	mustNot(t, err)
	watch(t, s)
	for i, stage := range l.stages {
		if cut.Step < l.done[i] {
			if !goOn {
				break
			}
			if err := stage.do(s); err != nil {
				t.Errorf("it does not go on with %s: %v", stage.name, err)
			}
		}
		if err := stage.kept(s); err != nil {
			t.Errorf("%s is not kept: %v", stage.name, err)
		}
	}
	mustNot(t, errors.Join(member.CheckCustody(s), s.Close()))
}

// Whenever the power fails, a member has kept every promise that it gave.
func TestPromisesSurviveEveryPowerCut(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "asks for one promise at a time")
	l := live(t)
	l.disk.EachCut(t, func(cut powercut.Cut) { l.restart(t, l.disk.Dir, cut, false) }, powercut.Nothing)
}

// A member that is killed or loses power at any of its writes, in a transaction, in a file or between them,
// has kept what it promised, and goes on from there.
func TestEveryWrite(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "asks for one promise at a time")
	l := live(t)
	someCuts(t, l.disk, 0, func(dir string, cut powercut.Cut) { l.restart(t, dir, cut, true) })
}

// unpacked returns a member whose next start packs its entries, and a disk with a copy of its folder.
func unpacked(t *testing.T) (*archive, *powercut.Disk) {
	disk, a := powercut.New(t), newArchive(t, versionTwo)
	for range 64 {
		a.backUp(1)
		member.WaitBehind(a.stores[0]) // a late count of the loose files would pack them during the copy
	}
	a.settle(0)
	a.backUp(1)
	mustNot(t, os.CopyFS(disk.Dir, os.DirFS(a.dirs[0])))
	disk.FlushAll()
	return a, disk
}

// A member that stops at any write of its packing has all entries, in its files alone too, and ends with
// one pack in place of the loose files.
func TestEveryWriteOfPacking(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "packs in one goroutine")
	a, disk := unpacked(t)
	first := disk.Now()
	mustNot(t, must(member.Open(config(disk.Dir, a.vault, 0))).Close())
	someCuts(t, disk, first, func(dir string, _ powercut.Cut) {
		files := t.TempDir()
		mustNot(t, os.CopyFS(files, os.DirFS(dir)))
		if found := must(member.Rebuild(config(files, a.vault, 0))); found.Entries < 65 { // the last one may have no file yet
			t.Errorf("rebuilt from the files: %+v", found)
		}
		s := must(member.Open(config(dir, a.vault, 0)))
		a.wantAll(s)
		mustNot(t, s.Close())
		if left := must(filepath.Glob(filepath.Join(dir, a.id().Hex(), "[ep]*", "*"))); len(left) != 3 { // the enrolment, the head and the pack
			t.Errorf("%d files are left", len(left))
		}
	})
}

// leaveUnnamed writes a file as a process does that is killed before it flushes the folder.
func leaveUnnamed(t *testing.T, path string, content []byte) {
	f := must(os.Create(path))
	must(f.Write(content))
	mustNot(t, errors.Join(f.Sync(), f.Close()))
}

func TestAPackOfAKilledProcessIsFlushedBeforeItIsUsed(t *testing.T) {
	effort.Slow(t)
	a, disk := unpacked(t)
	a.settle(1)
	pack := a.files("pack")[0]
	path := filepath.Join(disk.Dir, must(filepath.Rel(a.dirs[0], pack)))
	mustNot(t, os.Mkdir(filepath.Dir(path), 0o700))
	disk.FlushAll()
	leaveUnnamed(t, path, must(os.ReadFile(pack)))
	s := must(member.Open(config(disk.Dir, a.vault, 0)))
	written, _ := disk.Unflushed()
	if mustNot(t, s.Close()); written != nil {
		t.Errorf("%q is unflushed", written)
	}
}

// A vote key is on the disk before it is told, and gone from it before its end is told.
func TestVoteKeysSurviveAPowerCut(t *testing.T) {
	disk, v := powercut.New(t), ledgertest.NewVault("keys", 1)
	cfg := config(disk.Dir, v, 0)
	s := open(t, cfg)
	must(s.Accept(v.Signed))
	owner := v.OwnerLane()
	for range 2 {
		nonce := ledger.KeyNonce(v.Charter.CID())
		word := must(s.Key(v.ID(), nonce, "owner"))
		disk.WantFlushed(t, "the word for a key")
		key := must(ledger.VerifyMemberKey(word, must(ledger.VerifyNodeCertificate(v.Members[0].Certificate)), v.ID(), nonce)).Vote
		next := v.Next(func(c *ledger.Charter) {
			c.Members[0].Vote, c.Keys = key, []ledger.KeyProof{{Word: word, Cert: v.Members[0].Certificate}}
		})
		step := owner.Succession(ledger.CharterBody{Charter: next, Freezes: []ident.Signed{must(s.Freeze(v.ID(), next))}})
		cert := must(ledger.NewCertificate([]ident.Signed{must(s.Propose(v.ID(), step.Proposal, step.Signed, step.Body))}, v.Charter))
		acks := []ident.Signed{must(s.Certify(v.ID(), cert))}
		mustNot(t, s.Adopt(v.ID(), ident.PublicKey{}, ledger.Link{Entry: step.Signed, Body: step.Body, Cert: cert, Acks: acks}))
		disk.WantFlushed(t, "a change of the charter")
		owner.Advance(step)
		v.Charter = must(ledger.VerifyNextCharter(next, v.Charter))
	}
	mustNot(t, s.DropKeys(v.ID(), [16]byte{}, []ident.Signed{must(s.Heads(v.ID(), [16]byte{}))}))
	after := &world{t: t, dirs: []string{disk.Image(t, powercut.Cut{Step: disk.Now()})}}
	if n := after.keys(0); n != 1 {
		t.Errorf("%d keys are left, want only that of the charter in force", n)
	}
}

func TestAKeyOfAKilledProcessIsFlushedBeforeItIsTold(t *testing.T) {
	disk, v := powercut.New(t), ledgertest.NewVault("keys", 1)
	s := must(member.Open(config(disk.Dir, v, 0)))
	must(s.Key(v.ID(), [16]byte{1}, ""))
	mustNot(t, s.Close())
	path := must(filepath.Glob(filepath.Join(disk.Dir, "keys", "*")))[0]
	key := must(os.ReadFile(path))
	mustNot(t, os.Remove(path))
	disk.FlushAll()
	leaveUnnamed(t, path, key)
	must(open(t, config(disk.Dir, v, 0)).Key(v.ID(), [16]byte{1}, ""))
	disk.WantFlushed(t, "the word for a key")
}

func TestASweepAndARebuildSurviveAPowerCut(t *testing.T) {
	disk, v := powercut.New(t), ledgertest.NewVault("idle", 4)
	cfg := config(disk.Dir, v, 0)
	s := must(member.Open(cfg))
	must(s.Accept(v.Signed))
	for len(s.All()) > 0 {
		must(s.SweepVaults(func(ident.CID) bool { return false }))
	}
	disk.WantFlushed(t, "the removal of an unused vault")
	must(s.Accept(v.Signed))
	mustNot(t, s.Close())
	must(member.Rebuild(cfg))
	disk.WantFlushed(t, "a rebuild")
}
