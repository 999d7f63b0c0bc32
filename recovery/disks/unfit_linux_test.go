package disks

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/disk"
)

// sparse makes a file that stores only its first byte.
func (r *rack) sparse(path string, size int64) {
	r.put(path, []byte{1})
	if err := os.Truncate(path, size); err != nil {
		r.t.Fatal(err)
	}
}

// warned returns the volumes, and what they will have warned of.
func (r *rack) warned() (*Set, *strings.Builder) {
	set, said := r.find(r.dir), &strings.Builder{}
	set.cfg.Warn = func(format string, args ...any) { fmt.Fprintf(said, format+"\n", args...) }
	return set, said
}

func TestForeignFilesAreSkippedAndNamed(t *testing.T) {
	r, to := newRack(t, 600).write(), t.TempDir()
	v := Volume{Dir: filepath.Join(r.dir, "foreign")}
	in := func(name string) string { return filepath.Join(v.Ledger(r.vault), "entry", name) }
	r.sparse(in("sparse"), 2*maxHoles)
	r.sparse(in("huge"), MaxFile+1)
	r.sparse(v.Book(), 1<<40)
	r.sparse(in("small"), 8<<20)
	r.put(in("0"), []byte("one file"))
	err := errors.Join(syscall.Mkfifo(in("pipe"), 0o600), syscall.Mkfifo(v.Votes(), 0o600))
	for i := range maxCopies {
		err = errors.Join(err, os.Link(in("0"), in(fmt.Sprint(i+1))))
	}
	if err != nil {
		t.Fatal(err)
	}
	skipped := []string{in("sparse"), in("huge"), v.Book(), in("pipe"), v.Votes(), in(fmt.Sprint(maxCopies))}
	for range 2 {
		set, said := r.warned()
		if got, err := set.CopyTo(t.Context(), to, []ident.CID{r.vault}); err != nil || got.Damaged != int64(len(skipped)) {
			t.Fatalf("%+v, %v", got, err)
		}
		for _, path := range skipped {
			if strings.Count(said.String(), "skipped "+path+":") != 1 {
				t.Errorf("%s is not named once in:\n%s", path, said)
			}
		}
	}
	var size, used int64
	filepath.Walk(to, func(_ string, info fs.FileInfo, _ error) error {
		size, used = size+info.Size(), used+512*info.Sys().(*syscall.Stat_t).Blocks
		return nil
	})
	if size < 8<<20 || used > 1<<20 {
		t.Errorf("the copies have %d bytes and use %d", size, used)
	}
	if err := r.read(to); err != nil {
		t.Error(err)
	}
}

func TestSparseShards(t *testing.T) {
	r := newRack(t, 600)
	clear(r.files[4:])
	// A wrong bit in a file's length costs nothing.
	if err := errors.Join(os.Truncate(r.write().path(0), 1<<40), r.read(r.dir)); err != nil {
		t.Error(err)
	}
	row := ident.SumRaw(nil)
	d := erasure.Descriptor{V: 1, K: 1, N: 2, Size: erasure.MaxSegment, Shards: []ident.CID{row, row}}
	path := disk.Raw(filepath.Join(r.dir, "foreign")).Shard(store.Key{Vault: r.vault, Segment: d.CID()})
	r.sparse(path, MaxFile)
	set, said := r.warned()
	h := holder{shelf: set.Shelf(t.Context(), r.vault, func(ident.CID) []byte { return d.Encode() })}
	_, err := h.Range(t.Context(), shardrpc.Ref{Segment: d.CID()}, row, 0, 0, 1, nil)
	if err == nil || set.BytesRead() > 0 || !strings.Contains(said.String(), path) {
		t.Errorf("%v after %d bytes; warnings: %s", err, set.BytesRead(), said)
	}
}

func TestInflatedLedgerFiles(t *testing.T) {
	r := newRack(t, 600).write()
	set, honest, foreign := r.find(r.dir), filepath.Join(r.dir, "entry"), t.TempDir()
	r.put(honest, []byte(strings.Repeat("x", 2*smallFile)))
	r.sparse(filepath.Join(foreign, "holes"), maxHoles)
	for i := range 3 * maxCopies {
		r.link(honest, filepath.Join(foreign, fmt.Sprint(i)))
	}
	for e := range set.List(foreign) {
		set.ReadFile(filepath.Join(foreign, e.Name()), MaxFile)
	}
	if _, err := set.ReadFile(honest, MaxFile); err != nil || set.BytesRead() != (maxCopies+1)*2*smallFile {
		t.Errorf("%d bytes were read; %v", set.BytesRead(), err)
	}
}

// Following every link would list 27 million folders.
func TestLinksBackAreNotFollowed(t *testing.T) {
	r := newRack(t, 600).write()
	for i := range 300 {
		r.link("..", filepath.Join(r.dir, fmt.Sprint(i), "volume"))
	}
	if got := r.find(r.dir).Volumes; len(got) != 8 || got[0].Dir != filepath.Join(r.dir, "disk-0") {
		t.Errorf("%d volumes, the first at %s", len(got), got[0].Dir)
	}
}
