//go:build slow

package ownstore

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/seeded"
	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/seats"
	"holdfast/store/storetest"
)

var replacements = flag.Int("replacements", 30, "how many replacements of a failing disk are drawn")

const (
	wholeFile = -1 // in place of a sector
	killed    = "killed"
)

// faultyFiles has bad sectors on the old disk. At one step of a run, the new disk fails or the process is killed.
type faultyFiles struct {
	bad   map[string]int64 // by path, the sector that cannot be read
	errno syscall.Errno

	steps  int // until the mishap; it has passed if this is negative
	mishap func() error
}

func (f *faultyFiles) step() error {
	f.steps--
	if f.steps == 0 {
		return f.mishap()
	}
	return nil
}

func (f *faultyFiles) List(dir string) ([]fs.DirEntry, error) {
	if f.bad[dir] == wholeFile {
		return nil, &fs.PathError{Op: "open", Path: dir, Err: f.errno}
	}
	return systemFiles{}.List(dir)
}

func (f *faultyFiles) Open(path string) (sourceFile, error) {
	sector, isBad := f.bad[path]
	if sector == wholeFile {
		return nil, &fs.PathError{Op: "open", Path: path, Err: f.errno}
	}
	file, err := systemFiles{}.Open(path)
	if err != nil || !isBad {
		return file, err
	}
	return damagedFile{file, sector * sectorSize, f.errno}, nil
}

func (f *faultyFiles) Create(path string) (targetFile, error) {
	if err := f.step(); err != nil {
		return nil, err
	}
	file, err := systemFiles{}.Create(path)
	return steppedFile{file, f}, err
}

type damagedFile struct {
	sourceFile
	at    int64
	errno syscall.Errno
}

func (b damagedFile) ReadAt(p []byte, at int64) (int, error) {
	if at < b.at+sectorSize && b.at < at+int64(len(p)) {
		return 0, b.errno
	}
	return b.sourceFile.ReadAt(p, at)
}

type steppedFile struct {
	targetFile
	files *faultyFiles
}

func (s steppedFile) WriteAt(p []byte, at int64) (int, error) {
	if err := s.files.step(); err != nil {
		return 0, err
	}
	return s.targetFile.WriteAt(p, at)
}

// trial is a store on two disks, of which the first is replaced.
type trial struct {
	Store
	t      *testing.T
	random *rand.Rand
	before seats.Layout
	r      Replacement
	files  *faultyFiles

	shards   [][seats.Count]string // by segment, the path at each seat
	contents map[string][]byte     // of all shards and logs
	rotten   map[string]bool       // on the disk that stays
	reviewed Gaps                  // the sum of all reviews
}

func newTrial(t *testing.T, random *rand.Rand) *trial {
	s := Store{Home: t.TempDir()}
	p, err := s.Apply(t.Context(), []string{t.TempDir(), t.TempDir()})
	must(t, err)
	errnos := []syscall.Errno{syscall.EIO, syscall.EBADMSG}
	tr := &trial{
		Store: s, t: t, random: random, before: p.Layout, r: Replacement{Old: p.Folders[0], Path: t.TempDir()},
		files:    &faultyFiles{bad: map[string]int64{}, errno: errnos[random.IntN(len(errnos))]},
		contents: map[string][]byte{}, rotten: map[string]bool{}, shards: make([][seats.Count]string, 2),
	}
	for _, seat := range p.Seats {
		tr.fill(seat)
		tr.harm(seat)
	}
	return tr
}

// fill gives a seat a shard in service, one in the trash, and an open log.
func (tr *trial) fill(seat seats.Seat) {
	ctx, volume, vault, row := tr.t.Context(), mainVolume(tr.before, seat), storetest.Vault("shop"), seat.Number-1
	marker, err := disk.ReadMarker(volume)
	must(tr.t, err)
	d, err := disk.Open(ctx, disk.Config{Dir: volume, Capacity: 1 << 30, Volume: marker.Volume})
	must(tr.t, err)
	for i := range tr.shards {
		g := storetest.NewSegment(tr.t, erasure.Code{K: 2, N: seats.Count}, 10*sectorSize, uint64(i))
		must(tr.t, d.Put(ctx, g.Key(vault, row), g.Descriptor, bytes.NewReader(g.Rows[row])))
		if i > 0 {
			must(tr.t, d.Discard(ctx, g.Key(vault, row), store.Reason{Release: storetest.Release("first"), Time: 1}))
		}
		for path := range shardFiles([]disk.Raw{disk.Raw(volume)}, vault, g.CID) {
			tr.shards[i][row] = path
		}
	}
	must(tr.t, d.Close())
	must(tr.t, os.MkdirAll(filepath.Dir(tr.logOf(seat)), 0o700))
	must(tr.t, os.WriteFile(tr.logOf(seat), bytes.Repeat([]byte(seat.Name()), sectorSize), 0o600))
	for _, path := range tr.dataOf(seat) {
		tr.contents[path], err = os.ReadFile(path)
		must(tr.t, err)
	}
}

func (tr *trial) logOf(seat seats.Seat) string {
	return filepath.Join(mainVolume(tr.before, seat), nodeconfig.LogsName, "vault", "lane", "log")
}

func (tr *trial) dataOf(seat seats.Seat) []string {
	return []string{tr.shards[0][seat.Number-1], tr.shards[1][seat.Number-1], tr.logOf(seat)}
}

// harm gives the old disk errors, and the other one damage that nothing has seen.
func (tr *trial) harm(seat seats.Seat) {
	isOld := seat.Folder == tr.r.Old.ID
	for _, path := range tr.dataOf(seat) {
		switch {
		case tr.random.IntN(3) > 0:
		case !isOld:
			tr.rotten[path] = true
			rotten := bytes.Clone(tr.contents[path])
			rotten[2*sectorSize]++
			must(tr.t, os.WriteFile(path, rotten, 0o600))
		case tr.random.IntN(8) == 0:
			tr.files.bad[filepath.Dir(path)] = wholeFile
		default:
			tr.files.bad[path] = tr.random.Int64N(5) + wholeFile
		}
	}
	switch {
	case !isOld:
	case tr.random.IntN(3) == 0:
		tr.r.Lost = append(tr.r.Lost, seat)
	case tr.random.IntN(3) == 0: // it cannot be moved
		tr.files.bad[filepath.Join(mainVolume(tr.before, seat), disk.MarkerName)] = 0
	}
}

// run is one command. A killed one does none of its cleaning up.
func (tr *trial) run() (wasKilled bool, err error) {
	defer func() {
		cause := recover()
		wasKilled = cause == killed
		if cause != nil && !wasKilled {
			panic(cause)
		}
	}()
	return false, tr.change(tr.t.Context(), func(l seats.Layout) error {
		e := &edit{Store: tr.Store, l: l, tell: func(string) {}, files: tr.files, reviewer: tr.review}
		return e.replace(tr.t.Context(), tr.r)
	})
}

func (tr *trial) review(_ context.Context, g Gaps) error {
	tr.reviewed = Gaps{tr.reviewed.Segments + g.Segments, tr.reviewed.Unknown || g.Unknown, tr.reviewed.Logs || g.Logs}
	return nil
}

// replace repeats the command through some mishaps, until it succeeds.
func (tr *trial) replace() {
	for mishaps := tr.random.IntN(4); ; mishaps-- {
		refused := false
		tr.files.steps, tr.files.mishap = -1, func() error { panic(killed) }
		if mishaps > 0 {
			tr.files.steps = 1 + tr.random.IntN(40)
		}
		if tr.random.IntN(2) == 0 {
			tr.files.mishap = func() error { refused = true; return syscall.EIO }
		}
		wasKilled, err := tr.run()
		ofNew, isOfNew := errors.AsType[NewDiskError](err)
		stuck, isStuck := errors.AsType[UnmovableError](err)
		l, unread := tr.Layout()
		must(tr.t, unread)
		switch {
		case refused != isOfNew, isOfNew && ofNew.Path != tr.r.Path:
			tr.t.Fatalf("the new disk has refused a write: %v; the run ends with %v", refused, err)
		case !wasKilled && err == nil:
			return
		case len(l.Losses) > 0:
			tr.t.Fatalf("a run that ends with %v has given up a seat", err)
		case isStuck:
			tr.r.Lost = append(tr.r.Lost, stuck.Seat)
		case !wasKilled && !isOfNew:
			tr.t.Fatal(err)
		}
	}
}

func (tr *trial) isUnlisted(path string) bool { return tr.files.bad[filepath.Dir(path)] == wholeFile }

func (tr *trial) isDamaged(path string) bool {
	_, isBad := tr.files.bad[path]
	return isBad || tr.isUnlisted(path)
}

// checkCopies wants every sector that the old disk can read on the new one, and nothing else of the runs there.
func (tr *trial) checkCopies() {
	l, err := tr.Layout()
	must(tr.t, err)
	for _, seat := range tr.before.In(tr.r.Old) {
		now := l.Seats[seat.Number-1]
		must(tr.t, checkSeat(l, now))
		for _, path := range tr.dataOf(seat) {
			if tr.files.bad[path] != wholeFile && !tr.isUnlisted(path) {
				tr.checkCopy(path, l.NodeDir(now)+strings.TrimPrefix(path, tr.before.NodeDir(seat)))
			}
		}
		left, err := filepath.Glob(l.NodeDir(now) + ".*")
		must(tr.t, err)
		if len(left) > 0 || exists(filepath.Join(l.NodeDir(now), asideName)) {
			tr.t.Errorf("%s has leftovers: %q", seat.Name(), left)
		}
	}
}

func (tr *trial) checkCopy(from, to string) {
	got, err := os.ReadFile(to)
	must(tr.t, err)
	want := bytes.Clone(tr.contents[from])
	if sector, isBad := tr.files.bad[from]; isBad {
		clear(want[sector*sectorSize:][:sectorSize])
	}
	if !bytes.Equal(got, want) {
		tr.t.Errorf("%s lacks bytes that the old disk can read", to)
	}
}

// checkReviews wants a review of each loss, and no alarm for shards that can be rebuilt.
func (tr *trial) checkReviews() {
	isLost := slices.ContainsFunc(tr.shards, func(paths [seats.Count]string) bool {
		intact := slices.DeleteFunc(slices.Clone(paths[:]), func(path string) bool { return tr.isDamaged(path) || tr.rotten[path] })
		return len(intact) < seats.Readable
	})
	switch isReported := tr.reviewed.Segments > 0; {
	case isReported && !isLost:
		tr.t.Error("a segment that can be rebuilt is called lost")
	case isLost && !isReported && !tr.reviewed.Unknown:
		tr.t.Error("a segment is lost without a review")
	}
	lacksLog := slices.ContainsFunc(tr.before.In(tr.r.Old), func(seat seats.Seat) bool { return tr.isDamaged(tr.logOf(seat)) })
	if lacksLog != tr.reviewed.Logs {
		tr.t.Errorf("a log is damaged: %v; the logs were reviewed: %v", lacksLog, tr.reviewed.Logs)
	}
}

func TestAReplacementLosesNothingThatTheOldDiskCanRead(t *testing.T) {
	seed := seeded.Seed(t)
	for i := range uint64(*replacements) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			tr := newTrial(t, rand.New(rand.NewPCG(seed, i)))
			tr.replace()
			tr.checkCopies()
			tr.checkReviews()
		})
	}
}

func TestAnInterruptedMoveHasTheLastCopyOfADiskThatHasDied(t *testing.T) {
	tr := newTrial(t, rand.New(rand.NewPCG(1, 0)))
	clear(tr.files.bad)
	e, seat := &edit{Store: tr.Store, l: tr.before}, tr.before.In(tr.r.Old)[0]
	f, err := e.admit(tr.r.Path, tr.r.Old)
	must(t, err)
	dir := filepath.Join(f.Dir(), seat.Name())
	must(t, e.newCopier().copyTree(t.Context(), tr.before.NodeDir(seat), dir, f))
	must(t, os.RemoveAll(tr.r.Old.Dir()))

	tr.r.Lost = tr.before.In(tr.r.Old)
	if err := tr.Replace(t.Context(), tr.r, func(string) {}); !errors.Is(err, ErrGaps) {
		t.Fatalf("without a review: %v", err)
	}
	tr.r.Review = acceptGaps
	must(t, tr.Replace(t.Context(), tr.r, func(string) {}))
	for _, path := range tr.dataOf(seat) {
		tr.checkCopy(path, dir+strings.TrimPrefix(path, tr.before.NodeDir(seat)))
	}
}

func TestAVolumeLeavesADiskThatCannotReadItsMarker(t *testing.T) {
	s, ctx := Store{Home: t.TempDir()}, t.Context()
	_, err := s.Apply(ctx, []string{t.TempDir()})
	must(t, err)
	must(t, s.Add(ctx, Addition{Path: t.TempDir(), VolumeOf: 1}, func(string) {}))
	l, err := s.Layout()
	must(t, err)
	must(t, s.configure(ctx, l, l.Seats[0]))
	r := Replacement{Old: l.Folders[1], Path: t.TempDir()}
	must(t, os.WriteFile(filepath.Join(volumePath(r.Old), shardsName, "shard"), []byte("the last one"), 0o600))

	faulty := &faultyFiles{bad: map[string]int64{filepath.Join(volumePath(r.Old), disk.MarkerName): 0}, errno: syscall.EIO}
	e := &edit{Store: s, l: l, tell: func(string) {}, files: faulty}
	must(t, e.replace(ctx, r))
	must(t, s.configure(ctx, e.l, e.l.Seats[0]))
	volume := volumePath(e.l.Folders[1])
	marker, err := disk.ReadMarker(volume)
	must(t, err)
	d, err := disk.Open(ctx, disk.Config{Dir: volume, Capacity: 1 << 30, Volume: marker.Volume})
	must(t, err)
	must(t, d.Close())
	if got, err := os.ReadFile(filepath.Join(volume, shardsName, "shard")); string(got) != "the last one" {
		t.Errorf("the shard is %q: %v", got, err)
	}
}
