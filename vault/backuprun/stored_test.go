//go:build slow

package backuprun

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/placement"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/replicatest"
)

// enterVoid stores data without an entry, and has the index believe that there is one. It
// returns the segments.
func enterVoid(t *testing.T, s *vault.Session, data []byte) []index.Segment {
	t.Helper()
	c, _, err := sessionOf(s).newCommit(t.Context(), Backup{Name: "db", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	snap, _, err := c.reader.archive(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	introduced, err := c.writer.Flush(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	p, err := c.entries.prepare(t.Context(), c.entries.open, c.writer, snap, introduced+1)
	if err != nil {
		t.Fatal(err)
	}
	void := ident.SumDagCBOR([]byte("an entry that never was"))
	segs, err := s.Replica.History.SegmentsOf(history.Link{CID: void, Entry: ledger.Entry{Lane: s.Replica.Device()}}, p.body, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Replica.Index.AddOwn(void, s.Replica.Device(), segs, p.done.Index); err != nil {
		t.Fatal(err)
	}
	return segs
}

// TestIndexWithoutEntry: the index has a commit that the ledger does not have. What the next
// backup acknowledges is stored, and restores on another machine.
func TestIndexWithoutEntry(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	data := bytesOf(7, 1<<20)
	enterVoid(t, s, data)
	r, err := Run(t.Context(), s, Backup{Name: "db", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	if r.Snapshot.Stats.Added < int64(len(data)) {
		t.Errorf("%d of %d bytes were stored", r.Snapshot.Stats.Added, len(data))
	}
	s.Close()
	if err := os.RemoveAll(m.home.Cache); err != nil {
		t.Fatal(err)
	}
	s = m.begin(t)
	wantFile(t, s, r.ID(), "/db", data)
}

// wantFile checks what a file of a snapshot holds.
func wantFile(t *testing.T, s *vault.Session, id, path string, data []byte) {
	t.Helper()
	snap, err := s.Catalog.Resolve(t.Context(), id, catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	var back bytes.Buffer
	if err := snapshot.Dump(t.Context(), v, snap.Info.Root, path, &back); err != nil || !bytes.Equal(back.Bytes(), data) {
		t.Errorf("%d bytes came back: %v", back.Len(), err)
	}
}

// TestCheckLooksInTheLedger: a snapshot was acknowledged that counts on chunks which only the
// local index has seen. A check finds it out.
func TestCheckLooksInTheLedger(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	data := bytesOf(8, 300_000)
	void := enterVoid(t, s, data)
	c, work, err := sessionOf(s).newCommit(t.Context(), Backup{Name: "db", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	c.dedup.stored.add(false, void...) // as if they were certified
	snap, _, err := c.read(t.Context(), work)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.finish(work, snap); err != nil {
		t.Fatal(err)
	}
	h, err := check.Run(t.Context(), s, check.Options{Trees: true})
	if err != nil || h.Safe() || h.Missing+int64(len(h.Broken)) == 0 {
		t.Errorf("safe %v, %d chunks missing, broken %v: %v", h.Safe(), h.Missing, h.Broken, err)
	}
}

// TestDamagedIndexRestores: records of the index are damaged, and the same command restores
// all the same.
func TestDamagedIndexRestores(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	data := bytesOf(9, 300_000)
	r, err := Run(t.Context(), s, Backup{Name: "db", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
	path := filepath.Join(m.home.Cache, s.Replica.Vault().Hex(), "index.db")
	p, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	parts := bytes.Split(p, r.Snapshot.Root[:])
	for _, value := range parts[1:] { // it stands behind its key
		value[1] ^= 1
	}
	if len(parts) == 1 {
		t.Fatal("the index does not know the root")
	}
	if err := os.WriteFile(path, bytes.Join(parts, r.Snapshot.Root[:]), 0o600); err != nil {
		t.Fatal(err)
	}
	s = m.begin(t)
	wantFile(t, s, r.ID(), "/db", data)
}

// TestDamageWhileInUse: the index turns out to be damaged when a session is under way. The same
// command restores, or backs up, all the same.
func TestDamageWhileInUse(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	data := bytesOf(9, 300_000)
	r, err := Run(t.Context(), s, Backup{Name: "db", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	damaged := func() *vault.Session {
		s.Close()
		s = m.begin(t)
		f, err := os.OpenFile(filepath.Join(m.home.Cache, s.Replica.Vault().Hex(), "index.db"), os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			t.Fatal(err)
		}
		at := 2 * int64(os.Getpagesize()) // behind what says that it is a database
		if _, err := f.WriteAt(bytesOf(10, int(info.Size()-at)), at); err != nil {
			t.Fatal(err)
		}
		return s
	}
	wantFile(t, damaged(), r.ID(), "/db", data)
	for _, err := range s.Replica.Index.Moves() {
		t.Fatalf("where shards were moved to is not known: %v", err)
	}
	r, err = Run(t.Context(), damaged(), Backup{Name: "db", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil || r.Snapshot.Stats.Added > 1000 {
		t.Fatalf("%d bytes were stored again, %v", r.Snapshot.Stats.Added, err)
	}
	wantFile(t, s, r.ID(), "/db", data)
}

func noPlaces() *holders.Placer { return &holders.Placer{Candidates: []placement.Candidate{}} }

// commitOn returns a commit at 4/8, without a network, of a device whose lane has introduced the segments.
func commitOn(t *testing.T, stored ...index.Segment) *commit {
	t.Helper()
	rep := replicatest.New(t, ledgertest.NewVault("stored", 1))
	for _, seg := range stored {
		link := history.Link{CID: seg.Entry, Entry: ledger.Entry{Charter: rep.Vault()}}
		rep.History.Lanes[rep.Device()] = append(rep.History.Lanes[rep.Device()], link)
	}
	replicatest.Alter(rep, func(ch *ledger.Charter) { ch.Code = ledger.Code{K: 4, N: 8} })
	s := sessionOf(vault.Over(rep))
	c := &commit{session: s, dedup: &dedup{dedupSession: s}}
	c.refs = &references{referencesSession: s, dedup: c.dedup}
	c.dedup.before.Segments, c.dedup.before.Entries = stored, rep.History.Lanes[rep.Device()]
	return c
}

// What the members find lost is sent again once fewer than k shards are left; what repair
// can bring back is not.
func TestLostIsSentAgain(t *testing.T) {
	t.Parallel()
	node := func(i int) ident.PublicKey { return ident.PublicKey{byte(i + 1)} }
	few, enough := index.Segment{CID: ident.SumDagCBOR([]byte("few"))}, index.Segment{CID: ident.SumDagCBOR([]byte("enough"))}
	for i := range 8 {
		few.Nodes = append(few.Nodes, node(i))
		enough.Nodes = append(enough.Nodes, node(i+1))
	}
	entry := ident.SumDagCBOR([]byte("entry"))
	unlisted := index.Segment{CID: ident.SumDagCBOR([]byte("unlisted")), Entry: entry, Nodes: enough.Nodes}
	c := commitOn(t, few, enough, unlisted, index.Segment{CID: ident.SumDagCBOR([]byte("list")), Entry: entry, Nodes: few.Nodes, Meta: true})
	for i := range 5 {
		c.session.Holders.Weights.Nodes = append(c.session.Holders.Weights.Nodes, holders.NodeWeight{Node: node(i), Lost: true})
	}
	if c.dedup.findStored(noPlaces(), nil, nil); c.dedup.stored.use(few.CID) || c.dedup.stored.use(unlisted.CID) || !c.dedup.stored.use(enough.CID) {
		t.Errorf("believed to be stored: %v", c.dedup.stored.ids)
	}
}

// A release can take a metadata segment before the data that it lists. Members refuse a snapshot
// that refers to it, so that data is sent again.
func TestDataWithoutItsListIsSentAgain(t *testing.T) {
	name := func(text string) ident.CID { return ident.SumDagCBOR([]byte(text)) }
	c := commitOn(t, index.Segment{CID: name("unlisted"), Entry: name("first")}, index.Segment{CID: name("listed"), Entry: name("second")})
	c.dedup.before.Metas = map[ident.CID]ident.CID{name("first"): name("released"), name("second"): name("stays")}
	c.session.Replica.Index.SetReleased(map[ident.CID]bool{name("released"): true})
	if c.dedup.findStored(noPlaces(), nil, nil); c.dedup.stored.use(name("unlisted")) || !c.dedup.stored.use(name("listed")) {
		t.Errorf("believed to be stored: %v", c.dedup.stored.ids)
	}
}

// TestKeptAfterFailedCheckpoint: a checkpoint cannot be certified while the run is being
// cancelled, and the members are back a moment later. What is said to be kept restores.
func TestKeptAfterFailedCheckpoint(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	dir := t.TempDir()
	for i, name := range []string{"a", "b", "c", "d"} {
		if err := os.WriteFile(filepath.Join(dir, name), bytesOf(uint64(i), 1<<20), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	files := 0
	b := Backup{Paths: []string{dir}, Program: "test", KeepBytes: 1, CheckpointBytes: 1 << 40}
	b.Archive.Progress = func(e snapshot.Event) {
		if e.Type == snapshot.File && e.Action == snapshot.Done {
			if files++; files == 3 {
				cancel()
			}
		}
	}
	c, work, err := sessionOf(s).newCommit(ctx, b)
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	if _, _, err = c.reader.archive(ctx); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	over := make(chan struct{})
	close(over)
	next, err := c.checkpoints.nextRound(work, over)
	if err != nil {
		t.Fatal(err)
	}
	p, err := c.checkpoints.cutOff(work, next)
	if err != nil {
		t.Fatal(err)
	}
	away := func(do func(name string) error) {
		t.Helper()
		for _, name := range []string{"node-3", "node-4"} {
			if err := do(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	away(func(name string) error { _, err := m.net.Break(t.Context(), testnet.Kill, name); return err })
	if _, err = c.checkpoints.appendPatiently(work, p.prepared, over); !errors.Is(err, poll.ErrNoQuorum) {
		t.Fatalf("with two of four members: %v", err)
	}
	away(func(name string) error { _, err := m.net.Heal(t.Context(), name); return err })

	var stopped *Interrupted
	if err := c.checkpoints.interrupt(ctx, work, err); !errors.As(err, &stopped) || !stopped.Kept {
		t.Fatalf("%+v: %v", stopped, err)
	}
	c.close()
	s.Close()
	if err := os.RemoveAll(m.home.Cache); err != nil {
		t.Fatal(err)
	}
	s = m.begin(t)
	snap, err := s.Catalog.Resolve(t.Context(), stopped.Last.Hex(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	r := restorer.Restorer{Source: v, Options: restorer.Options{Target: t.TempDir()}}
	sum, err := r.Restore(t.Context(), snap.Info.Root, "/")
	if err != nil || sum.Failed > 0 || sum.Files < 3 {
		t.Errorf("what was kept does not restore: %+v, %v", sum, err)
	}
}

// TestNothingRestsOnAFailedCheckpoint: a checkpoint that did not come as far as its entry
// keeps every later one from being made.
func TestNothingRestsOnAFailedCheckpoint(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	c, work := m.storeSome(t, s, "some data")
	defer c.close()
	next, err := c.session.newRound(c.entries.open.found)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.checkpoints.cutOff(work, next); err != nil {
		t.Fatal(err)
	}
	c.checkpoints.cut.prepared = prepared{}
	over := make(chan struct{})
	close(over)
	if err := c.checkpoints.checkpoint(work, over); !errors.Is(err, errNotFinal) {
		t.Errorf("another checkpoint: %v", err)
	}
	if _, err := c.finish(work, c.subject.common); !errors.Is(err, errNotFinal) {
		t.Errorf("the snapshot: %v", err)
	}
}
