//go:build slow

package vault_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/view/past"
)

var (
	findEntries   = flag.Int("find-entries", 1_000_000, "files in each snapshot of BenchmarkFind")
	findSnapshots = flag.Int("find-snapshots", 100, "snapshots of BenchmarkFind")
)

// BenchmarkFind opens a vault without a cache and searches all snapshots. Every file has its own chunk,
// a folder has 100 files, and each snapshot after the first rewrites ten folders.
func BenchmarkFind(b *testing.B) {
	m := clienttest.CreateVault(b, clienttest.NewNetwork(b, 4, 4))
	s := m.Open()
	if _, err := s.Begin(b.Context()); err != nil {
		b.Fatal(err)
	}
	shop := benchShop{b: b, folders: make([]snapshot.Node, *findEntries/100)}
	for shop.day = range *findSnapshots {
		info := snapshot.Snapshot{Host: "shop", Paths: [][]byte{[]byte("/")}, Carried: &snapshot.Carried{
			Why: snapshot.Imported, From: fmt.Sprint(shop.day), Time: snapshot.Time{int64(1e9 + shop.day)},
		}}
		if _, err := backuprun.Run(b.Context(), s, backuprun.Backup{Program: "benchmark", Carry: &backuprun.Carry{Info: info, Write: shop.write}}); err != nil {
			b.Fatal(err)
		}
	}
	s.Close()
	names, _ := snapshot.NewMatcher([]string{"*-00007-07.pdf"}, nil)
	for b.Loop() {
		if err := os.RemoveAll(m.Home.Cache); err != nil {
			b.Fatal(err)
		}
		s := m.Open()
		if _, err := s.Replica.Sync(b.Context()); err != nil {
			b.Fatal(err)
		}
		snaps, err := s.Catalog.Snapshots(b.Context(), catalog.Filter{})
		slices.Reverse(snaps)
		hits := 0
		past.Reader{
			Open: func(ctx context.Context, snap catalog.Snapshot) (past.Data, error) {
				return s.Catalog.Read(ctx, snap, nil)
			},
			Failed: func(_ catalog.Snapshot, path string, err error) { b.Fatal(path, err) },
		}.Find(b.Context(), snaps, past.Query{Names: names}, func(*catalog.Snapshot, past.Match) { hits++ })
		if s.Close(); hits != *findSnapshots {
			b.Fatal(hits, err)
		}
	}
}

// benchShop writes trees without files on a disk.
type benchShop struct {
	b       *testing.B
	day     int
	folders []snapshot.Node
}

func (s *benchShop) write(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error) {
	dir := func(number int, nodes []snapshot.Node) snapshot.Node {
		id, err := to.Tree(ctx, wire.MustEncode(map[string]any{"v": 1, "nodes": nodes}))
		if err != nil {
			s.b.Fatal(err)
		}
		return snapshot.Node{Name: fmt.Appendf(nil, "%05d", number), Type: snapshot.Dir, Tree: id}
	}
	for i, old := range s.folders {
		if s.day > 0 && (i+s.day)%max(1, len(s.folders)/10) != 0 {
			if _, ok := to.Reuse(seal.KindTree, old.Tree); ok {
				continue
			}
		}
		var files []snapshot.Node
		for k := range 100 {
			name, at := fmt.Sprintf("invoice-%05d-%02d.pdf", i, k), snapshot.Time{int64(1e9 + s.day), int64(i * k)}
			c, err := to.File(ctx, strings.NewReader(fmt.Sprint(name, s.day)))
			if err != nil {
				return seal.ChunkID{}, snapshot.Stats{}, err
			}
			files = append(files, snapshot.Node{
				Name: []byte(name), Type: snapshot.File, Mode: 0o644, MTime: at, CTime: at, Inode: int64(i*100 + k),
				UID: 1000, GID: 1000, User: "shop", Group: "shop", Size: c.Size, Content: c.Rows,
			})
		}
		s.folders[i] = dir(i, files)
	}
	var top []snapshot.Node
	for group := range slices.Chunk(s.folders, 100) {
		top = append(top, dir(len(top), group))
	}
	return dir(0, top).Tree, snapshot.Stats{Files: int64(100 * len(s.folders))}, nil
}
