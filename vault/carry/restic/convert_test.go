//go:build slow

package restic

import (
	"crypto/cipher"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/poly1305" //nolint:staticcheck // see key.go

	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
)

const shop = "/tmp/fixture/shop"

func TestBothVersionsConvert(t *testing.T) {
	effort.Slow(t)
	for _, version := range []string{"v1", "v2"} {
		r, all := fixture(t, version)
		m := newMemory(r)
		var trees []map[string]item
		for i, s := range all {
			items, err := m.take(t, s)
			must(t, err)
			if trees = append(trees, items); s.Time.Day() != 10+i {
				t.Errorf("%s: snapshot %d is of %v", version, i, s.Time)
			}
		}
		full, info := trees[6], all[2].describe()
		orders := full[shop+"/orders"]
		for what, ok := range map[string]bool{
			"description": info.Host == "till" && slices.Equal(info.Tags, []string{"nightly", "same"}) && string(info.Paths[0]) == shop,
			"content":     trees[1][shop+"/orders"].data == "one\n" && orders.data == "one\ntwo\n",
			"owner":       orders.UID == 4321 && orders.GID == 4322 && full[shop].User == "root",
			"modes":       orders.Mode == 0o4750 && full[shop+"/empty"].Mode == 0o3775,
			"time":        orders.MTime == snapshot.Time{981173106, 123456789},
			"attributes":  fmt.Sprintf("%q", orders.Xattrs) == `[{"user.a" ""} {"user.z" "\x00\xff"}]`,
			"hard link":   orders.Linked() && orders.Link == full[shop+"/odd/hard"].Link,
			"link":        string(full[shop+"/odd/soft"].Target) == "../orders",
			"raw link":    version == "v1" || string(full[shop+"/odd/raw"].Target) == "caf\xe9",
			"pipe":        full[shop+"/odd/pipe"].Type == snapshot.Fifo,
			"relative":    trees[7]["/shop/odd/-n"].data == "odd\n" && trees[8]["/orders"].data == orders.data,
			"stream":      trees[9]["/shop.sql"].data == "select 1\n",
			"names": every([]string{`a"b`, `a\b`, "line\nbreak", "caf\xe9", "café", " ", "\x1b[31m"},
				func(name string) bool { return full[shop+"/odd/"+name].data == "odd\n" }),
		} {
			if !ok {
				t.Errorf("%s: wrong %s", version, what)
			}
		}
	}
}

func packPath(r *Repository, id ID) string {
	return filepath.Join(r.dir, "data", id.String()[:2], id.String())
}

// plant adds a blob in a pack of its own, as one who has the password can.
func plant(t *testing.T, r *Repository, format string, args ...any) ID {
	p := fmt.Appendf(nil, format, args...)
	id := ID(sha256.Sum256(p))
	var mac [16]byte
	cipher.NewCTR(r.key.data, id[:16]).XORKeyStream(p, p)
	poly1305.Sum(&mac, p, r.key.oneTime(id[:16]))
	must(t, os.MkdirAll(filepath.Dir(packPath(r, id)), 0o700))
	must(t, os.WriteFile(packPath(r, id), slices.Concat(id[:16], p, mac[:]), 0o600))
	r.index.add(id, []blob{{ID: id, Length: uint32(len(p) + overhead)}})
	slices.SortFunc(r.index.blobs, byID)
	return id
}

func TestUnchangedDataIsReadOnce(t *testing.T) {
	r, all := fixture(t, "v2")
	data, m := plant(t, r, "%10000s", ""), newMemory(r)
	const tree = `{"nodes":[{"name":"a","type":"file","content":["%s"]},{"name":"%s","type":"file","content":["%[1]s"]},{"name":"z","type":"dir","subtree":"%[3]s"}]}`
	read := func(name string) int64 {
		_, err := m.take(t, Snapshot{Tree: plant(t, r, tree, data, name, all[9].Tree)})
		must(t, err)
		return m.read.Load()
	}
	first, same, renamed := read("b"), read("b"), read("c")
	if listing := int64(len(fmt.Sprintf(tree, data, "c", data))); first/10000 != 1 || same != 0 || renamed != listing {
		t.Errorf("read %d, %d and %d bytes", first, same, renamed)
	}
	clear(m.committed)
	if again := read("c"); again != first {
		t.Errorf("read %d of the %d bytes that the vault no longer has", again, first)
	}
}

func flip(t *testing.T, path string, at uint32) {
	p, err := os.ReadFile(path)
	must(t, err)
	p[at] ^= 1
	must(t, os.WriteFile(path, p, 0o600))
}

func TestDamageCostsOnlyItsSnapshots(t *testing.T) {
	for name, harm := range map[string]func(r *Repository, b *blob, pack string){
		"MAC":       func(_ *Repository, b *blob, pack string) { flip(t, pack, b.Offset+b.Length-1) },
		"truncated": func(_ *Repository, b *blob, _ string) { b.Offset += 1 << 20 },
		"too large": func(_ *Repository, b *blob, _ string) { b.Plain = 1 << 31 },
		"hash": func(r *Repository, b *blob, _ string) {
			other := r.index.copies(sha256.Sum256([]byte("odd\n")))[0]
			other.ID = b.ID
			*b = other
		},
	} {
		r, all := fixture(t, "v2")
		b, m := &r.index.copies(sha256.Sum256([]byte("one\n")))[0], newMemory(r)
		harm(r, b, packPath(r, r.index.packs[b.pack]))
		for i, s := range all {
			_, err := m.take(t, s)
			var u unreadable
			if hit := i == 1 || i == 2; hit != (err != nil) || hit && (!errors.As(err, &u) || u.path != shop+"/orders") {
				t.Errorf("%s: snapshot %d: %v", name, i, err)
			}
		}
	}
}

func TestHostileTreesAreRefused(t *testing.T) {
	r, _ := fixture(t, "v2")
	deep := plant(t, r, `{}`)
	wide := deep
	for range snapshot.MaxLevels + 1 {
		deep = plant(t, r, `{"nodes":[{"name":"a","type":"dir","subtree":"%s"}]}`, deep)
	}
	for range 40 {
		wide = plant(t, r, `{"nodes":[{"name":"a","type":"dir","subtree":"%s"},{"name":"b","type":"dir","subtree":"%[1]s"}]}`, wide)
	}
	for want, tree := range map[string]ID{
		"too deeply": deep, "too many files": wide,
		"points elsewhere": plant(t, r, `{"nodes":[{"name":"..","type":"file"}]}`),
		"one path element": plant(t, r, `{"nodes":[{"name":"a\\x2fb","type":"file"}]}`),
		"twice":            plant(t, r, `{"nodes":[{"name":"a","type":"file"},{"name":"\\x61","type":"fifo"}]}`),
		"no pack has":      plant(t, r, `{"nodes":[{"name":"a","type":"dir"}]}`),
	} {
		if _, err := newMemory(r).take(t, Snapshot{Tree: tree}); !errors.As(err, new(unreadable)) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestDevicesAndWindowsEntries(t *testing.T) {
	r, _ := fixture(t, "v2")
	m := newMemory(r)
	tree := plant(t, r, `{"nodes":[{"name":"a","type":"irregular"},{"name":"b","type":"file","generic_attributes":{"windows.file_attributes":2}},{"name":"c","type":"dev","device":%d}]}`, 0x110305)
	items, err := m.take(t, Snapshot{Tree: tree})
	must(t, err)
	if c, dropped := items["/c"], m.droppedIn(tree); len(items) != 2 || c.Type != snapshot.Block || c.Dev != 259<<32|261 || dropped != (Dropped{Irregular: 1, Windows: 1}) {
		t.Errorf("%+v, %+v", items, dropped)
	}
}

// On macOS a resource fork is an attribute of any size, and some file systems list a name twice.
func TestAttributesCostNoSnapshot(t *testing.T) {
	r, _ := fixture(t, "v2")
	m := newMemory(r)
	sub := plant(t, r, `{"nodes":[
		{"name":"font","type":"file","extended_attributes":[{"name":"com.apple.ResourceFork","value":"%s"},{"name":"user.a"}]},
		{"name":"twice","type":"file","extended_attributes":[{"name":"user.a"},{"name":"user.a"}]}]}`, strings.Repeat("AAAA", 1<<19))
	tree := plant(t, r, `{"nodes":[{"name":"d","type":"dir","subtree":"%s"}]}`, sub)
	items, err := m.take(t, Snapshot{Tree: tree})
	must(t, err)
	for _, path := range []string{"/d/font", "/d/twice"} {
		if got := fmt.Sprintf("%.20q", items[path].Xattrs); got != `[{"user.a" ""}]` {
			t.Errorf("%s has %s", path, got)
		}
	}
	if dropped := m.droppedIn(tree); dropped != (Dropped{Xattrs: 1}) {
		t.Errorf("%+v", dropped)
	}
}
