//go:build slow

package vault_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/health/lossalarm"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/retention"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/devices"
	"holdfast/vault/handover"
)

// lossShop backs up a folder of twenty files.
type lossShop struct {
	*clienttest.Merchant
	owner *clienttest.Merchant // has full rights
	dir   string
}

func newLossShop(t *testing.T) lossShop {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	return lossShop{m, m, t.TempDir()}
}

func (s lossShop) check(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

// night gives all files a content, or removes them, and returns the ID of their backup.
func (s lossShop) night(content string) string {
	s.T.Helper()
	for i := range 20 {
		if path := filepath.Join(s.dir, fmt.Sprint(i)); content == "" {
			s.check(os.RemoveAll(path))
		} else {
			s.check(os.WriteFile(path, fmt.Append(nil, content, i), 0o600))
		}
	}
	return s.Backup(s.dir).ID()
}

// waits checks that both machines find the loss after a snapshot, or none, and that a policy keeps that snapshot.
func (s lossShop) waits(before ...string) {
	s.T.Helper()
	for _, m := range []*clienttest.Merchant{s.Merchant, s.owner} {
		session := m.Synced()
		losses, err := backuprun.Losses(s.T.Context(), session)
		s.check(err)
		s.check(session.Close())
		losses = slices.DeleteFunc(losses, func(l catalog.Loss) bool { return !l.Kept })
		if !slices.EqualFunc(losses, before, func(l catalog.Loss, id string) bool { return l.Last.ID() == id && l.Kept }) {
			s.T.Fatalf("%d losses, want those after %q: %+v", len(losses), before, losses)
		}
	}
	if kept := s.kept(); len(kept) != 1+len(before) || len(before) > 0 && !slices.Contains(kept, before[0]) {
		s.T.Fatalf("the policy keeps %q, want the newest and %q", kept, before)
	}
}

func (s lossShop) kept() (ids []string) {
	session := s.owner.Synced()
	defer session.Close()
	choice, err := session.Forget.Choose(s.T.Context(), forget.Forget{Policy: retention.Policy{Last: 1}})
	s.check(err)
	for _, g := range choice.Groups {
		for _, d := range g.Decisions {
			if d.Stays() {
				ids = append(ids, d.ID)
			}
		}
	}
	return ids
}

func (s lossShop) decide(m *clienttest.Merchant, id string, d backuprun.LossDecision) {
	s.T.Helper()
	session := m.ReadyToCarry()
	defer session.Close()
	snap, err := session.Catalog.Resolve(s.T.Context(), id, catalog.Filter{})
	s.check(err)
	_, err = backuprun.DecideLosses(s.T.Context(), session, snap.Link, d)
	s.check(err)
}

func TestASuddenLossWaitsForAPerson(t *testing.T) {
	s := newLossShop(t)
	forgetAll := func() {
		s.check(os.RemoveAll(s.Home.Cache))
		s.check(os.Remove(filepath.Join(s.Home.VaultDir("shop"), "censuses")))
	}
	good := s.night("good")
	forgetAll()
	junk := s.night("encrypted")
	forgetAll()
	s.night("encrypted again")
	s.waits(good, junk)
	s.decide(s.Merchant, good, backuprun.LossDecision{Accept: true})
	s.waits(junk)
	s.decide(s.Merchant, junk, backuprun.LossDecision{Accept: true})
	newest := s.night("as was taught")
	s.waits()
	s.decide(s.Merchant, good, backuprun.LossDecision{})
	s.night("once more")
	s.waits(newest)
	s.decide(s.Merchant, good, backuprun.LossDecision{Accept: true, Always: true})
	s.night(strings.Repeat("large", 100))
	s.night("small")
	s.waits()
}

func TestTheLossOfAnEmptiedPathEndsOnlyWithItsFiles(t *testing.T) {
	s := newLossShop(t)
	good := s.night("good")
	s.night("")
	s.waits(good)
	good = s.night("good")
	s.waits()
	s.night("")
	s.check(os.Remove(filepath.Join(s.Home.VaultDir("shop"), "censuses")))
	s.night("")
	junk := s.night("junk")
	s.waits(good)
	s.decide(s.Merchant, good, backuprun.LossDecision{Accept: true})
	s.night("")
	s.decide(s.Merchant, junk, backuprun.LossDecision{Accept: true})
	if r := s.Backup(s.dir); r.Outcome().Alarms() || len(r.Snapshot.Losses) > 0 {
		t.Errorf("after accepting, the backup ends as %s with %+v", r.Outcome(), r.Snapshot.Losses)
	}
}

func TestAcceptingOneEmptiedPathAllowsNoOther(t *testing.T) {
	s := newLossShop(t)
	other := lossShop{s.Merchant, s.owner, t.TempDir()}
	for _, dir := range []string{s.dir, other.dir} {
		clienttest.WriteRandom(t, filepath.Join(dir, "file"), 100)
	}
	good := s.Backup(s.dir, other.dir).ID()
	s.check(os.Remove(filepath.Join(s.dir, "file")))
	s.Backup(s.dir, other.dir)
	s.decide(s.Merchant, good, backuprun.LossDecision{Accept: true})
	s.check(os.Remove(filepath.Join(other.dir, "file")))
	for range 2 {
		if got := s.Backup(s.dir, other.dir).Snapshot; !slices.Equal(catalog.Texts(got.Emptied), []string{other.dir}) || len(got.Losses) != 1 {
			t.Errorf("emptied are %q, with the losses %+v", got.Emptied, got.Losses)
		}
	}
}

func TestAnAnswerAboutOnePathLeavesTheOtherGuarded(t *testing.T) {
	s := newLossShop(t)
	dirs := []string{s.dir, t.TempDir()}
	night := func(size int) backuprun.Result {
		for _, dir := range dirs {
			s.check(os.WriteFile(filepath.Join(dir, "dump"), make([]byte, size), 0o600))
		}
		return s.Backup(dirs...)
	}
	good := night(500_000).ID()
	first := night(50_000).Snapshot.Losses[0]
	s.decide(s.Merchant, good, backuprun.LossDecision{Accept: true, Always: true, Only: first.ID()})
	open := night(5_000).Snapshot.Losses
	if len(open) != 2 || bytes.Equal(open[0].Path, first.Path) || bytes.Equal(open[1].Path, first.Path) {
		t.Errorf("%s is always accepted, and the losses are %+v", first.Path, open)
	}
}

func TestADeviceThatMayNotReadNoticesALoss(t *testing.T) {
	s := newLossShop(t)
	s.Merchant = s.owner.Joined("till", devices.NewDevice{Rights: ledger.Append})
	dump := func(size int) string {
		r, err := runBackup(s.Merchant, t.Context(), backuprun.Backup{Name: "db.sql", Stream: bytes.NewReader(make([]byte, size))}, nil)
		s.check(err)
		return r.ID()
	}
	dump(90_000)
	good := dump(100_000)
	dump(10_000)
	again := dump(100_000)
	s.waits(good)
	s.decide(s.owner, good, backuprun.LossDecision{Accept: true}) // which the till does not learn
	last := dump(10_000)
	if !slices.Contains(s.kept(), again) {
		t.Error("an accepted loss has hidden the next")
	}
	s.decide(s.Merchant, last, backuprun.LossDecision{Accept: true})
	s.waits()
}

func TestACopiedKeyDisplacesNoSnapshot(t *testing.T) {
	s := newLossShop(t)
	own := s.night("good")
	thief := lossShop{clienttest.EmptyMachine(t, s.Net), s.owner, s.dir}
	s.check(os.CopyFS(thief.Home.Dir, os.DirFS(s.Home.Dir)))
	junk := thief.night("junk")
	if kept := s.kept(); !slices.Equal(kept, []string{junk, own}) {
		t.Errorf("the policy keeps %q, want %s and %s", kept, junk, own)
	}
	session := s.Synced()
	foreign, err := session.Replica.MadeElsewhere()
	if s.check(err); len(foreign) != 1 {
		t.Fatalf("made elsewhere: %v", foreign)
	}
	s.check(session.Replica.CountAsSigned(foreign[0].CID))
	s.check(session.Close())
	s.waits(own) // it is a true snapshot now, and follows a loss
}

// joined returns another machine that backs up the same folder.
func (s lossShop) joined(name string) lossShop {
	return lossShop{s.owner.Joined(name, devices.NewDevice{Rights: ledger.Full}), s.owner, s.dir}
}

func (s lossShop) revoke(name string) {
	session := s.owner.Open()
	defer session.Close()
	_, err := session.Registry.RevokeDevice(s.T.Context(), s.owner.Kit.Entropy, name)
	s.check(err)
}

// tells checks which snapshots the open losses name, and returns those.
func (s lossShop) tells(before ...string) []catalog.Loss {
	s.T.Helper()
	session := s.owner.Synced()
	defer session.Close()
	losses, err := backuprun.Losses(s.T.Context(), session)
	s.check(err)
	if !slices.EqualFunc(losses, before, func(l catalog.Loss, id string) bool { return l.Last.ID() == id && l.Kept }) {
		s.T.Fatalf("%d losses, want those after %q: %+v", len(losses), before, losses)
	}
	return losses
}

func TestALossBetweenTwoDevicesOfOneMachineIsTold(t *testing.T) {
	for _, c := range []struct{ name, next, files string }{
		{"recovered", "till", "encrypted"}, {"recovered without files", "till", ""}, {"revoked", "new", "encrypted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newLossShop(t)
			old := s.joined("till")
			good := old.night("good")
			if c.next != "till" {
				s.revoke("till")
			}
			next := s.joined(c.next)
			next.night(c.files)
			newest := next.night(c.files)
			if l := s.tells(good)[0]; !strings.HasSuffix(lossalarm.InSource(l).Next, "accept "+newest[:8]+" --only "+l.ID()) {
				t.Errorf("the advice is: %s", lossalarm.InSource(l).Next)
			}
			if c.next == "till" && c.files != "" {
				if old.night("good"); !slices.Contains(s.kept(), good) {
					t.Error("the policy lets go of the snapshot before the loss")
				}
			}
			s.decide(next.Merchant, newest, backuprun.LossDecision{Accept: true})
			s.tells()
		})
	}
}

func TestAnotherMachineIsNoPredecessor(t *testing.T) {
	s := newLossShop(t)
	s.joined("web-1").night("one")
	s.joined("web-2").night("two")
	for _, host := range []string{"db-1", "db-2"} {
		for i := range 20 {
			s.check(os.WriteFile(filepath.Join(s.dir, fmt.Sprint(i)), fmt.Append(nil, host, i), 0o600))
		}
		_, err := runBackup(s.Merchant, t.Context(), backuprun.Backup{Paths: []string{s.dir}, Host: host}, nil)
		s.check(err)
	}
	s.tells()
}

func TestALossOutlastsItsDeviceAndRestoringIsNoSecondOne(t *testing.T) {
	s := newLossShop(t)
	old := s.joined("till")
	good := old.night("good")
	old.night("encrypted")
	s.revoke("till")
	successor := s.joined("till")
	successor.night("encrypted")
	s.tells(good)
	successor.night("good")
	s.tells()
}

func TestALossEndsWhenAllItsFilesAreBack(t *testing.T) {
	for _, rights := range []ledger.Rights{ledger.Full, ledger.Append} {
		t.Run(fmt.Sprint(rights), func(t *testing.T) {
			s := newLossShop(t)
			s.Merchant = s.owner.Joined("till", devices.NewDevice{Rights: rights})
			good := s.night("good")
			s.night("junk")
			s.waits(good)
			again := s.night("good")
			s.tells()
			if kept := s.kept(); len(kept) != 2 || !slices.Contains(kept, good) {
				t.Errorf("the policy keeps %q, want the newest and %s", kept, good)
			}
			s.night("junk")
			s.tells(again)
		})
	}
}

// marks returns for each loss that marks a snapshot whether it has ended.
func (s lossShop) marks(id string) (ended []bool) {
	session := s.owner.Synced()
	defer session.Close()
	snap, err := session.Catalog.Resolve(s.T.Context(), id, catalog.Filter{})
	s.check(err)
	e := session.Catalog.Examiner()
	for _, f := range e.Marked(s.T.Context(), snap).Flaws("/", restorer.Options{}) {
		ended = append(ended, f.Loss.Ended)
	}
	if holdsBack := len(e.OpenFlaws(s.T.Context(), snap, "/", restorer.Options{})) > 0; holdsBack != slices.Contains(ended, false) {
		s.T.Errorf("ended are %v, and the snapshot is held back: %v", ended, holdsBack)
	}
	return ended
}

func TestJunkStaysMarkedHoweverItsLossEnds(t *testing.T) {
	for name, end := range map[string]func(s lossShop, good string){
		"accepted": func(s lossShop, good string) { s.decide(s.Merchant, good, backuprun.LossDecision{Accept: true}) },
		"back":     func(s lossShop, _ string) { s.night("good") },
		"back in a subfolder": func(s lossShop, _ string) {
			s.check(os.Mkdir(filepath.Join(s.dir, "restored"), 0o700))
			for i := range 20 {
				s.check(os.WriteFile(filepath.Join(s.dir, "restored", fmt.Sprint(i)), fmt.Append(nil, "good", i), 0o600))
			}
			s.Backup(s.dir)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newLossShop(t)
			good, junk := s.night("good"), s.night("junk")
			open := s.marks(junk)
			end(s, good)
			s.tells()
			got := slices.Concat(s.marks(good), open, s.marks(junk), s.marks(s.Backup(s.dir).ID()))
			if !slices.Equal(got, []bool{false, true}) {
				t.Errorf("the marks have ended: %v; want an open and then an ended one, both of the junk", got)
			}
		})
	}
}

func TestAnAnswerThatTheDataIsBackTeachesNothing(t *testing.T) {
	s := newLossShop(t)
	s.Merchant = s.owner.Joined("till", devices.NewDevice{Rights: ledger.Full})
	good, junk := s.night("good"), s.night("junk")
	s.decide(s.owner, good, backuprun.LossDecision{Accept: true, Restored: true})
	s.tells()
	s.night("more junk")
	s.tells(junk)
}

func TestDataIsBackInAnotherHome(t *testing.T) {
	s := newLossShop(t)
	old := s.joined("till")
	good, junk := old.night("good"), old.night("junk")
	heir, stranger := s.joined("new"), s.joined("other")
	heir.dir, stranger.dir = filepath.Join(t.TempDir(), filepath.Base(s.dir)), t.TempDir()
	s.check(os.Mkdir(heir.dir, 0o700))
	stranger.night("good") // it has not taken the place of any machine
	s.tells(good)
	last := handover.Backup{Original: junk, Paths: [][]byte{[]byte(s.dir)}, Time: time.Now().UnixMilli()}
	s.check(handover.Save(heir.Home.VaultDir("shop"), []handover.Backup{last}, time.Now()))
	stillJunk := heir.night("junk")
	s.tells(good)
	back := heir.night("good")
	s.tells()
	s.check(os.WriteFile(filepath.Join(heir.dir, "1"), []byte("an ordinary edit"), 0o600))
	edited := heir.Backup(heir.dir).ID()
	s.tells()
	if got := slices.Concat(s.marks(junk), s.marks(stillJunk), s.marks(back), s.marks(edited)); !slices.Equal(got, []bool{true, true}) {
		t.Errorf("the marks have ended: %v; want one for each snapshot of junk", got)
	}
	old.night("junk") // so it was only a rehearsal
	s.tells(good)
}

func TestAWipeBesideACacheIsALoss(t *testing.T) {
	s := newLossShop(t)
	cache := filepath.Join(s.dir, ".cache")
	fill := func() {
		s.check(os.MkdirAll(cache, 0o700))
		for i := range 40 {
			clienttest.WriteRandom(t, filepath.Join(cache, fmt.Sprint(i)), 1000)
		}
	}
	fill()
	s.night("good")
	s.check(os.RemoveAll(cache))
	s.night("good")
	s.tells()
	fill()
	good := s.night("good")
	s.night("")
	s.tells(good)
	s.check(os.RemoveAll(cache))
	s.night("good")
	s.tells()
}

func TestOneMissingFileKeepsALossOpen(t *testing.T) {
	s := newLossShop(t)
	const files = 3000 // far more than the sample
	keepFrom := func(first int) string {
		for i := range files {
			path := filepath.Join(s.dir, fmt.Sprint(i))
			if i < first {
				s.check(os.RemoveAll(path))
			} else if _, err := os.Stat(path); err != nil {
				s.check(os.WriteFile(path, fmt.Append(nil, "photo", i), 0o600))
			}
		}
		return s.Backup(s.dir).ID()
	}
	good := keepFrom(0)
	s.check(os.WriteFile(filepath.Join(s.dir, fmt.Sprint(files-1)), []byte("an ordinary edit"), 0o600))
	keepFrom(files / 3)
	s.waits(good)
	keepFrom(1)
	s.waits(good)
	keepFrom(0)
	s.tells()
	s.decide(s.Merchant, good, backuprun.LossDecision{Accept: true}) // which lets the kept snapshot go
	s.waits()
}

func TestNeitherARevocationNorAnotherPathEndsALoss(t *testing.T) {
	s := newLossShop(t)
	old := s.joined("till")
	good := old.night("good")
	old.night("encrypted")
	s.revoke("till")
	s.tells(good)
	successor := s.joined("till")
	successor.dir = t.TempDir()
	successor.night("encrypted")
	s.tells(good)
	s.decide(s.owner, good, backuprun.LossDecision{Accept: true})
	s.tells()
}

func TestASuccessorInheritsALossAfterALateRevocation(t *testing.T) {
	s := newLossShop(t)
	old := s.joined("till")
	good := old.night("good")
	old.night("encrypted")
	successor := s.joined("new")
	successor.night("encrypted")
	s.revoke("till")
	s.tells(good)
	for range 2 {
		successor.night("encrypted")
		s.tells(good)
	}
	successor.night("good")
	s.tells()
}
