package holdfast_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"holdfast"
	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/testnet"
	"holdfast/vault/local"
)

func noise(seed byte, size int) []byte {
	p := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(p)
	return p
}

func get(ctx context.Context, v *holdfast.Vault, id holdfast.ID) ([]byte, error) {
	r, err := v.Get(ctx, id)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

func wantKind(t *testing.T, what string, err, kind error) {
	t.Helper()
	if !errors.Is(err, kind) {
		t.Errorf("%s: got %v, not %q", what, err, kind)
	}
}

func TestGoroutinesShareAVault(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	var wg sync.WaitGroup
	for i := range 3 {
		wg.Go(func() {
			want := noise(byte(i), i*300_000)
			id, _, err := v.Put(t.Context(), bytes.NewReader(want))
			if got, failed := get(t.Context(), v, id); err != nil || failed != nil || !bytes.Equal(got, want) {
				t.Errorf("object %d: put: %v; get: %d bytes, %v", i, err, len(got), failed)
			}
		})
	}
	wg.Wait()
	all, err := v.Snapshots(t.Context(), holdfast.Filter{Objects: true})
	if err != nil || len(all) != 3 || len(all[0].Objects) != 1 {
		t.Errorf("listed %+v, %v", all, err)
	}
}

// A node takes eight connections from one key.
func TestManyReadersAreOpenAtOnce(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	want := noise(1, 100_000)
	id, _, err := v.Put(t.Context(), bytes.NewReader(want))
	must(t, err)
	var readers []io.ReadCloser
	for range 12 {
		r, err := v.Get(t.Context(), id)
		must(t, err)
		defer r.Close()
		readers = append(readers, r)
	}
	for i, r := range readers {
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, want) {
			t.Errorf("reader %d: %d bytes, %v", i, len(got), err)
		}
	}
}

func TestManyGetsAtOnce(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	contents, ids := [][]byte{noise(1, 10), noise(2, 50_000), noise(3, 1<<20+1)}, []holdfast.ID{}
	for _, content := range contents {
		id, _, err := v.Put(t.Context(), bytes.NewReader(content))
		must(t, err)
		ids = append(ids, id)
	}
	gone, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	for i := range 150 {
		all.Go(func() {
			which := i % 2
			if i%30 == 0 {
				which = 2
			}
			if got, err := get(t.Context(), v, ids[which]); err != nil || !bytes.Equal(got, contents[which]) {
				t.Errorf("get %d: %d bytes, %v", i, len(got), err)
			}
		})
		all.Go(func() { // a call that gives up takes no other with it
			if _, err := get(gone, v, ids[0]); err != nil {
				wantKind(t, "a cancelled call", err, context.Canceled)
			}
		})
	}
	cancel()
	all.Wait()
}

// A session that cannot have the index in the cache waits for it, and then reads the index from the nodes again.
func TestAStalledReaderHoldsNoIndex(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	for _, size := range []int{1000, 3 << 20} {
		want := noise(1, size)
		id, _, err := v.Put(t.Context(), bytes.NewReader(want))
		must(t, err)
		stalled, err := v.Get(t.Context(), id)
		must(t, err)
		if v.HoldsIndex() {
			t.Errorf("a reader of %d bytes holds the index", size)
		}
		_, _, err = v.Put(t.Context(), strings.NewReader("meanwhile"))
		must(t, err)
		if got, err := io.ReadAll(stalled); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d of %d bytes, %v", len(got), size, err)
		}
		must(t, stalled.Close())
	}
}

func TestErrorsHaveKinds(t *testing.T) {
	v, o := newVault(t, network, ledger.Full)
	ctx := t.Context()
	_, err := holdfast.Open(ctx, "other", &o)
	wantKind(t, "another vault", err, holdfast.ErrNoVault)
	hello, _ := holdfast.ParseID(helloID)
	broken := errors.New("broken")
	_, _, err = v.Put(ctx, io.MultiReader(strings.NewReader("hello\n"), iotest.ErrReader(broken)))
	wantKind(t, "a reader that fails", err, broken)
	_, err = v.Get(ctx, hello)
	wantKind(t, "what that reader gave", err, holdfast.ErrNotFound)
	_, err = v.Get(ctx, holdfast.ID{})
	wantKind(t, "no ID", err, holdfast.ErrInvalid)
	_, err = v.Backup(ctx, []string{"."}, &holdfast.BackupOptions{Exclude: []string{"[z-a"}})
	wantKind(t, "a bad pattern", err, holdfast.ErrInvalid)

	unlock, err := local.Home{Dir: o.Home}.Lock(ctx, "shop", local.Options{})
	must(t, err) // so an open vault holds no lock
	defer unlock()
	o.LockWait = time.Millisecond
	impatient, err := holdfast.Open(ctx, "", &o)
	must(t, err)
	defer impatient.Close()
	_, _, err = impatient.Put(ctx, strings.NewReader(""))
	wantKind(t, "another writer", err, holdfast.ErrBusy)
}

func TestDeviceThatOnlyAddsCannotRead(t *testing.T) {
	v, _ := newVault(t, network, ledger.Append)
	id, stored, err := v.Put(t.Context(), strings.NewReader("secret"))
	must(t, err)
	_, err = v.Get(t.Context(), id)
	wantKind(t, "get", err, holdfast.ErrNoRight)
	_, err = v.FS(t.Context(), stored.Snapshot.String())
	wantKind(t, "FS", err, holdfast.ErrNoRight)
	_, err = v.Restore(t.Context(), holdfast.Latest, t.TempDir(), nil)
	wantKind(t, "restore", err, holdfast.ErrNoRight)
}

// A reader that is cut off never ends with io.EOF, and one that is forgotten does not hold Close up.
func TestCloseEndsReaders(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	id, stored, err := v.Put(t.Context(), bytes.NewReader(noise(1, 100_000)))
	must(t, err)
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	cancelled, err := v.Get(ctx, id)
	must(t, err)
	forgotten, err := v.Get(t.Context(), id)
	must(t, err)
	files, err := v.FS(t.Context(), stored.Snapshot.String())
	must(t, err)
	cancel(io.EOF) // as in an errgroup
	<-cancelled.(interface{ Ended() <-chan struct{} }).Ended()
	must(t, v.Close())

	_, err = io.ReadAll(cancelled)
	wantKind(t, "a cancelled reader", err, context.Canceled)
	_, err = io.ReadAll(forgotten)
	wantKind(t, "a forgotten reader", err, holdfast.ErrClosed)
	_, err = files.Open("object")
	wantKind(t, "a forgotten FS", err, holdfast.ErrClosed)
	_, err = v.Status(t.Context())
	wantKind(t, "a new call", err, holdfast.ErrClosed)
	must(t, errors.Join(cancelled.Close(), forgotten.Close(), files.Close(), v.Close()))
}

func TestRestoreDeletesOnlyWhatTheBackupWouldHaveTaken(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	dir := writeFiles(t, "shop/orders", "shop/cache/big", "shop/a.tmp", "neighbour/notes")
	shop := filepath.Join(dir, "shop")
	_, err := v.Backup(t.Context(), []string{shop}, &holdfast.BackupOptions{Exclude: []string{"*.tmp", "cache"}})
	must(t, err)
	must(t, os.Rename(filepath.Join(shop, "orders"), filepath.Join(shop, "junk")))

	report, err := v.Restore(t.Context(), holdfast.Latest, dir, &holdfast.RestoreOptions{Path: dir, Delete: true, Exclude: []string{"typo"}})
	must(t, err)
	if report.Files != 1 || report.Deleted != 1 || !slices.Equal(report.Unmatched, []string{"typo"}) {
		t.Errorf("the report is %+v", report)
	}
	for name, want := range map[string]bool{"shop/orders": true, "shop/junk": false, "shop/cache/big": true, "shop/a.tmp": true, "neighbour/notes": true} {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s should be there: %v; got %v", name, want, err)
		}
	}
}

func TestRestoreKeepsTodaysWork(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	dir := writeFiles(t, "orders")
	orders := filepath.Join(dir, "orders")
	_, err := v.Backup(t.Context(), []string{dir}, nil)
	must(t, err)
	must(t, os.WriteFile(orders, []byte("today's orders"), 0o600))

	report, err := v.Restore(t.Context(), holdfast.Latest, dir, &holdfast.RestoreOptions{Path: dir})
	wantKind(t, "the default", err, holdfast.ErrIncomplete)
	if report.Files != 0 || report.Kept != 1 || !slices.Equal(report.KeptPaths, []string{orders}) {
		t.Errorf("by default, the report is %+v", report)
	}
	report, err = v.Restore(t.Context(), holdfast.Latest, dir, &holdfast.RestoreOptions{Path: dir, Overwrite: holdfast.OverwriteIfChanged})
	must(t, err)
	if report.Files != 1 || report.Kept != 0 {
		t.Errorf("with OverwriteIfChanged, the report is %+v", report)
	}
}

func TestEmptiedSourceIsNoSuccess(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	dir := writeFiles(t, "orders")
	_, err := v.Backup(t.Context(), []string{dir}, nil)
	must(t, err)
	must(t, os.Remove(filepath.Join(dir, "orders")))
	stored, err := v.Backup(t.Context(), []string{dir}, nil)
	wantKind(t, "the backup", err, holdfast.ErrIncomplete)
	report, err := v.Restore(t.Context(), holdfast.Latest, t.TempDir(), nil)
	wantKind(t, "the restore", err, holdfast.ErrIncomplete)
	if stored.Snapshot.IsZero() || report.Snapshot != stored.Snapshot {
		t.Errorf("stored %s, restored %s", stored.Snapshot, report.Snapshot)
	}
}

func TestNothingSucceedsWithoutTheData(t *testing.T) {
	effort.Slow(t)
	n, err := startNetwork(t.Context(), t.TempDir())
	must(t, err)
	t.Cleanup(func() { n.Down(context.Background()) })
	v, _ := newVault(t, n, ledger.Full)
	id, stored, err := v.Put(t.Context(), bytes.NewReader(noise(1, 5<<20)))
	must(t, err)
	for _, name := range n.Names()[:3] {
		_, err := n.Break(t.Context(), testnet.Kill, name)
		must(t, err)
	}
	gone := func(err error) bool {
		return errors.Is(err, holdfast.ErrOutOfReach) || errors.Is(err, holdfast.ErrNetwork)
	}
	if p, err := get(t.Context(), v, id); !gone(err) {
		t.Errorf("get: %d bytes, %v", len(p), err)
	}
	if report, err := v.Restore(t.Context(), stored.Snapshot.String(), t.TempDir(), nil); !gone(err) {
		t.Errorf("restore: %+v, %v", report, err)
	}
	if st, err := v.Status(t.Context()); st.Safe || err != nil && !gone(err) {
		t.Errorf("status: %+v, %v", st, err)
	}
	_, _, err = v.Put(t.Context(), strings.NewReader("more"))
	wantKind(t, "put", err, holdfast.ErrNetwork)
}
