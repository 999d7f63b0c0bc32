//go:build slow

package nights

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/pieces/piecestest"
	"holdfast/snapshot/retention"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry/compact"
	"holdfast/vault/catalog"
	vaultcheck "holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/object"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

// day is how far the clock moves for a night. A year then stays within the nodes' certificates.
const day = time.Hour

// shop is a vault with a folder that has an SQLite file and a dump. It remembers what each snapshot must give back.
type shop struct {
	*clienttest.Merchant
	t       *testing.T
	clock   *clienttest.Clock
	dir     string
	tills   map[string]*piecestest.Till // by file name
	setting backuprun.SmallChunks
	share   float64            // of the records, which a usual day changes
	count   *object.Counters   // of all that is read
	model   map[string]version // by the ID of the original snapshot
}

// version has the hash of each file.
type version map[string][32]byte

// newShop makes a vault whose snapshots may expire after three days.
func newShop(t *testing.T, size int, seed uint64, setting backuprun.SmallChunks) *shop {
	n, clock := clienttest.NewNetworkWithClock(t, 4)
	return shopOn(t, n, clock, setting, map[string]*piecestest.Till{"till.db": piecestest.SQLite(size, seed), "shop.sql": piecestest.Dump(size/2, seed)})
}

func shopOn(t *testing.T, n *testnet.Network, clock *clienttest.Clock, setting backuprun.SmallChunks, tills map[string]*piecestest.Till) *shop {
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) {
		c.Options.Now, c.Trash, c.Expiry = clock.Now, time.Second, ledger.Expiry{After: int64(3 * day / time.Second), Newer: 1}
	})
	m.Now = clock.Now
	return &shop{Merchant: m, t: t, clock: clock, dir: t.TempDir(), tills: tills, setting: setting, share: 0.04, count: &object.Counters{}, model: map[string]version{}}
}

func (s *shop) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

// trade lets a day pass that changes a share of the records.
func (s *shop) trade(share float64) {
	s.clock.Jump(day)
	for name, till := range s.tills {
		till.Trade(share)
		s.must(os.WriteFile(filepath.Join(s.dir, name), till.Bytes(), 0o600))
	}
}

// backUp makes a machine's backup, and returns what it has sent.
func (s *shop) backUp(ctx context.Context, m *clienttest.Merchant, b backuprun.Backup) (id string, sent int64, err error) {
	session := m.ReadyToCarry()
	defer session.Close()
	b.Paths, b.SmallChunks, b.Host = []string{s.dir}, s.setting, "till"
	r, err := backuprun.Run(ctx, session, b)
	if err != nil {
		return "", 0, err
	}
	s.model[r.ID()] = version{}
	for name, till := range s.tills {
		s.model[r.ID()][name] = sha256.Sum256(till.Bytes())
	}
	return r.ID(), session.Replica.Host.Written(), nil
}

// night trades as usual, and backs up.
func (s *shop) night() (id string, sent int64) {
	s.t.Helper()
	s.trade(s.share)
	id, sent, err := s.backUp(s.t.Context(), s.Merchant, backuprun.Backup{})
	s.must(err)
	return id, sent
}

func (s *shop) loseCache() { s.must(os.RemoveAll(s.Home.Cache)) }

// kept lists the complete snapshots.
func (s *shop) kept(session *vault.Session) []catalog.Snapshot {
	all, err := session.Catalog.Snapshots(s.t.Context(), catalog.Filter{})
	s.must(err)
	return slices.DeleteFunc(all, func(snap catalog.Snapshot) bool {
		isUnfinished := snap.Info.Carried != nil && snap.Info.Carried.Unfinished
		return snap.Info.Partial || isUnfinished
	})
}

// wantExact reads a snapshot's files.
func (s *shop) wantExact(session *vault.Session, snap catalog.Snapshot) {
	s.t.Helper()
	v, err := session.Catalog.Read(s.t.Context(), snap, s.count)
	s.must(err)
	defer v.Close()
	for name := range s.tills {
		var got bytes.Buffer
		s.must(snapshot.Dump(s.t.Context(), v, snap.Info.Root, snapshot.PathIn(filepath.Join(s.dir, name)), &got))
		if sha256.Sum256(got.Bytes()) != s.model[snap.Original()][name] {
			s.t.Fatalf("snapshot %.8s has another %s", snap.ID(), name)
		}
	}
}

// wantAllExact reads all snapshots once the trash is empty. A check then wants each chunk in a segment that is held.
func (s *shop) wantAllExact() (originals []string) {
	s.t.Helper()
	s.clock.Jump(3 * day)
	session := s.Synced()
	defer session.Close()
	for _, snap := range s.kept(session) {
		s.wantExact(session, snap)
		originals = append(originals, snap.Original())
	}
	if h, err := vaultcheck.Run(s.t.Context(), session, vaultcheck.Options{Trees: true}); err != nil || !h.Safe() {
		s.t.Fatalf("check: %+v, %v", h, err)
	}
	return originals
}

// thin deletes the snapshots that are not spared, but for the newest.
func (s *shop) thin(spared func(original string) bool) {
	s.t.Helper()
	s.clock.Jump(4 * day) // beyond the retention
	session := s.ReadyToCarry()
	defer session.Close()
	var refs []string
	all := s.kept(session)
	for _, snap := range all[:max(0, len(all)-1)] {
		if !spared(snap.Original()) {
			refs = append(refs, snap.ID())
		}
	}
	if len(refs) > 0 {
		s.Forget(session, s.Owner(), refs...)
	}
}

// compact returns the bytes that it has fetched. The originals go after one more night, since the newest cannot before.
func (s *shop) compact(maxUnused float64) (fetched int64) {
	s.t.Helper()
	session := s.ReadyToCarry()
	plan, err := compact.New(s.t.Context(), session, maxUnused)
	s.must(err)
	var count object.Counters
	old, err := plan.Run(s.t.Context(), session, backuprun.Backup{Count: &count})
	s.must(err, session.Close())
	s.night()
	s.clock.Jump(4 * day) // beyond the retention
	if len(old) > 0 {
		session = s.ReadyToCarry()
		defer session.Close()
		s.Forget(session, s.Owner(), old...)
	}
	return count.Fetched.Load()
}

// expire applies a keep rule as a job does: without the owner's key, so members judge ages and holds.
func (s *shop) expire() {
	s.t.Helper()
	session := s.ReadyToCarry()
	defer session.Close()
	choice, err := session.Forget.Choose(s.t.Context(), forget.Forget{Policy: retention.Policy{Last: 2}})
	s.must(err)
	if leave := choice.Unasked(); len(leave) > 0 {
		_, err = session.Requests.Request(s.t.Context(), leave, "", ident.PrivateKey{})
	}
	s.must(err)
	s.CarryOut(session)
}

// stored returns what the nodes hold outside their trash.
func (s *shop) stored() (total int64) {
	s.t.Helper()
	session := s.Synced()
	defer session.Close()
	h, err := vaultcheck.Run(s.t.Context(), session, vaultcheck.Options{ReadData: 1})
	s.must(err)
	return h.Read
}

// wantNoPlainText searches a folder for the records of the tills.
func (s *shop) wantNoPlainText(dir string) {
	s.t.Helper()
	record := s.tills["till.db"].Bytes()[8192:][:64]
	s.must(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		p, err := os.ReadFile(path)
		if bytes.Contains(p, record) || strings.HasPrefix(e.Name(), "segment-") {
			s.t.Errorf("%s is left", path)
		}
		return err
	}))
}
