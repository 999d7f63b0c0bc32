//go:build slow

package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// rescueCase is a stopped network with a vault of code 2/4: a backup, a hold, a rotation of the key,
// a second backup, a stream and an object.
type rescueCase struct {
	rescuer
	dir, net, kit, source string
	stream, object        []byte
	snapshot              string // the second backup
}

// fillOddly makes a tree with every kind of node that needs no privileges.
func fillOddly(t *testing.T, dir string) {
	t.Helper()
	in := func(name string) string { return filepath.Join(dir, name) }
	must(t, errors.Join(os.MkdirAll(in("many"), 0o755), os.Mkdir(in("empty"), 0o750|fs.ModeSticky)))
	for i := range 700 { // enough for a directory in parts
		must(t, os.WriteFile(in(fmt.Sprint("many/", i)), fmt.Append(nil, i), 0o644))
	}
	must(t, errors.Join(
		os.WriteFile(in("noise"), noise(3<<20, 1), 0o640),
		os.WriteFile(in("text"), bytes.Repeat([]byte("compressible "), 1000), 0o444),
		os.WriteFile(in("not \xff UTF-8 \x1b[2J\n"), nil, 0o600),
		os.WriteFile(in("hole"), nil, 0o600), os.Truncate(in("hole"), 1<<20),
		os.Link(in("noise"), in("many/hard")), os.Symlink("../nowhere", in("link")),
		unix.Mkfifo(in("fifo"), 0o640), os.Chmod(in("hole"), 0o755|fs.ModeSetuid),
		os.Chtimes(in("text"), time.Time{}, time.Unix(-86400, 5)),
	))
	if err := unix.Setxattr(in("noise"), "user.note", []byte("kept"), 0); !errors.Is(err, unix.ENOTSUP) {
		must(t, err)
	}
	f, err := os.Create(in("sparse"))
	must(t, err)
	_, first := f.WriteAt(noise(5000, 2), 1<<20)
	_, second := f.WriteAt(noise(5000, 3), 5<<20)
	must(t, errors.Join(first, second, f.Truncate(8<<20), f.Close()))
}

// stored repeats a backup or put that a busy machine left incomplete: see complete.
func (w *World) stored(t *testing.T, args ...string) Report {
	t.Helper()
	for p := newPatience(); ; {
		r, err := w.Machine.Run(t.Context(), args...)
		must(t, err)
		if r.Code == 0 && r.Complete {
			return r
		}
		if !r.Was(0, 4, 20) || !p.lasts(int64(r.Durability.MinShards), int64(r.Acked)) {
			t.Fatalf("%s: %v", args[0], r)
		}
		w.Machine.awaitRepair(t, r)
	}
}

func newRescueCase(t *testing.T) rescueCase {
	t.Helper()
	c := rescueCase{rescuer: newRescuer(t), dir: t.TempDir(), stream: noise(70000, 4), object: noise(900, 5)}
	run := func(m Machine, args ...string) string {
		var out strings.Builder
		r, err := m.Do(t.Context(), Call{Args: args, Stdout: &out})
		wantCode(t, r, err, 0)
		return out.String()
	}
	guardian, create := Machine{Program: program, Dir: t.TempDir()}, []string{"--threshold", "2", "--phrase-out", c.in("words")}
	for _, key := range []string{"anna.key", "ben.key", "cleo.key"} {
		run(guardian, "guardian", "init", "--key", c.in(key))
		create = append(create, "--guardian", c.in(key+".pub"))
	}
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Code: "2/4", Create: create})
	c.net, c.kit, c.source = w.Net.Dir(), w.Kit, c.in("source")
	fillOddly(t, c.source)
	run(w.Machine, "hold", w.stored(t, "backup", c.source).Snapshot, "--until", "1y")
	run(w.Machine, "vault", "change", "--rotate", "--phrase-file", c.kit)
	must(t, errors.Join(os.WriteFile(c.source+"/later", noise(9000, 6), 0o644), os.WriteFile(c.in("object"), c.object, 0o600)))
	c.snapshot = w.stored(t, "backup", c.source).Snapshot[:8]
	w.completeStream(t, c.stream)
	w.stored(t, "put", c.in("object"))

	kit, err := os.ReadFile(c.kit)
	must(t, err)
	vault := string(regexp.MustCompile(`\nvault: (\w+)`).FindSubmatch(kit)[1])
	share := run(guardian, "guardian", "share", "show", "--key", c.in("ben.key"), "--vault", vault, "--bootstrap", w.Net.BootstrapFile())
	must(t, os.WriteFile(c.in("ben.txt"), []byte(share), 0o600))
	must(t, w.Close())
	return c
}

func (c rescueCase) in(name string) string { return filepath.Join(c.dir, name) }

// copies returns copies of some nodes' volumes.
func (c rescueCase) copies(t *testing.T, nodes ...int) (dirs []string) {
	t.Helper()
	for _, volume := range volumes(c.net, nodes...) {
		dir := t.TempDir()
		for _, folder := range []string{"ledger", "shards"} {
			must(t, os.CopyFS(filepath.Join(dir, folder), os.DirFS(filepath.Join(volume, folder))))
		}
		dirs = append(dirs, dir)
	}
	return dirs
}

func matching(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("nothing matches %s: %v", pattern, err)
	}
	return paths
}

// wantSource compares an extracted snapshot with the source.
func (c rescueCase) wantSource(t *testing.T, target string) {
	t.Helper()
	got := filepath.Join(target, c.source)
	_, err := testnet.Compare(t.Context(), c.source, got)
	must(t, err)
	var noise, hard, sparse unix.Stat_t
	must(t, errors.Join(unix.Stat(got+"/noise", &noise), unix.Stat(got+"/many/hard", &hard), unix.Stat(got+"/sparse", &sparse)))
	if noise.Ino != hard.Ino || noise.Nlink != 2 || sparse.Blocks*512 >= sparse.Size {
		t.Errorf("hard links %+v and %+v, sparse file %+v", noise, hard, sparse)
	}
	want, have := make([]byte, 8), make([]byte, 8)
	if _, err := unix.Getxattr(c.source+"/noise", "user.note", want); err == nil {
		if _, err := unix.Getxattr(got+"/noise", "user.note", have); err != nil || !bytes.Equal(have, want) {
			t.Errorf("attribute %q, %v", have, err)
		}
	}
}

// wantAll checks the result of extract all: everything after the rotation is compared.
func (c rescueCase) wantAll(t *testing.T, target string) {
	t.Helper()
	if n := len(matching(t, target+"/*")); n < 4 {
		t.Errorf("%d snapshots, want 4", n)
	}
	c.wantSource(t, strings.TrimSuffix(matching(t, target+"/*"+c.source+"/later")[0], c.source+"/later"))
	wantFile(t, matching(t, target+"/*/stream")[0], c.stream)
	wantFile(t, matching(t, target+"/*/object")[0], c.object)
}

// Every segment needs decoding on at least one of the two pairs of disks.
func (c rescueCase) wordsAndTwoDisks(t *testing.T) {
	target := t.TempDir()
	words, err := os.ReadFile(c.in("words"))
	must(t, err)
	c.stdin = string(words)
	c.run(t, 0, volumes(c.net, 1, 2), "--phrase-file", "-", "extract", "all", target)
	c.wantAll(t, target)
}

func (c rescueCase) sharesAndTheOtherDisks(t *testing.T) {
	target := t.TempDir()
	c.run(t, 0, volumes(c.net, 3, 4), "--share", c.in("ben.txt"), "--share", c.in("cleo.key"), "extract", c.snapshot, target)
	c.wantSource(t, target)
}

// The disks have only the first charter and no entry. The third has a bad bit in each shard.
func (c rescueCase) damagedShardsAndNoEntries(t *testing.T) {
	disks, target := c.copies(t, 1, 2, 3), t.TempDir()
	for _, disk := range disks {
		for _, path := range append(matching(t, disk+"/ledger/*/entry"), append(matching(t, disk+"/ledger/*/charter/2*"), disk+"/ledger/member.db")...) {
			must(t, os.RemoveAll(path))
		}
	}
	for _, path := range matching(t, disks[2]+"/shards/*/*/*/*") {
		p, err := os.ReadFile(path)
		must(t, err)
		p[len(p)/2] ^= 1
		must(t, os.WriteFile(path, p, 0o600))
	}
	c.run(t, 0, disks, "--phrase-file", c.kit, "extract", "all", target)
	c.wantAll(t, target)
	for _, path := range matching(t, disks[2]+"/shards/*/*/*/*") {
		must(t, os.Truncate(path, 1000))
	}
	_, said := c.run(t, 1, disks[1:], "--phrase-file", c.kit, "snapshots")
	wantText(t, said, "the shard is damaged", "too few intact shards (1)", "INCOMPLETE")
}

// The first backup's data segment is the only large one.
func (c rescueCase) lostSegment(t *testing.T) {
	disks, target := c.copies(t, 1, 4), t.TempDir()
	for _, path := range matching(t, disks[0]+"/shards/*/*/*/*") {
		if info, err := os.Stat(path); err == nil && info.Size() > 1<<20 {
			must(t, os.Truncate(path, 1<<20))
		}
	}
	_, said := c.run(t, 1, disks, "--phrase-file", c.kit, "extract", c.snapshot, target)
	wantText(t, said, "/noise: not restored: 3145728 bytes are in no readable segment")
	wantFile(t, target+c.source+"/later", noise(9000, 6))
	if _, err := os.Lstat(target + c.source + "/noise"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an incomplete file has its name: %v", err)
	}
}

func (c rescueCase) refusals(t *testing.T) {
	disks := volumes(c.net, 1, 2)
	must(t, os.WriteFile(c.in("other"), []byte(strings.Repeat("abandon ", 23)+"art"), 0o600))
	for want, args := range map[string][]string{
		"the words open no vault": {"--phrase-file", c.in("other"), "snapshots"},
		"too few shares":          {"--share", c.in("ben.txt"), "--share", c.in("ben.key"), "snapshots"},
		"must stay unchanged":     {"--phrase-file", c.kit, "extract", "all", disks[0] + "/out"},
		"not an empty folder":     {"--phrase-file", c.kit, "extract", "all", c.dir},
	} {
		_, said := c.run(t, 2, disks, args...)
		wantText(t, said, want)
	}
}

func TestRescueReaderOpensFreshData(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	c := newRescueCase(t)
	t.Run("words and two disks", c.wordsAndTwoDisks)
	t.Run("shares and the other disks", c.sharesAndTheOtherDisks)
	t.Run("damaged shards and no entries", c.damagedShardsAndNoEntries)
	t.Run("lost segment", c.lostSegment)
	t.Run("refusals", c.refusals)
}
