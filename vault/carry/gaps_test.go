//go:build slow

package carry_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/restorer"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/replica/history"
)

// moving is two vaults, of which each step opens new sessions.
type moving struct {
	t        *testing.T
	net      *testnet.Network
	old, new *clienttest.Merchant
}

func newMoving(t *testing.T) moving {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	return moving{t, n, clienttest.CreateVault(t, n), clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run moves or copies, and reads the copies back.
func (m moving) run(move bool) *carry.Copy {
	m.t.Helper()
	ctx, from, to := m.t.Context(), m.old.Synced(), m.new.ReadyToCarry()
	defer from.Close()
	defer to.Close()
	plan, err := carry.PlanCopy(ctx, from, to, carry.Selection{Filter: catalog.Filter{Objects: true}})
	if move {
		plan, err = carry.PlanMove(ctx, from, to, nil)
	}
	must(m.t, err)
	_, err = plan.CheckPresent(ctx)
	must(m.t, errors.Join(err, plan.Run(ctx, backuprun.Backup{}, func(catalog.Snapshot, backuprun.Result) {})))
	var copies []history.Link
	for _, made := range plan.Copies() {
		copies = append(copies, made.Link)
	}
	_, err = carry.ReadBack(ctx, to, copies, 0)
	must(m.t, err)
	return plan
}

// shardsOver returns the old vault's shards above a size. Only those of file data are large.
func (m moving) shardsOver(size int) map[string][]byte {
	all := map[string][]byte{}
	for _, name := range m.net.Names() {
		must(m.t, filepath.WalkDir(filepath.Join(m.net.NodeDir(name), "volume", "shards"), func(at string, d fs.DirEntry, err error) error {
			if p, _ := os.ReadFile(at); len(p) > size {
				all[at] = p
			}
			return err
		}))
	}
	return all
}

func (m moving) put(texts ...string) {
	s := m.old.ReadyToCarry()
	defer s.Close()
	var b backuprun.Backup
	for i, text := range texts {
		open := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
		b.Objects = append(b.Objects, archiver.NamedStream{Name: string(rune('a' + i)), Open: open})
	}
	_, err := backuprun.Run(m.t.Context(), s, b)
	must(m.t, err)
}

// expectLatest checks what a restore from the new vault gets and is told.
func (m moving) expectLatest(lacks []string, files ...string) {
	m.t.Helper()
	s := m.new.Synced()
	defer s.Close()
	snap, err := s.Catalog.Resolve(m.t.Context(), "latest", catalog.Filter{})
	must(m.t, err)
	if count, _ := restorer.UnreadIn(snap.Info, "/", restorer.Options{}); int(count) != len(lacks) {
		m.t.Errorf("a restore warns of %d files, want %q", count, lacks)
	}
	if got, more := snap.Info.Missing(); more || len(got) != len(lacks) || len(got) > 0 && got[0] != snapshot.PathIn(lacks[0]) {
		m.t.Errorf("the copy lacks %q, want %q", got, lacks)
	}
	if s.Replica.History.Kept()[snap.Link.CID].Until == 0 {
		m.t.Error("the copy is not held")
	}
	for _, file := range files {
		var got bytes.Buffer
		want, err := os.ReadFile(file)
		must(m.t, errors.Join(err, m.new.Dump(s, snap.ID(), snapshot.PathIn(file), &got)))
		if !bytes.Equal(got.Bytes(), want) {
			m.t.Errorf("%s differs", file)
		}
	}
}

func (m moving) expectObject(text string, has bool) {
	m.t.Helper()
	s := m.new.Synced()
	defer s.Close()
	id := ident.SumRaw([]byte(text))
	v, err := s.Catalog.ReadObject(m.t.Context(), id, nil)
	if err == nil {
		defer v.Close()
		err = v.WriteObject(m.t.Context(), id, io.Discard)
	}
	if has && err != nil || !has && !errors.Is(err, catalog.ErrNoSnapshot) {
		m.t.Errorf("object of %d bytes, expected %v: %v", len(text), has, err)
	}
}

// damaged stores two backups and a put, which share one file and have one other. It returns the shards of the shared one.
func (m moving) damaged(lost, kept string) (content string, shards map[string][]byte) {
	clienttest.WriteRandom(m.t, lost, 1<<20)
	m.old.Backup(filepath.Dir(lost))
	shards = m.shardsOver(100 << 10)
	clienttest.WriteRandom(m.t, kept, 200<<10)
	m.old.Backup(filepath.Dir(lost))
	last := m.old.Backup(filepath.Dir(lost))
	p, err := os.ReadFile(lost)
	must(m.t, err)
	m.put(string(p), "an invoice")
	s := m.old.ReadyToCarry()
	defer s.Close()
	_, err = s.Hold(m.t.Context(), []vault.Hold{{Snapshot: last.Final.Link.CID, Until: time.Now().Add(time.Hour)}})
	must(m.t, err)
	return string(p), shards
}

func TestMoveCarriesWhatIsNotLost(t *testing.T) {
	m, dir := newMoving(t), t.TempDir()
	lost, kept := filepath.Join(dir, "a-lost"), filepath.Join(dir, "b-kept")
	content, shards := m.damaged(lost, kept)
	for at := range shards {
		must(t, os.Remove(at))
	}
	if plan := m.run(false); len(plan.Skipped) != 4 || len(plan.Lacks) != 0 {
		t.Fatalf("a plain copy skips %v", plan.Skipped)
	}
	for _, todo := range []int{4, 0} {
		plan := m.run(true)
		if len(plan.Todo) != todo || len(plan.Skipped) != 0 || len(plan.Lacks) != 2 {
			t.Fatalf("%d to do, %d lacks, %d skipped", len(plan.Todo), len(plan.Lacks), len(plan.Skipped))
		}
		if k := plan.Lacks; k[0].Path != snapshot.PathIn(lost) || k[0].Snapshots != 3 || k[1].Object != ident.SumRaw([]byte(content)) {
			t.Errorf("named %s in %d snapshots, and %s", k[0].Path, k[0].Snapshots, k[1].Object)
		}
		if got := plan.Fetched.Restored.Load(); got > 300<<10 {
			t.Errorf("fetched %d bytes: an unchanged file is read once", got)
		}
		m.expectLatest([]string{lost}, kept)
	}
	m.expectObject("an invoice", true)
	m.expectObject(content, false)
	if plan := m.run(false); len(plan.Skipped) != 4 || plan.Present != 0 {
		t.Errorf("a plain copy takes %d incomplete copies for whole ones", plan.Present)
	}

	for at, p := range shards {
		must(t, os.WriteFile(at, p, 0o600))
	}
	for _, todo := range []int{4, 0} {
		if plan := m.run(true); len(plan.Todo) != todo || len(plan.Skipped)+len(plan.Lacks) != 0 {
			t.Fatalf("with the content back: %d to do, %d lacks, %d skipped", len(plan.Todo), len(plan.Lacks), len(plan.Skipped))
		}
	}
	m.expectLatest(nil, lost, kept)
	m.expectObject(content, true)
}

func TestMoveLeavesOutALostFolder(t *testing.T) {
	m, dir := newMoving(t), t.TempDir()
	lost := filepath.Join(dir, "a")
	must(t, os.Mkdir(lost, 0o700))
	clienttest.WriteRandom(t, filepath.Join(lost, "orders"), 100)
	m.old.Backup(dir)
	shards := m.shardsOver(0)
	clienttest.WriteRandom(t, filepath.Join(dir, "b"), 100)
	last := m.old.Backup(lost, filepath.Join(dir, "b"))
	for at := range shards {
		must(t, os.Remove(at))
	}
	m.old.Home.Cache = t.TempDir()
	for range 2 {
		plan := m.run(true)
		if k := plan.Lacks; len(k) != 1 || k[0].Path != snapshot.PathIn(lost) || k[0].Snapshot.ID() != last.ID() || len(plan.Skipped) != 1 {
			t.Fatalf("%d skipped, and lacks %v", len(plan.Skipped), k)
		}
	}
	s := m.new.Synced()
	defer s.Close()
	if ids := clienttest.IDs(t, s); len(ids) != 1 {
		t.Fatalf("%d copies after two runs", len(ids))
	}
	must(t, m.new.Dump(s, "latest", snapshot.PathIn(filepath.Join(dir, "b")), io.Discard))
}

func TestMoveTakesNothingOutOfReachForLost(t *testing.T) {
	m, dir := newMoving(t), t.TempDir()
	_, shards := m.damaged(filepath.Join(dir, "a"), filepath.Join(dir, "b"))
	away := m.net.Names()[2:]
	for at := range shards {
		if !slices.ContainsFunc(away, func(name string) bool { return strings.HasPrefix(at, m.net.NodeDir(name)) }) {
			must(t, os.Remove(at))
		}
	}
	for _, name := range away {
		_, err := m.net.Break(t.Context(), testnet.Kill, name)
		must(t, err)
	}
	if plan := m.run(true); len(plan.Skipped) != 4 || len(plan.Lacks) != 0 {
		t.Errorf("%d skipped, %d lacks", len(plan.Skipped), len(plan.Lacks))
	}
}

func TestMoveCarriesAnOriginalWhoseRewriteIsOnlyRequested(t *testing.T) {
	m, dir := newMoving(t), t.TempDir()
	clienttest.WriteRandom(t, filepath.Join(dir, "orders"), 100)
	first, s := m.old.Backup(dir), m.old.ReadyToCarry()
	clienttest.CarryNamed(t, s, first.ID(), snapshot.Rewritten, "orders")
	m.old.RequestDeletion(s, first.ID())
	s.Close()
	if plan := m.run(true); len(plan.Todo) != 1 || plan.Todo[0].ID() != first.ID() {
		t.Errorf("the original is not the one of %d that are carried", len(plan.Todo))
	}
}
