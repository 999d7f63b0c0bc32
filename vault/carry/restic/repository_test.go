//go:build slow

package restic

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestPackHeadersReplaceADamagedIndex(t *testing.T) {
	for _, version := range []string{"v1", "v2"} {
		r, _ := fixture(t, version)
		files, err := r.list("index")
		must(t, err)
		for _, id := range files {
			flip(t, filepath.Join(r.dir, "index", id.String()), 20)
		}
		before, warned := r.index, 0
		must(t, r.loadIndex(t.Context(), func(error) { warned++ }))
		if warned != len(files) {
			t.Errorf("%d warnings for %d files", warned, len(files))
		}
		for _, b := range before.blobs {
			_, err := r.readBlob(b.ID, maxDocument)
			must(t, err)
		}
	}
}

func TestSnapshotUnderAnotherNameIsDamaged(t *testing.T) {
	r, all := fixture(t, "v2")
	dir := filepath.Join(r.dir, "snapshots")
	must(t, os.Rename(filepath.Join(dir, all[3].ID.String()), filepath.Join(dir, all[4].ID.String())))
	got, err := r.Snapshots(t.Context(), all[0].ID.Short(), all[4].ID.Short())
	if err != nil || len(got) != 2 || got[0].ID != all[4].ID || !errors.Is(got[0].Err, ErrDamaged) || got[1].Err != nil {
		t.Errorf("%+v, %v", got, err)
	}
	if _, err := r.Snapshots(t.Context(), ""); !errors.Is(err, ErrNoSnapshot) {
		t.Errorf("an ambiguous ID: %v", err)
	}
}

func TestCostlyKeysAreRefused(t *testing.T) {
	for _, cost := range []string{`"N":2097152,"r":8,"p":1`, `"N":1048576,"r":8,"p":9`, `"N":2,"r":1,"p":9999999`, `"N":4611686018427387904,"r":4,"p":1`, `"N":2,"r":0,"p":1`} {
		if _, err := parseKeyFile([]byte(`{"kdf":"scrypt",` + cost + `}`)); !errors.Is(err, ErrUnsupported) {
			t.Errorf("%s: %v", cost, err)
		}
	}
}

func FuzzParsers(f *testing.F) {
	f.Add([]byte(`{"nodes":[{"name":"caf\\xe9","type":"symlink","mode":134218239,"mtime":"2021-03-11T12:00:00Z","linktarget":"a"},{"name":"a","type":"dev","device":2049}]}`))
	f.Add([]byte(`{"kdf":"scrypt","N":32768,"r":8,"p":5,"salt":"AAAA","data":"AAAA"}`))
	f.Add(slices.Concat([]byte{0, 36}, make([]byte, 35), []byte{3, 50}, make([]byte, 39)))
	f.Fuzz(func(t *testing.T, p []byte) {
		nodes, _ := parseTree(p)
		for i, n := range nodes {
			if m := n.metadata(); i > 0 && nodes[i-1].Name >= n.Name || m.Mode&^0o7777 != 0 || m.Dev < 0 {
				t.Errorf("node %d: %+v", i, m)
			}
		}
		if k, err := parseKeyFile(p); err == nil && 128*float64(k.N)*float64(k.R) > maxScryptMemory {
			t.Errorf("accepted %+v", k)
		}
		blobs, _ := parseHeader(p)
		var end int64
		for _, b := range blobs {
			if int64(b.Offset) != end {
				t.Errorf("a blob at %d follows one that ends at %d", b.Offset, end)
			}
			end += int64(b.Length)
		}
	})
}
