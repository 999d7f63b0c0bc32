//go:build slow

package download_test

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"holdfast/erasure/parity"
	"holdfast/internal/dev/seeded"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/recovery/disks"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
)

// badBlock is one block of a copy in a folder that the disk cannot read.
type badBlock struct {
	remote.Store
	name     string
	from, to int64
}

// failing is a file with that block.
type failing struct {
	disks.File
	badBlock
}

func (f failing) ReadAt(p []byte, off int64) (int, error) {
	if off < f.to && off+int64(len(p)) > f.from {
		return 0, &fs.PathError{Op: "read", Path: f.name, Err: syscall.EIO}
	}
	return f.File.ReadAt(p, off)
}

func (b badBlock) open(path string) (disks.File, error) {
	f, err := disks.OpenRegular(path)
	if err == nil && strings.HasSuffix(filepath.ToSlash(path), "/copy/"+b.name) {
		f = failing{f, b}
	}
	return f, err
}

// failingDisk is a Store with that block.
type failingDisk struct {
	badBlock
	dir string
}

func (d failingDisk) Get(_ context.Context, v remote.Version, offset, length int64) (io.ReadCloser, error) {
	f, err := d.open(filepath.Join(d.dir, v.Name))
	if length == remote.ToEnd {
		length = v.Size - offset
	}
	return struct {
		io.Reader
		io.Closer
	}{io.NewSectionReader(f, offset, length), f}, err
}

// Whichever file has a bad block, with wrong bytes or a read error, both files come back: in place, and by a download.
func (h history) badBlockInEachFile(t *testing.T) {
	dir, random := filepath.Join(t.TempDir(), "copy"), rand.New(rand.NewPCG(seeded.Seed(t), 0))
	put := func(name string, content []byte) {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	all := maps.Clone(h.second)
	all[layout.Marker] = []byte("holdfast off-site copy")
	for name, content := range all {
		put(name, content)
	}
	address, err := remote.ParseAddress(dir)
	must(t, err)
	conn, err := remote.Open(address, remote.Credentials{}, remote.Options{})
	must(t, err)
	defer conn.Close()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		size := int64(len(all[name]))
		blocks := []int64{random.Int64N(parity.Blocks(size))}
		if strings.HasPrefix(name, "shards/") && strings.HasSuffix(name, ".0") { // also the header, and the hash tree
			blocks = slices.Compact(append(blocks, 0, parity.Blocks(size)-1))
		}
		for _, block := range blocks {
			bad := badBlock{conn, name, block * parity.BlockSize, min(size, (block+1)*parity.BlockSize)}
			inPlace := random.IntN(2) == 0
			t.Logf("block %d of %s", block, name)
			h.recoverPast(t, failingDisk{bad, dir}, inPlace)
			wrong := bytes.Clone(all[name])
			copy(wrong[bad.from:bad.to], bytes.Repeat([]byte{byte(random.IntN(2))}, parity.BlockSize))
			put(name, wrong)
			h.recoverPast(t, failingDisk{badBlock{Store: conn}, dir}, !inPlace)
			put(name, all[name])
		}
	}
}

func (h history) recoverPast(t *testing.T, d failingDisk, inPlace bool) {
	t.Helper()
	key, ctx := offline.Config{Entropy: h.kit.Entropy, Offsite: true, Scratch: t.TempDir()}, t.Context()
	var err error
	if inPlace {
		key.Disks, err = disks.Find(ctx, disks.Config{From: []string{d.dir}, Open: d.open, Warn: t.Logf})
		must(t, err)
		defer key.Disks.Close()
	} else {
		var c *download.Copy
		c, ctx, err = download.Open(ctx, download.Config{Store: d, Dir: t.TempDir(), Key: key, Warn: t.Logf})
		must(t, err)
		defer c.Close()
		key.Disks = c.Disks
	}
	v, err := offline.Open(ctx, key)
	must(t, err)
	defer v.Close()
	choice, err := v.Newest(ctx)
	if must(t, err); choice.Newer.Any() || len(v.Snapshots) != 2 || v.Snapshots[1].Proof != offline.Certified {
		t.Fatalf("in place %t: %+v", inPlace, v.Findings)
	}
	src := v.Read(nil)
	defer src.Close()
	for _, file := range []string{filepath.Join(h.source, "a"), filepath.Join(h.source, "b")} {
		var got bytes.Buffer
		err := snapshot.Dump(ctx, src, v.Snapshots[1].Info.Root, snapshot.PathIn(file), &got)
		if want, _ := os.ReadFile(file); err != nil || !bytes.Equal(got.Bytes(), want) {
			t.Fatalf("in place %t: %s differs: %v", inPlace, file, err)
		}
	}
}
