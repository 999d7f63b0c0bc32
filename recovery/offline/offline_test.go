//go:build slow

package offline

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/recovery/disks"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/vault/catalog"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/vaulttest"
)

// wreck is a copy of the network of format version 1: four nodes, code 2/4. See vault/testdata/version-1.md.
type wreck struct {
	testing.TB
	dir string
	cfg Config
}

// The newest snapshots of its two hosts, the one before the first, and the one that was released.
const newest, ofSecond, previous, released = "252fa19d", "0997e97b", "724dc129", "3c82dca5"

func newWreck(t testing.TB) *wreck {
	w := &wreck{TB: t, dir: t.TempDir()}
	vaulttest.Unpack(t, "../../vault/testdata/version-1.tar.zst", w.dir)
	kit, err := local.ReadKit(bytes.NewReader(w.read(filepath.Join(w.dir, "kit.txt"))))
	w.must(err)
	w.cfg = Config{Vault: kit.Vault, Entropy: kit.Entropy, Scratch: t.TempDir()}
	return w
}

func (w *wreck) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *wreck) read(path string) []byte {
	p, err := os.ReadFile(path)
	w.must(err)
	return p
}

func (w *wreck) put(path string, p []byte) {
	w.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, p, 0o600)))
}

func (w *wreck) volume(node int) string {
	return filepath.Join(w.dir, "net", "nodes", fmt.Sprint("node-", node), "volume")
}

// each visits what matches a pattern in every volume.
func (w *wreck) each(pattern string, f func(path string)) {
	w.Helper()
	paths, _ := filepath.Glob(filepath.Join(w.dir, "net", "nodes", "*", "volume", pattern))
	if len(paths) == 0 {
		w.Fatalf("nothing matches %s", pattern)
	}
	for _, path := range paths {
		f(path)
	}
}

func (w *wreck) remove(patterns ...string) {
	for _, pattern := range patterns {
		w.each(pattern, func(path string) { w.must(os.RemoveAll(path)) })
	}
}

func (w *wreck) flip(pattern string, at func(p []byte) int) {
	w.each(pattern, func(path string) {
		p := w.read(path)
		p[at(p)] ^= 0x10
		w.put(path, p)
	})
}

func (w *wreck) try(nodes ...int) (*Vault, error) {
	cfg := disks.Config{Warn: w.Logf}
	for _, node := range nodes {
		cfg.From = append(cfg.From, w.volume(node))
	}
	var err error
	w.cfg.Disks, err = disks.Find(w.Context(), cfg)
	w.must(err)
	v, err := Open(w.Context(), w.cfg)
	if err == nil {
		w.Cleanup(func() { v.Close() })
	}
	return v, err
}

func (w *wreck) open(nodes ...int) *Vault {
	w.Helper()
	v, err := w.try(nodes...)
	w.must(err)
	return v
}

func (w *wreck) named(v *Vault, id string) Snapshot {
	w.Helper()
	s, err := v.Named(id)
	w.must(err)
	return s
}

// wantNewest restores the default choice, which must be the vault's last state, and returns it.
func (w *wreck) wantNewest(v *Vault, proof Proof) Choice {
	w.Helper()
	c, err := v.Newest(w.Context())
	w.must(err)
	var got []string
	for _, snap := range c.Snapshots() {
		got = append(got, fmt.Sprint(snap.Info.Host, snap.Info.End.Time().Second(), v.Describe(snap).Proof))
		w.wantFiles(v, snap)
	}
	if want := []string{fmt.Sprint("machine-2", 38, proof), fmt.Sprint("machine-1", 42, proof)}; !slices.Equal(got, want) || len(c.Lost)+len(c.Closed) > 0 {
		w.Errorf("chosen: %q, lost %v, closed %v; want %q", got, c.Lost, c.Closed, want)
	}
	return c
}

func (w *wreck) wantFiles(v *Vault, snap catalog.Snapshot) {
	w.Helper()
	src, target := v.Read(nil), w.TempDir()
	defer src.Close()
	sum, err := (&restorer.Restorer{Source: src, Options: restorer.Options{Target: target}}).Restore(w.Context(), snap.Info.Root, "/srv/shop")
	if err != nil || sum.Failed > 0 {
		w.Fatalf("snapshot %.8s: %v, %v", snap.ID(), err, sum.Failures)
	}
	names := []string{"docs/a.txt", "random.bin", "sparse.img"}
	if snap.Info.Host == "machine-2" {
		names = names[:1]
	}
	for _, name := range names {
		if !bytes.Equal(w.read(filepath.Join(target, name)), w.read(filepath.Join(w.dir, "source", name))) {
			w.Errorf("snapshot %.8s: %s differs", snap.ID(), name)
		}
	}
}

// digest changes with any name, byte or time below the nodes' folders.
func (w *wreck) digest() ident.CID {
	var all []byte
	w.must(filepath.WalkDir(filepath.Join(w.dir, "net"), func(path string, e fs.DirEntry, err error) error {
		info, _ := e.Info()
		if all = fmt.Append(all, path, info.ModTime()); !e.IsDir() {
			all = append(all, w.read(path)...)
		}
		return err
	}))
	return ident.SumRaw(all)
}

func TestAnyTwoDisksInAnyOrder(t *testing.T) {
	w := newWreck(t)
	before := w.digest()
	w.cfg.Vault = ident.CID{} // the words alone choose between the two vaults
	for _, nodes := range effort.Pick([][]int{{4, 1}}, [][]int{{4, 1}, {1, 2}, {3, 1}, {2, 3}, {4, 2}, {3, 4, 3}}) {
		v := w.open(nodes...)
		w.wantNewest(v, Certified)
		if f := v.Findings; f.Damaged+f.Gaps+f.Unexplained+f.Foreign > 0 || f.BrokenChain {
			t.Errorf("intact disks %v: %+v", nodes, f)
		}
	}
	v := w.open(1, 2, 3, 4)
	if s := w.named(v, released); !s.Released {
		t.Error("the released snapshot is not marked")
	} else if tally, err := v.Inspect(t.Context(), s.Snapshot, "/", Inspection{ReadData: true, Found: func(Loss) error { return nil }}); err != nil || !tally.Whole() || tally.Files != s.Info.Stats.Files {
		t.Errorf("from the trash: %+v, %v", tally, err)
	}
	if w.digest() != before {
		t.Error("the disks were changed")
	}
}

func TestKeys(t *testing.T) {
	w := newWreck(t)
	w.cfg.Entropy[0]++
	if _, err := w.try(1, 2); !errors.Is(err, lookup.ErrWrongWords) {
		t.Errorf("wrong words: %v", err)
	}
	w.cfg.Vault = ident.SumDagCBOR(nil)
	if _, err := w.try(1, 2); !errors.Is(err, ErrNoVault) {
		t.Errorf("another vault: %v", err)
	}
	w.cfg.Vault = ident.CID{}
	for _, name := range []string{"anna", "cleo"} {
		if _, err := w.try(1, 2); len(w.cfg.Shares) == 1 && !errors.Is(err, guardian.ErrTooFew) {
			t.Errorf("one guardian: %v", err)
		}
		c, err := guardian.ReadContribution(filepath.Join(w.dir, "guardians", name+".key"))
		w.must(err)
		w.cfg.Shares = append(w.cfg.Shares, c)
	}
	w.wantNewest(w.open(2, 3), Certified)
}

// withoutCertificates leaves the entries as they are before the votes.
func (w *wreck) withoutCertificates() {
	w.remove("ledger/*.db")
	w.each("ledger/*/entry/*", func(path string) {
		l, err := ledger.ParseLink(w.read(path))
		w.must(err)
		p, err := ledger.Link{Entry: l.Entry, Body: l.Body}.Encode()
		w.must(err)
		w.put(path, p)
	})
}

// intoDatabase leaves the entries as a member has them in its last minute.
func (w *wreck) intoDatabase() {
	var db []byte
	w.each("ledger/*/entry/*", func(path string) {
		l, err := ledger.ParseLink(w.read(path))
		w.must(err)
		p, err := ledger.Link{Entry: l.Entry, Cert: l.Cert}.Encode()
		w.must(errors.Join(err, os.Remove(path)))
		db = slices.Concat(db, []byte("key"), l.Body, p, p[:100])
	})
	w.each("ledger/member.db", func(path string) { w.put(path, db) })
}

func TestDamagedDisks(t *testing.T) {
	effort.Slow(t)
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	anywhere := func(p []byte) int { return random.IntN(len(p)) }
	for _, c := range []struct {
		name  string
		proof Proof
		harm  func(w *wreck)
	}{
		{"a bit in every shard file and ledger file", Certified, func(w *wreck) {
			w.flip("shards/*/*/*/*", anywhere)
			w.flip("ledger/*/*/*", anywhere)
		}},
		{"entries only in a database that does not open", Certified, (*wreck).intoDatabase},
		{"no ledger", NoEntry, func(w *wreck) { w.remove("ledger") }},
		{"no database and no marker", Certified, func(w *wreck) { w.remove("*.db", "ledger/*.db", disk.MarkerName) }},
		{"no header", Certified, func(w *wreck) {
			w.each("shards/*/*/*/*", func(path string) { w.put(path, append(make([]byte, 200), w.read(path)[200:]...)) })
		}},
		{"no certificate", Signed, (*wreck).withoutCertificates},
		{"no succession", Signed, func(w *wreck) { w.remove("ledger/*/charter/*.link"); w.withoutCertificates() }},
		{"only the last charter", Signed, func(w *wreck) { w.remove("*.db", "ledger/*.db", "ledger/*/charter/[1-4]*") }},
		{"only a damaged first charter", NoEntry, func(w *wreck) {
			w.remove("*.db", "ledger/*.db", "ledger/*/charter/[2-5]*", "ledger/*/entry")
			w.flip("ledger/*/charter/1", func(p []byte) int { return len(p) - 1 })
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.proof == Signed {
				effort.Slow(t)
			}
			w := newWreck(t)
			c.harm(w)
			w.wantNewest(w.open(1, 2, 3, 4), c.proof)
		})
	}
}

func TestNoCharter(t *testing.T) {
	w := newWreck(t)
	w.remove("*.db", "ledger")
	if _, err := w.try(1, 2, 3, 4); !errors.Is(err, ErrNoCharter) {
		t.Error(err)
	}
}

func (w *wreck) shardsOf(segment ident.CID) string { return "*/*/*/*/" + segment.Hex() + ".*" }

func (w *wreck) losses(v *Vault, s Snapshot) (paths []string) {
	_, err := v.Inspect(w.Context(), s.Snapshot, "/", Inspection{Found: func(l Loss) error { paths = append(paths, l.Path); return nil }})
	w.must(err)
	return paths
}

// Node 1 lacks the last backup, and one that changed a file.
func TestOneOldDisk(t *testing.T) {
	effort.Slow(t)
	w := newWreck(t)
	last := w.named(w.open(1, 2), newest)
	changed := w.named(w.open(1, 2), released)
	w.remove("ledger/*.db")
	for _, pattern := range []string{w.shardsOf(last.meta), w.shardsOf(changed.meta), "ledger/*/entry/" + last.ID() + "*"} {
		w.each(pattern, func(path string) {
			if strings.HasPrefix(path, w.volume(1)) {
				w.must(os.Remove(path))
			}
		})
	}
	w.wantNewest(w.open(1, 2, 3), Certified)

	v := w.open(1, 2)
	if got := w.losses(v, changed); !slices.Equal(got, []string{"/srv/shop"}) {
		t.Fatalf("missing: %q", got)
	}
	var names []string
	for _, o := range v.Help().Operators {
		names = append(names, fmt.Sprint(o.Name, " ", o.Segments, o.Given))
	}
	if want := []string{"op-3 1 false", "op-4 1 false", "op-1 1 true"}; !slices.Equal(names, want) {
		t.Errorf("would help: %q, want %q", names, want)
	}
	if s, ok := v.Earlier(t.Context(), changed.Snapshot); !ok || s.ID() != v.Snapshots[0].ID() {
		t.Errorf("earlier: %.8s, %v", s.ID(), ok)
	}

	// The old disk has the only ledger.
	for node := 2; node <= 4; node++ {
		w.must(os.RemoveAll(filepath.Join(w.volume(node), "ledger")))
	}
	v = w.open(1, 2, 3)
	if s := v.Snapshots[len(v.Snapshots)-1]; s.Proof != NoEntry || s.Abandoned || s.Info.Time != last.Info.Time {
		t.Errorf("the last snapshot is %+v", s)
	}
	if v = w.open(1, 2); v.Findings.Unexplained != 1 {
		t.Errorf("no sign of the last backup: %+v", v.Findings)
	}
}

func TestLostDataAndLostIndex(t *testing.T) {
	effort.Slow(t)
	w := newWreck(t)
	v := w.open(1, 2)
	n, err := snapshot.Find(t.Context(), w.source(v), w.named(v, newest).Info.Root, "/srv/shop/random.bin")
	w.must(err)
	id := snapshot.RowAt(n.Content, 0).ID
	places, err := v.chunks.places(seal.KindData, id)
	w.must(err)

	// The segment's own directory replaces the index part.
	for _, s := range v.Snapshots {
		w.remove(w.shardsOf(s.meta))
	}
	w.must(w.source(w.open(1, 2)).Chunks(t.Context(), n.Content, func(int, []byte) error { return nil }))

	w = newWreck(t)
	for _, p := range places {
		w.remove(w.shardsOf(p.Segment))
	}
	v = w.open(1, 2)
	if got := w.losses(v, w.named(v, newest)); !slices.Contains(got, "/srv/shop/random.bin") || len(w.losses(v, w.named(v, ofSecond))) > 0 {
		t.Errorf("lost: %q", got)
	}
	if err := w.source(v).Chunks(t.Context(), n.Content, nil); !errors.Is(err, object.ErrLost) {
		t.Error(err)
	}
}

func (w *wreck) source(v *Vault) *Source {
	src := v.Read(nil)
	w.Cleanup(src.Close)
	return src
}

// An entry whose body is lost everywhere is replaced by its metadata segment, and reported without that.
func TestLostBody(t *testing.T) {
	w := newWreck(t)
	last := w.named(w.open(1, 2), newest)
	w.remove("ledger/*.db")
	w.flip("ledger/*/entry/"+last.ID(), func([]byte) int { return 1000 })
	c, err := w.open(1, 2).Newest(t.Context())
	if err != nil || len(c.Lost) > 0 || c.Snapshots()[1].Info.Time != last.Info.Time {
		t.Fatalf("%+v, %v", c.Lost, err)
	}
	w.remove(w.shardsOf(last.meta))
	if c, err = w.open(1, 2).Newest(t.Context()); err != nil || len(c.Lost) != 1 || c.Lost[0].ID() != last.ID() {
		t.Errorf("%+v, %v", c.Lost, err)
	}
}

// plant stores a metadata segment around a sealed snapshot on node 1, as its operator can, and returns the
// body of an entry for it.
func (w *wreck) plant(sealed []byte) []byte {
	payload := seal.AppendTrailer(append([]byte("ab"), sealed...), 1, 1, int64(len(sealed)))
	d := erasure.Descriptor{V: 1, K: 1, N: 2, Size: uint64(len(payload)), Shards: []ident.CID{ident.SumRaw(payload), ident.SumRaw(payload)}}
	head := make([]byte, disk.PayloadOffset(d.Encode()))
	head[12] = byte(copy(head[56:], d.Encode()))
	w.put(disk.Raw(w.volume(1)).Shard(store.Key{Vault: w.cfg.Vault, Segment: d.CID()}), append(head, payload...))
	return w.body(sealed, d)
}

func (w *wreck) body(sealed []byte, segments ...erasure.Descriptor) []byte {
	some := []ident.Signed{ledgertest.Key("any").Sign("any", ident.CID{}, []byte{0xa0})}
	b := ledger.SnapshotBody{Holders: some, Receipts: some, Sealed: sealed, Refs: ledger.Raw{0xa0}}
	for _, d := range segments {
		b.Segments = append(b.Segments, ledger.NewSegment{Descriptor: d.Encode(), Placement: make([]byte, d.N)})
	}
	p, err := b.Encode()
	w.must(err)
	return p
}

// later returns a sealed snapshot like another, but an hour later and signed by a key.
func (w *wreck) later(v *Vault, like Snapshot, key ident.PrivateKey, root seal.ChunkID) []byte {
	info := like.Info
	info.Lane, info.Root, info.Time[0], info.End[0] = key.Public(), root, info.Time[0]+3600, info.End[0]+3600
	signed, err := snapshot.SignSnapshot(key, info)
	w.must(err)
	p, err := wire.Encode(signed)
	w.must(err)
	sealed, err := seal.SealBytes(p, v.ids[0].Recipient())
	w.must(err)
	return sealed
}

// enter writes an entry without a certificate after another, on node 1.
func (w *wreck) enter(key ident.PrivateKey, after ledger.Entry, body []byte) ledger.Entry {
	e := ledger.Entry{Vault: after.Vault, Charter: after.Charter, Height: after.Height + 1, Prev: after.CID(), Kind: ledger.KindSnapshot, Source: after.Source, Body: ident.SumDagCBOR(body), Clock: after.Clock + 3600e3}
	signed, err := ledger.SignEntry(key, e)
	w.must(err)
	p, err := ledger.Link{Entry: signed, Body: body}.Encode()
	w.must(err)
	w.put(filepath.Join(w.volume(1), "ledger", e.Vault.Hex(), "entry", signed.CID().Hex()), p)
	e, err = ledger.VerifyEntry(signed)
	w.must(err)
	return e
}

func TestOneDiskForges(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	last, stranger := w.named(v, newest), ledgertest.Key("stranger")
	w.enter(stranger, last.Link.Entry, w.plant(w.later(v, last, stranger, seal.ChunkID{1})))
	_, p := v.readEntry(w.named(v, previous).Link.CID)
	old, err := ledger.ParseSnapshotBody(p)
	w.must(err)
	w.enter(stranger, last.Link.Entry, w.plant(old.Sealed))
	other, err := wire.Encode(ledgertest.NewVault("other", 4).Signed)
	w.must(err)
	mine := filepath.Join(w.volume(1), "ledger", v.ID.Hex())
	for _, name := range []string{"charter/1", "charter/2.link", "charter/6", "entry/" + last.ID(), "release/" + last.ID()} {
		w.put(filepath.Join(mine, name), other)
	}
	w.remove("ledger/*.db")
	for _, proof := range []Proof{Certified, NoEntry} {
		v = w.open(1, 2)
		if w.wantNewest(v, proof); len(v.Snapshots) != 6 || v.Findings.Foreign == 0 {
			t.Errorf("%d snapshots, %+v", len(v.Snapshots), v.Findings)
		}
		w.must(os.RemoveAll(filepath.Join(mine, "entry")))
		w.must(os.RemoveAll(filepath.Join(w.volume(2), "ledger")))
	}
}

func (w *wreck) deviceKey() ident.PrivateKey {
	p, err := local.Home{Dir: filepath.Join(w.dir, "machine-1")}.Load("shop")
	w.must(err)
	return p.Device
}

// A device's snapshot without a certificate is the newest, unless the device was revoked or a certified
// entry has its place.
func TestUncertifiedSnapshots(t *testing.T) {
	effort.Slow(t)
	w := newWreck(t)
	v, key := w.open(1, 2), w.deviceKey()
	last := w.named(v, newest)
	rival := w.enter(key, w.named(v, previous).Link.Entry, w.plant(w.later(v, w.named(v, previous), key, last.Info.Root)))
	v = w.open(1, 2)
	if w.wantNewest(v, Certified); !w.named(v, rival.CID().Hex()).Abandoned {
		t.Error("the rival of a certified entry counts")
	}

	last.Link.Entry.Charter = v.charters.chain.Current().CID()
	next := w.enter(key, last.Link.Entry, w.plant(w.later(v, last, key, last.Info.Root)))
	if c, err := w.open(1, 2).Newest(t.Context()); err != nil || c.Snapshots()[1].Link.CID != next.CID() {
		t.Errorf("the entry that lacks only its certificate is not chosen: %v", err)
	}

	w.revoke(v, key.Public())
	if c := w.wantNewest(w.open(1, 2), Certified); len(c.Passed) != 1 || !c.Passed[0].Revoked {
		t.Errorf("passed over: %+v", c.Passed)
	}
}

func TestDeletedSnapshots(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	release := func(host string) Choice {
		for i, s := range v.Snapshots {
			v.Snapshots[i].Released = s.Released || s.Info.Host == host
		}
		c, err := v.Newest(t.Context())
		w.must(err)
		return c
	}
	if c := release("machine-1"); c.Deleted || len(c.Snapshots()) != 1 || len(c.Passed) != 1 || !strings.HasPrefix(c.Passed[0].ID(), newest) {
		t.Errorf("one host was deleted: %+v", c)
	}
	if c := release("machine-2"); !c.Deleted || len(c.Snapshots()) != 2 || len(c.Passed) > 0 {
		t.Errorf("everything was deleted: %+v", c)
	}
}

// Carving takes only the charter that has the vault's ID, whatever is around it.
func FuzzCarve(f *testing.F) {
	vault := ledgertest.NewVault("shop", 4)
	charter, err := wire.Encode(vault.Signed)
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte("\xa2\x61o\x5a\xff\xff\xff\xff"), charter[:200])
	f.Fuzz(func(t *testing.T, before, after []byte) {
		c, p := carved{first: map[ident.CID]ident.Signed{}, seen: map[string]bool{}}, slices.Concat(before[:min(len(before), maxTrials)], charter, after)
		if !eachStructure(after, []string{""}, func(item []byte) bool { return wire.Validate(item) == nil }) {
			t.Error("a structure is not valid")
		}
		c.findCharters(p, []ident.CID{vault.ID()})
		c.findSealed(p, len(p))
		c.findSalts(p, vault.Owner.Public(), len(p))
		if len(c.first) != 1 || c.first[vault.ID()].CID() != vault.ID() || !slices.Contains(c.salts, vault.Charter.Salt) {
			t.Errorf("%d charters, %d salts", len(c.first), len(c.salts))
		}
	})
}
