//go:build slow

package vault_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"holdfast/snapshot/restorer"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/clienttest"
	"holdfast/vault/index"
	"holdfast/vault/view/browse"
	"holdfast/vault/view/mount"
	"holdfast/vault/view/tree"
)

func mustServe(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// servedTree returns the vault's tree and its first session. The caller closes the tree.
func servedTree(m *clienttest.Merchant, t testing.TB) (tr *tree.Tree, s *vault.Session) {
	o := m.Options()
	o.Reads, o.Serves = true, true
	var last *vault.Session
	tr, err := tree.New(t.Context(), tree.Config{
		Warn: func(text string) { t.Error(text) }, Failed: func(err error) { t.Error(err) },
		Connect: func(ctx context.Context) (_ tree.Vault, err error) {
			last, err = vault.Open(ctx, m.Home, "shop", o)
			mustServe(t, err)
			_, err = last.Replica.Sync(ctx)
			mustServe(t, err)
			return last.Serve(ctx, catalog.Filter{})
		},
	})
	mustServe(t, err)
	return tr, last
}

func mountAt(t testing.TB, tr *tree.Tree, dir string) (unmount func()) {
	mustServe(t, os.MkdirAll(dir, 0o700))
	ctx, stop := context.WithCancel(t.Context())
	t.Cleanup(stop)
	events := make(chan error, 2)
	go func() { events <- mount.Serve(ctx, tr, dir, mount.Options{Ready: func() { events <- nil }}) }()
	err := <-events
	if errors.Is(err, mount.ErrUnavailable) {
		t.Skip(err)
	}
	mustServe(t, err)
	return func() { stop(); mustServe(t, <-events) }
}

func TestServedBesideBackups(t *testing.T) {
	m, dir := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)), t.TempDir()
	large := make([]byte, 12<<20)
	rand.Read(large)
	mustServe(t, os.WriteFile(dir+"/large", large, 0o600))
	mustServe(t, os.WriteFile(dir+"/day", []byte("0"), 0o600))
	m.Backup(dir)
	tr, s := servedTree(m, t)
	defer tr.Close()
	expect := func(path string, want byte) {
		p := make([]byte, 1)
		e, err := tr.Find(t.Context(), path)
		if err == nil {
			_, err = tr.Open(e).ReadAt(t.Context(), p, 0)
		}
		if err != nil || p[0] != want {
			t.Errorf("%s: %q, %v", path, p, err)
		}
	}
	if expect("latest"+dir+"/large", large[0]); s.Received() >= int64(len(large)) {
		t.Errorf("one byte cost %d", s.Received())
	}
	x, err := index.Open(s.Replica.IndexConfig()) // it is free for backups
	mustServe(t, err)
	x.Close()
	for day := 1; day < 3; day++ {
		mustServe(t, os.WriteFile(dir+"/day", fmt.Appendf(nil, "%-*d", day+1, day), 0o600))
		m.Backup(dir)
	}
	mustServe(t, tr.Refresh(t.Context()))
	var readers sync.WaitGroup
	for _, e := range tr.Snapshots() {
		readers.Go(func() { expect("ids/"+e.Name+dir+"/large", large[0]) })
	}
	readers.Wait()
	expect("latest"+dir+"/day", '2')

	t.Run("a backup leaves the mount out", func(t *testing.T) {
		if runtime.GOOS != "linux" {
			t.Skip("only on Linux")
		}
		defer mountAt(t, tr, dir+"/mnt")()
		m.Backup(dir)
		mustServe(t, tr.Refresh(t.Context()))
		if _, err := tr.Find(t.Context(), "latest"+dir+"/mnt/ids"); !errors.Is(err, tree.ErrNotFound) {
			t.Errorf("the mount is in the snapshot: %v", err)
		}
	})
}

// BenchmarkServed brings one large file from four nodes onto the disk in three ways. Each run has a new
// session that has listed the file's folder and fetched none of its data.
func BenchmarkServed(b *testing.B) {
	const size = 256 << 20
	m, file := clienttest.CreateVault(b, clienttest.NewNetwork(b, 4, 4)), filepath.Join(b.TempDir(), "file")
	saveServed(b, file, io.LimitReader(rand.Reader, size), size)
	m.Backup(file)
	for _, way := range []string{"restore", "mount", "browse"} {
		b.Run(way, func(b *testing.B) {
			b.SetBytes(size)
			b.StopTimer()
			var first time.Duration
			for range b.N {
				first += readServed(b, m, way, file)
			}
			if way != "restore" {
				b.ReportMetric(first.Seconds()*1000/float64(b.N), "ms/first-byte")
			}
		})
	}
}

func readServed(b *testing.B, m *clienttest.Merchant, way, file string) (first time.Duration) {
	tr, s := servedTree(m, b)
	defer tr.Close()
	e, err := tr.Find(b.Context(), "latest"+file)
	mustServe(b, err)
	target := b.TempDir()
	defer os.RemoveAll(target)
	open := func() (io.ReadCloser, error) { return os.Open(target + "/mnt/latest" + file) }
	switch way {
	case "restore":
		v, err := s.Catalog.Read(b.Context(), *e.Snapshot, nil)
		mustServe(b, err)
		defer v.Close()
		b.StartTimer()
		defer b.StopTimer()
		r := restorer.Restorer{Source: v, Options: restorer.Options{Target: target}}
		sum, err := r.Restore(b.Context(), e.Snapshot.Info.Root, file)
		if sum.Failed > 0 {
			b.Fatal(sum.Failures)
		}
		mustServe(b, err)
		return 0
	case "mount":
		defer mountAt(b, tr, target+"/mnt")()
	case "browse":
		server, err := browse.Listen(b.Context(), "127.0.0.1:0")
		mustServe(b, err)
		go server.Serve(b.Context(), tr)
		open = func() (io.ReadCloser, error) {
			answer, err := http.Get(server.URL() + "latest" + file)
			mustServe(b, err)
			return answer.Body, nil
		}
	}
	b.StartTimer()
	defer b.StopTimer()
	begun := time.Now()
	r, err := open()
	mustServe(b, err)
	defer r.Close()
	_, err = io.ReadFull(r, make([]byte, 1))
	mustServe(b, err)
	first = time.Since(begun)
	saveServed(b, target+"/copy", r, e.Node.Size-1)
	return first
}

func saveServed(b *testing.B, path string, r io.Reader, size int64) {
	f, err := os.Create(path)
	mustServe(b, err)
	defer f.Close()
	if n, err := io.CopyBuffer(struct{ io.Writer }{f}, struct{ io.Reader }{r}, make([]byte, 128<<10)); err != nil || n != size {
		b.Fatalf("%d of %d bytes: %v", n, size, err)
	}
}
