//go:build slow

package backuprun

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"holdfast/chunker"
	"holdfast/erasure"
	"holdfast/internal/armour"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/devices"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// joinAs makes a second machine a device of the vault, without a file between them.
func (m interrupted) joinAs(t *testing.T, e seal.Entropy, name string, r ledger.Rights) interrupted {
	t.Helper()
	other := m
	other.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	text, _, err := devices.RequestToJoin(other.home, "shop", name, m.opts)
	if err != nil {
		t.Fatal(err)
	}
	var signed ident.Signed
	if err := armour.Decode(local.LabelRequest, text, &signed); err != nil {
		t.Fatal(err)
	}
	request, err := ledger.VerifyJoinRequest(signed)
	if err != nil {
		t.Fatal(err)
	}
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	if err != nil {
		t.Fatal(err)
	}
	invite, _, err := s.Registry.AddDevice(t.Context(), e, devices.NewDevice{Request: request, Rights: r})
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := devices.Join(t.Context(), other.home, devices.JoinOptions{Invite: invite, Options: m.opts}); err != nil {
		t.Fatal(err)
	}
	return other
}

// forger is a stolen device's part of a commit: its metadata segment lists, under the
// names of chunks that others will store, places that hold something else.
type forger struct {
	t     *testing.T
	s     *vault.Session
	c     *commit
	claim func(seal.Index) seal.Index // makes the forged index of the true one
}

func (f *forger) Stats() object.Stats { return f.c.writer.Stats() }

// Finish has the true writer place its segments, and puts a forged metadata segment in
// the place of the true one.
func (f *forger) Finish(ctx context.Context, sealed []byte) (object.Commit, error) {
	done, err := f.c.writer.Finish(ctx, sealed)
	if err != nil {
		return done, err
	}
	done.Index = f.claim(done.Index)
	meta := f.meta(done.Index, sealed)
	id, descriptor, rows := f.rows(meta)
	last := &done.Segments[len(done.Segments)-1]
	last.CID, last.Descriptor = id, descriptor
	for i, node := range last.Nodes {
		if err := f.s.Replica.Holder(node).Put(ctx, f.c.entries.open.nonce, i, descriptor, rows[i]); err != nil {
			return done, err
		}
	}
	for node := range done.Receipts {
		if done.Receipts[node], err = f.s.Replica.Holder(node).Receipt(ctx, f.c.entries.open.nonce, held(done.Segments, node)); err != nil {
			return done, err
		}
	}
	return done, nil
}

// forge gives the rows of the data segments the names that others will use.
func forge(t *testing.T, x seal.Index, want []seal.Row) seal.Index {
	t.Helper()
	x.Segments = x.Segments[:len(x.Segments)-1] // without the tree part
	x.Chunks = slices.DeleteFunc(slices.Clone(x.Chunks), func(c seal.IndexChunk) bool { return int(c.Segment) >= len(x.Segments) })
	if len(x.Chunks) < len(want) {
		t.Fatalf("%d chunks to claim %d with", len(x.Chunks), len(want))
	}
	for i, w := range want {
		x.Chunks[i].ID, x.Chunks[i].Kind = w.ID, w.Kind
	}
	return x
}

// meta makes A || B || C || trailer, with an empty A.
func (f *forger) meta(x seal.Index, sealed []byte) []byte {
	f.t.Helper()
	recipient, err := seal.ParseRecipient(f.s.Replica.Charter().Recipient)
	if err != nil {
		f.t.Fatal(err)
	}
	var a bytes.Buffer
	w, err := seal.NewSectionWriter(&a, 1<<20, recipient)
	if err == nil {
		_, err = w.Close(false)
	}
	if err != nil {
		f.t.Fatal(err)
	}
	plain, err := x.Encode()
	if err != nil {
		f.t.Fatal(err)
	}
	b, err := seal.SealBytes(plain, recipient, f.s.Replica.Profile.Index.Recipient())
	if err != nil {
		f.t.Fatal(err)
	}
	p := slices.Concat(a.Bytes(), b, sealed)
	return seal.AppendTrailer(p, int64(a.Len()), int64(len(b)), int64(len(sealed)))
}

// rows codes a segment.
func (f *forger) rows(sealed []byte) (ident.CID, []byte, [][]byte) {
	f.t.Helper()
	code := f.s.Replica.Charter().Coded()
	coder, err := erasure.NewCoder(code)
	if err != nil {
		f.t.Fatal(err)
	}
	parity := make([][]byte, code.N-code.K)
	for i := range parity {
		parity[i] = make([]byte, code.RowSize(int64(len(sealed))))
	}
	rows, err := coder.Encode(slices.Grow(sealed, code.K), parity)
	if err != nil {
		f.t.Fatal(err)
	}
	d, err := coder.Describe(rows, int64(len(sealed)))
	if err != nil {
		f.t.Fatal(err)
	}
	descriptor := d.Encode()
	return ident.SumDagCBOR(descriptor), descriptor, rows
}

// held lists a node's shards of a commit, sorted.
func held(segments []object.CommitSegment, node ident.PublicKey) []shardrpc.Ref {
	var refs []shardrpc.Ref
	for _, s := range segments {
		for i, n := range s.Nodes {
			if n == node {
				refs = append(refs, shardrpc.Ref{Segment: s.CID, Index: i})
			}
		}
	}
	return refs
}

// namesOf returns the names under which a device would store a stream: what a thief
// of another device can find out, because it knows the dedup keys.
func namesOf(t *testing.T, s *vault.Session, name string, data []byte) []seal.Row {
	t.Helper()
	c, _, err := sessionOf(s).newCommit(t.Context(), Backup{Name: name, Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	if _, _, err := c.reader.archive(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := c.writer.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	done, err := c.writer.Finish(t.Context(), []byte("no snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	var rows []seal.Row
	for _, x := range done.Index.Chunks {
		rows = append(rows, x.Row)
	}
	return rows
}

// commitForged makes an entry of a forged commit.
func commitForged(t *testing.T, s *vault.Session, want []seal.Row) history.Link {
	t.Helper()
	return commitClaims(t, s, wholeChunks(t, s, 99, len(want)+1), func(x seal.Index) seal.Index { return forge(t, x, want) })
}

// commitClaims commits garbage with a forged index.
func commitClaims(t *testing.T, s *vault.Session, garbage []byte, claim func(seal.Index) seal.Index) history.Link {
	t.Helper()
	c, work, err := sessionOf(s).newCommit(t.Context(), Backup{Name: "garbage", Stream: bytes.NewReader(garbage), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	snap, _, err := c.reader.archive(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	introduced, err := c.writer.Flush(work)
	if err != nil {
		t.Fatal(err)
	}
	p, err := c.entries.prepare(work, c.entries.open, &forger{t: t, s: s, c: c, claim: claim}, snap, introduced+1)
	if err != nil {
		t.Fatal(err)
	}
	final, err := c.session.Replica.Append(t.Context(), s.Replica.Profile.Device, p.own.Entry, p.own.Body)
	if err != nil {
		t.Fatal(err)
	}
	s.Replica.Flush()
	return final.Link
}

func bytesOf(seed uint64, n int) []byte {
	random := rand.New(rand.NewPCG(seed, 1))
	p := make([]byte, n)
	for i := range p {
		p[i] = byte(random.Uint32())
	}
	return p
}

// wholeChunks returns data that the vault cuts into n chunks. No fixed size does: the cuts depend on its random key.
func wholeChunks(t *testing.T, s *vault.Session, seed byte, n int) (data []byte) {
	t.Helper()
	c := chunker.New(s.Replica.Profile.Keys.Chunker)
	c.Reset(rand.NewChaCha8([32]byte{seed}))
	for range n {
		chunk, err := c.Next()
		if err != nil {
			t.Fatal(err)
		}
		data = append(data, chunk...)
	}
	return data
}

// TestForgedIndex: a stolen device with append rights claims, through real nodes and a
// quorum of members, the names of chunks that another device is about to store, data
// and directories. The other device sends them all the same, everybody reads the true
// ones, and a check names the lane that lied.
func TestForgedIndex(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	stolen := m.joinAs(t, entropy, "stolen", ledger.Append)
	thief := stolen.begin(t)
	data := wholeChunks(t, thief, 7, 6)
	want := namesOf(t, thief, "database", data)
	if trees := slices.ContainsFunc(want, func(r seal.Row) bool { return r.Kind == seal.KindTree }); !trees || len(want) < 4 {
		t.Fatalf("%d names, directories among them: %v", len(want), trees)
	}
	forged := commitForged(t, thief, want)
	thief.Close()

	s := m.begin(t)
	if err := checkLoaded(t.Context(), s, forged.Entry.Lane); err != nil { // the victim has taken the forged index in
		t.Fatal(err)
	}
	r, err := Run(t.Context(), s, Backup{Name: "database", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	if r.Snapshot.Stats.Added < int64(len(data)) {
		t.Errorf("%d bytes were sent of %d: the device relies on what another one claims", r.Snapshot.Stats.Added, len(data))
	}
	s.Close()

	var mu sync.Mutex
	var warned []string
	reader := m.joinAs(t, entropy, "reader", ledger.Read)
	reader.opts.Warn = func(text string) {
		mu.Lock()
		defer mu.Unlock()
		warned = append(warned, text)
	}
	checkRestored(t, reader, r, data)
	mu.Lock()
	defer mu.Unlock()
	if !slices.ContainsFunc(warned, func(text string) bool { return strings.Contains(text, forged.Entry.Lane.Short()) }) {
		t.Errorf("nobody was told which lane lies: %q", warned)
	}
	if slices.ContainsFunc(warned, func(text string) bool { return strings.Contains(text, r.Final.Link.Entry.Lane.Short()) }) {
		t.Errorf("the true lane is accused: %q", warned)
	}
}

// A stolen device claims the chunks of its own earlier snapshot so often that the index of a reader,
// who has checked the vault, drops the true places.
func TestFalseClaimsHideNoEarlierSnapshot(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m, entropy := newOwned(t)
	stolen := m.joinAs(t, entropy, "stolen", ledger.Append).begin(t)
	data := bytesOf(7, 64<<10)
	names := namesOf(t, stolen, "database", data)
	good, err := Run(t.Context(), stolen, Backup{Name: "database", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	commitClaims(t, stolen, bytesOf(99, 64<<10), crowding(names))
	stolen.Close()

	s := m.begin(t)
	if _, err := check.Run(t.Context(), s, check.Options{Trees: true, ReadData: 1e-9}); err != nil {
		t.Fatal(err)
	}
	snap, err := s.Catalog.Resolve(t.Context(), good.ID(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	var back bytes.Buffer
	if err := snapshot.Dump(t.Context(), v, snap.Info.Root, "/database", &back); err != nil || !bytes.Equal(back.Bytes(), data) {
		t.Errorf("%d bytes came back: %.300v", back.Len(), err)
	}
}

// A thief copies a device's keys, and claims its chunks at false places: in a new segment, or in one of
// the device's own. The machine goes on making backups, which another one must be able to restore.
func TestCopiedKeysPoisonNoLaterBackup(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m, entropy := newOwned(t)
	till := m.joinAs(t, entropy, "till", ledger.Append)
	var warned atomic.Int32
	till.opts.Warn = func(text string) {
		if strings.Contains(text, "revoke") {
			warned.Add(1)
		}
	}
	data := bytesOf(7, 64<<10)
	backUp := func() Result {
		s := till.begin(t)
		defer s.Close()
		r, err := Run(t.Context(), s, Backup{Name: "database", Stream: bytes.NewReader(data), Program: "test"})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	s := till.begin(t)
	names := slices.DeleteFunc(namesOf(t, s, "database", data), func(r seal.Row) bool { return r.Kind != seal.KindData })
	s.Close()
	backUp()

	copied := m
	copied.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	if err := os.CopyFS(copied.home.Dir, os.DirFS(till.home.Dir)); err != nil {
		t.Fatal(err)
	}
	var last Result
	for round, inOwn := range []bool{false, true} {
		thief := copied.begin(t)
		commitClaims(t, thief, bytesOf(uint64(round), 1<<10), func(x seal.Index) seal.Index {
			x.Segments, x.Chunks = x.Segments[:1], nil
			for i, name := range names {
				x.Chunks = append(x.Chunks, seal.IndexChunk{Row: seal.Row{ID: name.ID, Kind: name.Kind, Offset: uint32(i), Stored: 1, Plain: 1}})
			}
			if inOwn {
				n, err := segments.OfLane(t.Context(), thief.Replica, thief.Replica.Device(), last.Final.Link.Entry.Height)
				if err != nil {
					t.Fatal(err)
				}
				x.Segments[0].Segment = n.Metas[last.Final.Link.CID]
			}
			return x
		})
		thief.Close()
		if last = backUp(); last.Snapshot.Stats.Added >= int64(len(data)) {
			t.Errorf("round %d: what the machine has stored itself was sent again", round)
		}
		if err := os.RemoveAll(m.home.Cache); err != nil {
			t.Fatal(err)
		}
		checkDump(t, m, last, data)
	}
	if backUp(); warned.Load() != 2 {
		t.Errorf("%d warnings for two entries of the thief", warned.Load())
	}
}

// The thief's claims are sealed so that only readers take them in, and push out the true places that a
// later backup of the machine reuses.
func TestFalseClaimsHideNoLaterSnapshot(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m, entropy := newOwned(t)
	till := m.joinAs(t, entropy, "till", ledger.Append)
	data := bytesOf(7, 64<<10)
	s := till.begin(t)
	names := namesOf(t, s, "database", data)
	if _, err := Run(t.Context(), s, Backup{Name: "database", Stream: bytes.NewReader(data), Program: "test"}); err != nil {
		t.Fatal(err)
	}
	s.Close()

	copied := m
	copied.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	if err := os.CopyFS(copied.home.Dir, os.DirFS(till.home.Dir)); err != nil {
		t.Fatal(err)
	}
	thief := copied.begin(t)
	var err error
	if thief.Replica.Profile.Index, err = (seal.Entropy{1}).Identity(make([]byte, 32), 1); err != nil {
		t.Fatal(err)
	}
	commitClaims(t, thief, bytesOf(99, 64<<10), crowding(names))
	thief.Close()

	later, err := Run(t.Context(), till.begin(t), Backup{Name: "database", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	s = m.begin(t)
	if err := checkLoaded(t.Context(), s, later.Final.Link.Entry.Lane); err != nil {
		t.Fatal(err)
	}
	s.Close()
	checkDump(t, m, later, data)
}

// crowding claims each chunk at as many false places as an index keeps.
func crowding(names []seal.Row) func(seal.Index) seal.Index {
	return func(x seal.Index) seal.Index {
		x.Segments, x.Chunks = x.Segments[:1], nil
		for i, name := range slices.Repeat(names, index.MaxPlaces) {
			row := seal.Row{ID: name.ID, Kind: name.Kind, Offset: uint32(i), Stored: 1, Plain: 1}
			x.Chunks = append(x.Chunks, seal.IndexChunk{Row: row})
		}
		return x
	}
}

// checkDump reads a stream back.
func checkDump(t *testing.T, m interrupted, r Result, data []byte) {
	t.Helper()
	s := m.begin(t)
	defer s.Close()
	snap, err := s.Catalog.Resolve(t.Context(), r.ID(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	var back bytes.Buffer
	if err := snapshot.Dump(t.Context(), v, snap.Info.Root, "/database", &back); err != nil || !bytes.Equal(back.Bytes(), data) {
		t.Errorf("%d bytes came back: %.300v", back.Len(), err)
	}
}

// checkLoaded takes a lane's index in as a reader does.
func checkLoaded(ctx context.Context, s *vault.Session, lane ident.PublicKey) error {
	r := s.Content.Reader(nil)
	defer r.Close()
	_, missing, err := s.Content.LoadIndex(ctx, r, lane, s.Replica.History.Height(lane))
	return errors.Join(missing, err)
}

// checkRestored reads a stream back, all lanes' claims known, and checks the vault.
func checkRestored(t *testing.T, m interrupted, want Result, data []byte) {
	t.Helper()
	s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	// The newest claim is tried first: the forged ones come last.
	for _, lane := range append([]ident.PublicKey{want.Final.Link.Entry.Lane}, s.Replica.DeviceLanes()...) {
		if err := checkLoaded(t.Context(), s, lane); err != nil {
			t.Fatal(err)
		}
	}
	snap, err := s.Catalog.Resolve(t.Context(), want.ID(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	var back bytes.Buffer
	if err := snapshot.Dump(t.Context(), v, snap.Info.Root, "/database", &back); err != nil || !bytes.Equal(back.Bytes(), data) {
		t.Errorf("%d bytes came back: %v", back.Len(), err)
	}
	h, err := check.Run(t.Context(), s, check.Options{Trees: true, ReadData: 1})
	if err != nil {
		t.Fatal(err)
	}
	if h.Missing != 0 || len(h.Bad) != 0 || h.Safe() {
		t.Errorf("missing %d, bad %d, safe %v", h.Missing, len(h.Bad), h.Safe())
	}
	if len(h.False) != 1 || h.False[0].Name != "stolen" || h.False[0].Chunks < 4 {
		t.Errorf("false claims: %+v", h.False)
	}
}

// newOwned is newInterrupted with the words.
func newOwned(t *testing.T) (interrupted, seal.Entropy) {
	t.Helper()
	var entropy seal.Entropy
	m := newMachine(t, func(k local.Kit) error { entropy = k.Entropy; return nil })
	return m, entropy
}
