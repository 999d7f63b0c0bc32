package member_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

func versionTwo(ch *ledger.Charter) { ch.V = ledger.CharterV2 }

// archive is one member of a vault with a long history.
type archive struct {
	*court
	steps []ledgertest.Step
	links []ledger.Link
}

func newArchive(t testing.TB, change ...func(*ledger.Charter)) *archive {
	a := &archive{court: newCourt(t, append(change, atOnce)...)}
	a.stores = a.stores[:1]
	return a
}

// commit takes a step through the vote and the certificate.
func (a *archive) commit(step ledgertest.Step) {
	must(a.propose(0, step))
	link := a.vault.Link(step)
	must(a.stores[0].Certify(a.id(), link.Cert))
	a.lane.Advance(step)
	a.steps, a.links = append(a.steps, step), append(a.links, link)
}

func (a *archive) backUp(times int) {
	for range times {
		a.commit(a.snapshot(a.lane, fmt.Sprint(len(a.steps)), 1))
	}
}

func (a *archive) delete(step ledgertest.Step) {
	release := a.vault.Release(a.ask(ledger.RequestRelease, step), step.Segments()...)
	cert, _, err := ledger.NewReleaseCertificate(release, a.vault.Consents(release, 3), a.vault.Charter)
	a.tell(must(cert, err))
}

func (a *archive) files(folder string) []string {
	return must(filepath.Glob(filepath.Join(a.dirs[0], a.id().Hex(), folder, "*")))
}

// settle has all packed that is due, and checks how many packs there are then.
func (a *archive) settle(packs int) {
	a.t.Helper()
	member.WaitBehind(a.stores[0])
	mustNot(a.t, a.stores[0].Settle())
	if got := a.files("pack"); len(got) != packs {
		a.t.Fatalf("packs %q, want %d", got, packs)
	}
}

// unreadable returns the entries that a store does not serve as they came, with their bodies.
func (a *archive) unreadable(s *member.Store) (lost []int) {
	a.t.Helper()
	listed := must(s.Links(a.id(), a.lane.Key.Public(), 1, member.MaxLinks))
	for i, want := range a.links {
		got, err := s.Link(a.id(), want.Entry.CID())
		if err != nil {
			lost = append(lost, i)
		} else if !bytes.Equal(must(got.Encode()), must(want.Encode())) {
			a.t.Fatalf("entry %d has changed", i)
		}
		if want.Body = nil; i < len(listed) && !bytes.Equal(listed[i], must(want.Encode())) {
			a.t.Fatalf("entry %d is listed wrongly", i)
		}
	}
	return lost
}

func (a *archive) wantAll(s *member.Store) {
	a.t.Helper()
	if lost := a.unreadable(s); len(lost) > 0 {
		a.t.Fatalf("entries %v are lost", lost)
	}
}

// rebuild loses the database.
func (a *archive) rebuild() member.Rebuilt {
	mustNot(a.t, a.stores[0].Close())
	mustNot(a.t, os.Remove(filepath.Join(a.dirs[0], database)))
	found := must(member.Rebuild(a.config(0)))
	a.stores[0] = open(a.t, a.config(0))
	return found
}

// succeed has the member adopt a successor that starts after the lane's head.
func (a *archive) succeed(change func(*ledger.Charter), lane *ledgertest.Lane) {
	mustNot(a.t, a.stores[0].Adopt(a.id(), ident.PublicKey{}, a.vault.Succeed(a.owner, a.vault.Next(change), false, lane)))
}

func blocksIn(dir string) (size int64) {
	filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if info := must(d.Info()); !d.IsDir() {
			size += (info.Size() + 4095) / 4096 * 4096
		}
		return err
	})
	return size
}

func certificatesOf(released []ledger.Released) map[string]bool {
	certs := map[string]bool{}
	for _, r := range released {
		certs[string(r.Cert)] = true
	}
	return certs
}

// Nothing is packed before the upgrade. After it, all is served as before, also by a rebuilt database.
func TestHistoryIsPackedAfterTheUpgrade(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	a := newArchive(t)
	a.backUp(30)
	for _, step := range a.steps[:20] {
		a.delete(step)
	}
	a.ask(ledger.RequestRelease, a.steps[20])
	a.settle(0)
	s, root := a.stores[0], filepath.Join(a.dirs[0], a.id().Hex())
	released := must(s.Released(a.id(), 1, 100))
	s.MeasureOnce()
	counted, _ := s.Fullest()
	before := blocksIn(root)

	a.succeed(versionTwo, a.lane)
	a.settle(1)
	// The owner's two entries, the lane's head and the open request stay loose.
	if e, q, r := a.files("entry"), a.files("request"), a.files("release"); len(e) != 3 || len(q) != 1 || len(r) != 0 {
		t.Errorf("loose: %d entries, %d requests, %d releases", len(e), len(q), len(r))
	}
	saved := before - blocksIn(root)
	if now, _ := s.Fullest(); saved < before/2 || counted-now < saved*9/10 || counted-now > saved*11/10 {
		t.Errorf("%d of %d bytes are saved, and the count fell from %d to %d", saved, before, counted, now)
	}
	a.wantAll(s)
	if got := must(s.Released(a.id(), 1, 100)); len(got) != 20 || !reflect.DeepEqual(got, released) {
		t.Errorf("%d releases, or other ones", len(got))
	}

	if found := a.rebuild(); found.Entries != 32 || found.Requests != 21 || found.Releases != 20 || len(found.Skipped) > 0 {
		t.Errorf("%+v", found)
	}
	a.wantAll(a.stores[0])
}

func TestPackedReleasesAreRebuilt(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	a := newArchive(t, versionTwo)
	a.backUp(24)
	for _, step := range a.steps[:22] {
		a.delete(step)
	}
	a.settle(1)
	must(a.stores[0].Certify(a.id(), a.links[0].Cert)) // an ack needs the entry's file
	released := must(a.stores[0].Released(a.id(), 1, 100))
	if found := a.rebuild(); found.Entries != 25 || found.Requests != 22 || found.Releases != 22 || len(found.Skipped) > 0 {
		t.Errorf("%+v", found)
	}
	if got := must(a.stores[0].Released(a.id(), 1, 100)); !reflect.DeepEqual(certificatesOf(got), certificatesOf(released)) {
		t.Errorf("%d releases, or other ones", len(got))
	}
}

func TestDamagedPack(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	a := newArchive(t, versionTwo)
	a.backUp(66)
	a.settle(1)
	s, path := a.stores[0], a.files("pack")[0]
	sound := must(os.ReadFile(path))
	head := int(binary.LittleEndian.Uint32(sound[8:]))
	for _, at := range []int{head / 2, len(sound) - head/2} {
		p := bytes.Clone(sound)
		p[at]++
		mustNot(t, os.WriteFile(path, p, 0o600))
		if a.wantAll(s); !bytes.Equal(must(os.ReadFile(path)), sound) {
			t.Errorf("the head with byte %d is not repaired", at)
		}
	}

	damage(t, path)
	lost := a.unreadable(s)
	if len(lost) != 1 || len(must(s.Links(a.id(), a.lane.Key.Public(), 1, 100))) != 66 {
		t.Fatalf("one bit costs entries %v, or their place in the list", lost)
	}
	_, err := s.Link(a.id(), a.steps[lost[0]].Entry.CID())
	wantErr(t, err, member.ErrCorrupt)
	mustNot(t, s.Adopt(a.id(), ident.PublicKey{}, a.links[lost[0]]))
	a.wantAll(s)

	// The repaired file is packed again, and that copy counts.
	a.backUp(64)
	a.settle(2)
	if _, err := os.Stat(a.entryFile(0, a.steps[lost[0]].Entry.CID())); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the repaired file is still loose: %v", err)
	}
	if found := a.rebuild(); len(found.Skipped) > 0 {
		t.Errorf("%+v", found)
	}
	a.wantAll(a.stores[0])
}

// Entries above the start of a successor leave their pack, or a rebuild would come upon them.
func TestVoidEntriesLeaveTheirPack(t *testing.T) {
	t.Parallel()
	a := newArchive(t, versionTwo)
	a.backUp(10)
	start := *a.lane
	a.backUp(56)
	a.settle(1)
	void := a.steps[10].Entry.CID()
	a.succeed(nil, &start)
	a.links = a.links[:10]
	if found := a.rebuild(); found.Entries != 12 || len(found.Skipped) > 0 {
		t.Errorf("%+v", found)
	}
	a.wantAll(a.stores[0])
	_, err := a.stores[0].Link(a.id(), void)
	wantErr(t, err, member.ErrUnknownEntry)
}

// A copy of the database from before a pack finds the files that have gone into it, and writes no other pack over it.
func TestOlderDatabaseFindsLaterPacks(t *testing.T) {
	t.Parallel()
	a := newArchive(t, versionTwo)
	a.backUp(60)
	a.settle(0)
	older, dir := must(os.ReadFile(filepath.Join(a.dirs[0], database))), t.TempDir()
	a.backUp(6)
	a.settle(1)
	mustNot(t, os.CopyFS(dir, os.DirFS(a.dirs[0])))
	mustNot(t, os.WriteFile(filepath.Join(dir, database), older, 0o600))
	a.links = a.links[:60]
	a.wantAll(open(t, config(dir, a.vault, 0)))
}

// Readers find every entry while the files move, which the certificates alone set off.
func TestReadingWhilePacking(t *testing.T) {
	t.Parallel()
	a := newArchive(t, versionTwo)
	a.backUp(64)
	a.settle(0)
	s, id, steps := a.stores[0], a.id(), a.steps
	failed := make(chan error, 1)
	go func() {
		var err error
		for moving := true; moving && err == nil && t.Context().Err() == nil; {
			_, absent := os.Stat(a.entryFile(0, steps[0].Entry.CID()))
			moving = absent == nil
			for _, step := range steps {
				_, lost := s.Body(id, step.Entry.Body)
				err = errors.Join(err, lost)
			}
		}
		failed <- err
	}()
	for range 32 {
		step := a.snapshot(a.lane, fmt.Sprint(a.lane.Height), 1)
		mustNot(t, s.Adopt(id, ident.PublicKey{}, a.vault.Link(step)))
		a.lane.Advance(step)
	}
	member.WaitBehind(s)
	if len(a.files("pack")) != 1 {
		t.Fatal("nothing was packed")
	}
	mustNot(t, <-failed)
}
