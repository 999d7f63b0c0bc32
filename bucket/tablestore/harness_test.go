package tablestore_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/internal/dev/effort"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

var twoOfFour = erasure.Code{K: 2, N: 4}

// inVault runs a test on a vault at 2/4 with so many nodes, in synthetic time.
func inVault(t *testing.T, nodes int, test func(*testing.T, *memvault.Vault)) {
	memvault.Bubble(t, func(t *testing.T) { test(t, memvault.New(twoOfFour, nodes)) })
}

// gateway is one process.
type gateway struct {
	*tablestore.Store
	t      testing.TB
	client *memvault.Client
	dir    string
	ended  bool
}

type option func(*tablestore.Config)

func in(dir string) option { return func(c *tablestore.Config) { c.Dir = dir } }

func withWords(v *memvault.Vault) option { return func(c *tablestore.Config) { c.Owner = v.Owner } }

func tryStart(t testing.TB, client *memvault.Client, options ...option) (*gateway, error) {
	cfg := tablestore.Config{Ledger: client, Device: client.Device}
	for _, o := range options {
		o(&cfg)
	}
	if cfg.Dir == "" {
		cfg.Dir = t.TempDir()
	}
	s, err := tablestore.Open(t.Context(), cfg)
	if err != nil {
		return nil, err
	}
	g := &gateway{Store: s, t: t, client: client, dir: cfg.Dir}
	t.Cleanup(g.kill)
	return g, nil
}

func start(t testing.TB, v *memvault.Vault, device byte, options ...option) *gateway {
	t.Helper()
	g, err := tryStart(t, v.Client(device), options...)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// kill ends the process without another call.
func (g *gateway) kill() {
	if !g.ended {
		g.ended = true
		g.client.CrashAfter(0)
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_ = g.Close(ctx)
	}
}

func (g *gateway) stop() {
	g.t.Helper()
	g.ended = true
	if err := g.Close(g.t.Context()); err != nil {
		g.t.Fatal(err)
	}
}

func (g *gateway) tryPut(key string, content []byte) error {
	u := g.NewUpload()
	defer u.Close()
	for p := range slices.Chunk(content, table.ChunkSize) {
		if err := u.Add(g.t.Context(), p); err != nil {
			return err
		}
	}
	return g.name(key, u)
}

func (g *gateway) name(key string, u table.Upload) error {
	return g.Update(g.t.Context(), func(tx table.Tx) error {
		tx.Put(table.Row{Key: []byte(key), Chunks: tx.Chunks(u)})
		return nil
	})
}

func (g *gateway) tryDelete(key string) error {
	return g.Update(g.t.Context(), func(tx table.Tx) error { tx.Delete([]byte(key)); return nil })
}

// objects is the content of a table, by key.
type objects map[string][]byte

// put stores so many random bytes, and notes them.
func (o objects) put(g *gateway, key string, size int) {
	g.t.Helper()
	o[key] = noise(size)
	if err := g.tryPut(key, o[key]); err != nil {
		g.t.Fatalf("put %s: %v (%+v)", key, err, g.Stats())
	}
}

func noise(size int) []byte {
	p := make([]byte, size)
	var seed [32]byte
	copy(seed[:], fmt.Sprint(rand.Uint64())) // the bytes only have to differ
	_, _ = rand.NewChaCha8(seed).Read(p)
	return p
}

func (g *gateway) commit() tablestore.Commit {
	g.t.Helper()
	c, err := g.Commit(g.t.Context())
	if err != nil {
		g.t.Fatal(err)
	}
	return c
}

func readAll(ctx context.Context, r table.Reader) (objects, error) {
	var rows []table.Row
	err := r.View(ctx, func(v table.View) error {
		for row, err := range v.Scan(nil) {
			if err != nil {
				return err
			}
			rows = append(rows, row)
		}
		return nil
	})
	all := objects{}
	for i := 0; i < len(rows) && err == nil; i++ {
		var content []byte
		err = r.Read(ctx, rows[i].Chunks, func(_ int, p []byte) error { content = append(content, p...); return nil })
		all[string(rows[i].Key)] = content
	}
	return all, err
}

func (o objects) equal(p objects) bool { return maps.EqualFunc(o, p, bytes.Equal) }

// areIn checks that a table has exactly these objects.
func (o objects) areIn(t testing.TB, r table.Reader) {
	t.Helper()
	if got, err := readAll(t.Context(), r); err != nil || !o.equal(got) {
		t.Fatalf("the table has %d objects, and not the %d that were stored: %v", len(got), len(o), err)
	}
}

// areInVault checks what a machine without any local state finds.
func (o objects) areInVault(t testing.TB, v *memvault.Vault) {
	t.Helper()
	s, err := tablestore.OpenNewest(t.Context(), v.Client(9), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	o.areIn(t, s)
}

// eventually lets up to twenty synthetic minutes pass.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for i := 0; !holds(); i++ {
		if time.Sleep(time.Second); i == 1200 {
			t.Fatalf("it does not come about that %s", what)
		}
	}
}

func (g *gateway) writes() bool { s := g.State(); return s.Writable && !s.Stale }

// keepOnlyNewest releases all commits but the newest.
func keepOnlyNewest(v *memvault.Vault) {
	all := v.Entries()
	v.Release(func(e memvault.Entry) bool { return e.Entry != all[len(all)-1].Entry })
}
