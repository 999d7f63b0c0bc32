package disks

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/storetest"
	"holdfast/vault/object"

	"lukechampine.com/blake3/bao"
)

// rack is one segment of code 4/8, each shard on a volume of its own.
type rack struct {
	t     testing.TB
	dir   string
	vault ident.CID
	seg   storetest.Segment
	files [][]byte // nil: the disk is absent
	start int      // of the payloads
	cfg   Config
}

func newRack(t testing.TB, row int) *rack { return newRackOf(t, erasure.Code{K: 4, N: 8}, row) }

func newRackOf(t testing.TB, code erasure.Code, row int) *rack {
	return rackWith(t, storetest.NewSegment(t, code, code.K*row, 1))
}

func rackWith(t testing.TB, seg storetest.Segment) *rack {
	r := &rack{t: t, dir: t.TempDir(), vault: storetest.Vault("shop"), seg: seg}
	r.start = int(disk.PayloadOffset(r.seg.Descriptor))
	for i, payload := range r.seg.Rows {
		head := binary.LittleEndian.AppendUint32([]byte("hfshrd1\x00\x01\x00\x00\x00"), uint32(len(r.seg.Descriptor)))
		head = append(binary.LittleEndian.AppendUint32(append(head, r.vault.Bytes()...), uint32(i)), r.seg.Descriptor...)
		sum := ident.SumRaw(head).Hash()
		outboard, _ := bao.EncodeBuf(payload, store.Group, true)
		r.files = append(r.files, bytes.Join([][]byte{head, sum[:], payload, outboard}, nil))
	}
	return r
}

func (r *rack) path(i int) string {
	return disk.Raw(filepath.Join(r.dir, fmt.Sprint("disk-", i))).Shard(r.seg.Key(r.vault, i))
}

func (r *rack) put(path string, p []byte) {
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, p, 0o600)); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rack) write() *rack {
	for i, p := range r.files {
		if p != nil {
			r.put(r.path(i), p)
		}
	}
	return r
}

func (r *rack) find(from string) *Set {
	r.cfg.From, r.cfg.Warn = []string{from}, r.t.Logf
	set, err := Find(r.t.Context(), r.cfg)
	if err != nil {
		r.t.Fatal(err)
	}
	return set
}

// read returns nil if the segment comes back as it was.
func (r *rack) read(from string) error {
	reader := object.NewReader(r.find(from).Shelf(r.t.Context(), r.vault, func(ident.CID) []byte { return nil }).Attach(object.ReaderConfig{}))
	defer reader.Close()
	got, err := reader.Whole(r.t.Context(), r.seg.CID)
	if err == nil && !bytes.Equal(got, bytes.Join(r.seg.Rows[:4], nil)) {
		r.t.Fatal("wrong bytes were returned")
	}
	return err
}

func TestDamage(t *testing.T) {
	const large, small = 5*store.GroupSize + 100, 600
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for name, c := range map[string]struct {
		row, disks int // the last ones, so that data rows are rebuilt
		harm       func(r *rack, i int, p []byte) []byte
		lost       bool
	}{
		"exactly k": {large, 4, nil, false},
		"k-1":       {large, 3, nil, true},
		"a bit anywhere in every file": {large, 8, func(_ *rack, _ int, p []byte) []byte {
			p[random.IntN(len(p))] ^= 4
			return p
		}, false},
		"the same bit in every small file": {small, 8, func(r *rack, _ int, p []byte) []byte { p[r.start+300] ^= 1; return p }, false},
		"a bit in each of k files":         {large, 4, func(r *rack, i int, p []byte) []byte { p[r.start+i*store.GroupSize/2+i] ^= 1; return p }, false},
		"other bytes of the only group in every file": {small, 8, func(r *rack, i int, p []byte) []byte {
			copy(p[r.start+40*i:], bytes.Repeat([]byte{byte(i)}, 70))
			return p
		}, false},
		"k+1 files, noise in neighbouring blocks of three": {large, 5, func(r *rack, i int, p []byte) []byte {
			if i > 4 {
				rand.NewChaCha8([32]byte{byte(i)}).Read(p[(i-4)*blockSize:][:blockSize])
			}
			return p
		}, false},
		"the same bit in every length":     {small, 4, func(_ *rack, _ int, p []byte) []byte { p[12] ^= 1; return p }, false},
		"the same bit in every descriptor": {small, 4, func(_ *rack, _ int, p []byte) []byte { p[100] ^= 1; return p }, false},
		"all headers but one are wiped": {small, 4, func(r *rack, i int, p []byte) []byte {
			if i != 6 {
				clear(p[:r.start])
			}
			return p
		}, false},
		"no outboard":                  {large, 4, func(r *rack, _ int, p []byte) []byte { return p[:r.start+large] }, false},
		"k+1 files, cut or with holes": {large, 5, cutOrHoled, false},
		"no outboard, a wiped block in every file": {large, 8, func(r *rack, i int, p []byte) []byte {
			clear(p[r.start+i/3*store.GroupSize:][:blockSize])
			return p[:r.start+large]
		}, false},
		"k+1 files without outboard, a bit in two of them": {large, 5, func(r *rack, i int, p []byte) []byte {
			if i < 5 {
				p[r.start+i*store.GroupSize] ^= 1
			}
			return p[:r.start+large]
		}, false},
		"no outboard, noise in n-k files of a group": {large, 8, func(r *rack, i int, p []byte) []byte {
			rand.NewChaCha8([32]byte{byte(i)}).Read(p[r.start+min(2, max(0, i-3))*store.GroupSize:][:100])
			return p[:r.start+large]
		}, false},
		"one group is wiped in n-k+1 files": {large, 8, func(r *rack, i int, p []byte) []byte {
			if i < 5 {
				clear(p[r.start+store.GroupSize:][:store.GroupSize])
			}
			return p
		}, true},
		"a wrong byte that nothing can check": {large, 4, func(r *rack, _ int, p []byte) []byte { p[r.start] ^= 1; return p[:r.start+large] }, true},
	} {
		r := newRack(t, c.row)
		clear(r.files[:8-c.disks])
		for i, p := range r.files {
			if p != nil && c.harm != nil {
				r.files[i] = c.harm(r, i, p)
			}
		}
		if err := r.write().read(r.dir); (err != nil) != c.lost || c.lost && !errors.Is(err, object.ErrLost) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Small files, and the ends of large segments, are read by ranges. The other k-1 rows are intact, but too few.
func TestRangeOfADamagedRow(t *testing.T) {
	const row = 9 * store.GroupSize // the segment is too large to be fetched whole
	for name, harm := range map[string]func(p []byte, end int) []byte{
		"a bit in the payload":  func(p []byte, end int) []byte { p[end-1] ^= 1; return p },
		"a bit in the outboard": func(p []byte, end int) []byte { p[end+8] ^= 1; return p },
		"no outboard":           func(p []byte, end int) []byte { return p[:end] },
	} {
		r := newRack(t, row)
		clear(r.files[4:])
		r.files[3] = harm(r.files[3], r.start+row)
		shelf := r.write().find(r.dir).Shelf(t.Context(), r.vault, func(ident.CID) []byte { return nil })
		reader := object.NewReader(shelf.Attach(object.ReaderConfig{}))
		for range 5 { // also once the row is in bad repute
			if _, err := reader.Parts(t.Context(), r.seg.CID); !errors.Is(err, seal.ErrMalformed) {
				t.Errorf("%s: the last bytes, which are no trailer, were not read: %v", name, err)
				break
			}
		}
		reader.Close()
	}
}

func TestManyFilesWithoutNames(t *testing.T) {
	r := newRack(t, 600)
	for i, p := range r.files[:4] {
		r.put(filepath.Join(r.dir, fmt.Sprint("#", i)), p)
	}
	set := r.find(r.dir)
	v := set.Volumes[0]
	clear(v.loose)
	for range 1 << 18 { // of another vault
		v.addLoose(Copy{})
	}
	set.sniff(t.Context(), v, r.dir, 0)
	if stock, err := set.Shelf(t.Context(), r.vault, func(ident.CID) []byte { return nil }).Stock(r.seg.CID); err != nil || stock.Lacking() > 0 {
		t.Errorf("%+v, %v", stock, err)
	}
}

// cutOrHoled leaves k rows of each group, if the first groups of the truncated file count.
func cutOrHoled(r *rack, i int, p []byte) []byte {
	if i == 7 {
		return p[:r.start+4*store.GroupSize]
	}
	clear(p[r.start+(i-3)*store.GroupSize:][:blockSize])
	return p
}

func TestShardsInOtherPlaces(t *testing.T) {
	r := newRack(t, 600)
	volume := disk.Raw(filepath.Join(r.dir, "mnt", "srv", "node", "volume"))
	_, trash := volume.Folders(r.vault, r.seg.CID.Hash()[0])
	name := func(i int) string { return filepath.Base(r.path(i)) }
	r.put(volume.Shard(r.seg.Key(r.vault, 0)), r.files[1]) // another shard under its name
	r.put(filepath.Join(trash, name(0)+".17."+storetest.Release("old").Hex()), r.files[0])
	r.put(filepath.Join(volume.Quarantine(), r.vault.Hex()+"."+name(2)+".20260101T000000.1"), r.files[2])
	r.put(filepath.Join(r.dir, "mnt", orphanage, "#1234"), r.files[5])
	if err := os.MkdirAll(volume.Shard(r.seg.Key(r.vault, 3)), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := r.read(r.dir); !errors.Is(err, object.ErrLost) {
		t.Fatalf("with three shards: %v", err)
	}
	r.put(volume.Shard(r.seg.Key(r.vault, 7)), r.files[7])
	if err := r.read(r.dir); err != nil {
		t.Error(err)
	}
	set := r.find(r.dir)
	if set.Holds(filepath.Join(string(volume), "new", "target")) == nil || set.Holds(filepath.Join(r.dir, "target")) != nil {
		t.Error("wrong answer to whether a target is inside a volume")
	}
	for segment, files := range set.Shelf(t.Context(), r.vault, nil).Survey(t.Context()) {
		if segment != r.seg.CID || files != 6 {
			t.Errorf("the survey finds %d files of %v", files, segment)
		}
	}
}

// failing is disks on which each shard file has one bad block.
type failing struct {
	mu     sync.Mutex
	errors int
	read   map[string]int64 // bytes, by file
	each   func()           // before a read; may be nil
}

type failingFile struct {
	File
	disks *failing
	path  string
	bad   int64
}

func (d *failing) open(path string) (File, error) {
	f, err := OpenRegular(path)
	if err != nil {
		return nil, err
	}
	return failingFile{f, d, path, int64(path[len(path)-1]-'0')%4*store.GroupSize + blockSize}, nil
}

func (f failingFile) ReadAt(p []byte, off int64) (n int, err error) {
	f.disks.mu.Lock()
	defer f.disks.mu.Unlock()
	if f.disks.each != nil {
		f.disks.each()
	}
	if off < f.bad+blockSize && f.bad < off+int64(len(p)) {
		f.disks.errors++
		return 0, syscall.EIO
	}
	n, err = f.File.ReadAt(p, off)
	f.disks.read[f.path] += int64(n)
	return n, err
}

func TestBadBlocksAreTriedInOneRunOnly(t *testing.T) {
	r, path := newRack(t, 4*store.GroupSize).write(), filepath.Join(t.TempDir(), "map")
	for run := range 2 {
		d, m := &failing{read: map[string]int64{}}, &Map{}
		if err := m.Keep(path); err != nil {
			t.Fatal(err)
		}
		r.cfg = Config{Open: d.open, Map: m}
		if err := errors.Join(r.read(r.dir), m.Close()); err != nil {
			t.Fatal(err)
		}
		// The first run meets a block in a long read, and then alone.
		if want := []int{2 * 8, 0}[run]; d.errors > want || run == 0 && d.errors == 0 || m.Skipped() != (run == 1) {
			t.Errorf("run %d: %d failed reads, at most %d expected; skipped %v", run, d.errors, want, m.Skipped())
		}
	}
}

func TestCopyReadsOnceAndGoesOn(t *testing.T) {
	r, to := newRack(t, 4*store.GroupSize).write(), t.TempDir()
	ctx, interrupt := context.WithCancel(t.Context())
	d := &failing{read: map[string]int64{}}
	d.each = func() {
		if len(d.read) == 3 {
			interrupt()
		}
	}
	r.cfg.Open = d.open
	if _, err := r.find(r.dir).CopyTo(ctx, to, []ident.CID{r.vault}); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	warnings := func() (n int) {
		must(Find(t.Context(), Config{From: []string{to}, Warn: func(string, ...any) { n++ }}))
		return n
	}
	if n := warnings(); n != 1 {
		t.Errorf("%d warnings of the unfinished copy", n)
	}
	got, err := r.find(r.dir).CopyTo(t.Context(), to, []ident.CID{r.vault})
	if err != nil || warnings() != 0 || got.Skipped != 2 || got.Files != 6 {
		t.Fatalf("%+v, %v", got, err)
	}
	for i, p := range r.files {
		if n := d.read[r.path(i)]; n != int64(len(p)-blockSize) {
			t.Errorf("shard %d: %d bytes were read of %d", i, n, len(p))
		}
	}
	r.cfg.Open = nil
	if err := r.read(to); err != nil {
		t.Error(err)
	}
}

// With 2k disks, each with one stretch of noise or zeros or a cut end, the segment comes back whenever k
// rows of every group are untouched.
func TestRandomDamage(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 1))
	for round := range effort.Pick(5, 40) {
		r, touched := newRack(t, 4*store.GroupSize), [5]int{}
		for i, p := range r.files {
			from := r.start + random.IntN(len(p)-r.start)
			to := min(len(p), from+1+random.IntN(store.GroupSize))
			switch random.IntN(4) {
			case 0:
				r.files[i], to = p[:from], len(p)
			case 1:
				clear(p[from:to])
			default:
				rand.NewChaCha8([32]byte{byte(i)}).Read(p[from:to])
			}
			for g := (from - r.start) / store.GroupSize; g <= (to-1-r.start)/store.GroupSize; g++ {
				touched[g]++
			}
		}
		if max(touched[0], touched[1], touched[2], touched[3]) > 4 {
			continue
		}
		if err := r.write().read(r.dir); err != nil {
			t.Errorf("round %d: %v", round, err)
		}
	}
}

func TestMended(t *testing.T) {
	const want = "a charter, as its owner has signed it"
	for _, copies := range [][]string{
		{"a Charter, as its owner has signed it", "a charter, as its owner has ###ned it"},
		{"# charter, as its owner has signed it", "a#charter, as its owner has signed it", "a #harter, as its owner has signed it", "short"},
	} {
		var all [][]byte
		for _, c := range copies {
			all = append(all, []byte(c))
		}
		found := false
		for p := range Mended(all) {
			found = found || string(p) == want
		}
		if !found {
			t.Errorf("not mended: %q", copies)
		}
	}
}

// Whatever stands in one of k+1 files, the others give the segment.
func FuzzShardFile(f *testing.F) {
	r := newRack(f, 100)
	clear(r.files[5:])
	r.write()
	f.Add(r.files[0], []byte(`{"path":"a","block":1}`))
	f.Add(r.files[1][:70], []byte("{"))
	f.Fuzz(func(t *testing.T, file, lines []byte) {
		r.t, r.cfg.Map = t, &Map{old: map[fileID]bool{}}
		r.cfg.Map.load(bytes.NewReader(lines))
		r.put(r.path(0), file)
		if err := r.read(r.dir); err != nil {
			t.Fatal(err)
		}
	})
}

// Without outboards, the first damaged group starts a search through all groups of all rows.
func TestSearchStopsWithTheRun(t *testing.T) {
	const groups = 16
	r := newRack(t, groups*store.GroupSize)
	clear(r.files[5:])
	for i, p := range r.files[:5] {
		p[r.start+i] ^= 1
		r.files[i] = p[:r.start+groups*store.GroupSize]
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	opened := 0
	r.write().cfg.Open = func(path string) (File, error) {
		if opened++; opened == 12 {
			interrupt()
		}
		return OpenRegular(path)
	}
	shelf := r.find(r.dir).Shelf(ctx, r.vault, func(ident.CID) []byte { return r.seg.Descriptor })
	opened = 0
	// The read's own context shows nothing, like one that has timed out before.
	_, err := holder{shelf: shelf}.Range(shardrpc.AlsoDamaged(t.Context()), shardrpc.Ref{Segment: r.seg.CID}, ident.CID{}, 0, 0, 1, nil)
	if !errors.Is(err, context.Canceled) || opened != 12 {
		t.Errorf("%v after %d reads", err, opened)
	}
}

func TestDisksMayBeNamedLikeTheFoldersOfAVolume(t *testing.T) {
	r, mnt := newRack(t, 600), t.TempDir()
	for i, name := range []string{"shards", "ledger", "trash", "quarantine"} {
		r.put(disk.Raw(filepath.Join(mnt, name)).Shard(r.seg.Key(r.vault, i)), r.files[i])
	}
	if err := r.read(mnt); err != nil {
		t.Error(err)
	}
}

func TestWhatTheSearchLeavesOutIsNamed(t *testing.T) {
	r, warned := newRack(t, 600), 0
	for i, depth := range []int{10, searchDepth + 1} {
		r.put(disk.Raw(filepath.Join(r.dir, strings.Repeat(fmt.Sprint(i, "/"), depth))).Shard(r.seg.Key(r.vault, i)), r.files[i])
	}
	r.put(filepath.Join(r.dir, orphanage, "#12", votesName), nil)
	set, err := Find(t.Context(), Config{From: []string{r.dir}, Warn: func(string, ...any) { warned++ }})
	if err != nil || len(set.Volumes) != 1 || warned != 2 {
		t.Errorf("%d warnings, %v", warned, err)
	}
}
