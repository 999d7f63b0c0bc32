//go:build slow

package bucketpast

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

const shop = "shop"

// world is a vault in memory with one gateway, in synthetic time. Its calendar can skip days. Its members delete
// whatever they are asked to, so only the rules of this package protect a commit.
type world struct {
	*memvault.Client
	t      *testing.T
	memory *memvault.Vault
	*Keeper
	stop func()

	mu        sync.Mutex
	skipped   time.Duration
	certified map[ident.CID]time.Time
	lost      []ident.CID // segments
	rule      longpast.Rule
}

func inWorld(t *testing.T, s bucket.Settings, test func(*testing.T, *world)) {
	memvault.Bubble(t, func(t *testing.T) {
		w := &world{t: t, memory: memvault.New(erasure.Code{K: 2, N: 4}, 4), certified: map[ident.CID]time.Time{}}
		w.Client = w.memory.Client(1)
		w.start()
		w.check(w.store.Update(t.Context(), func(tx table.Tx) error { _, err := bucket.Create(tx, shop, s); return err }))
		test(t, w)
	})
}

func (w *world) start() { w.startWith(tablestore.Config{Dir: w.t.TempDir()}) }

func (w *world) startWith(c tablestore.Config) {
	c.Ledger, c.Device = w, w.Device
	s, err := tablestore.Open(w.t.Context(), c)
	w.check(err)
	client := w.Client
	w.Keeper, w.stop = New(s, w), sync.OnceFunc(func() {
		if client.Crashed() { // the test has closed it
			return
		}
		if err := s.Close(context.Background()); err != nil {
			w.t.Error(err)
		}
	})
	w.t.Cleanup(w.stop)
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) Now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Now().Add(w.skipped)
}

func (w *world) skip(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.skipped += d
}

// moment returns a time at which nothing happens.
func (w *world) moment() time.Time {
	time.Sleep(100 * time.Millisecond)
	defer time.Sleep(100 * time.Millisecond)
	return w.Now()
}

func (w *world) Commit(ctx context.Context, d tablestore.Draft) (tablestore.Commit, error) {
	c, err := w.Client.Commit(ctx, d)
	c.Time = w.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.certified[c.Entry] = c.Time
	return c, err
}

func (w *world) Sync(ctx context.Context) (tablestore.Standing, error) {
	s, err := w.Client.Sync(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	s.LongPast = w.rule.On()
	for i, c := range s.Commits {
		s.Commits[i].Time = w.certified[c.Entry]
	}
	return s, err
}

func (w *world) Charter() ledger.Charter {
	const seconds = int64(day / time.Second)
	return ledger.Charter{Retention: 2 * seconds, Expiry: ledger.Expiry{After: 3 * seconds}, StrictHolds: 365 * seconds}
}

func (w *world) TermsOf([]tablestore.Commit) ledger.Terms { return w.Charter().Terms() }

func (w *world) LongPast() longpast.Rule { return w.rule }

func (w *world) HoldStates(ctx context.Context, own ident.CID, others []ident.CID, until time.Time) error {
	for _, id := range append(others, own) {
		if err := w.Hold(ctx, id, until, false); err != nil {
			return err
		}
	}
	return nil
}

func (w *world) Holds(context.Context) (map[ident.CID]ledger.Kept, error) {
	kept := map[ident.CID]ledger.Kept{}
	for _, e := range w.memory.Entries() {
		if !e.Released && !e.HeldUntil.IsZero() {
			kept[e.Entry] = ledger.Kept{}.With(ledger.Hold{Until: e.HeldUntil.UnixMilli(), Strict: e.Strict})
		}
	}
	return kept, nil
}

func (w *world) Delete(_ context.Context, d bucketvault.Deletion) (bucketvault.Deleted, error) {
	w.memory.Release(func(e memvault.Entry) bool { return slices.Contains(d.Commits, e.Entry) })
	return bucketvault.Deleted{Commits: len(d.Commits)}, nil
}

func (w *world) commit() {
	w.t.Helper()
	_, err := w.store.Commit(w.t.Context())
	w.check(err)
}

func (w *world) upkeep() Report {
	w.t.Helper()
	r, err := w.Upkeep(w.t.Context())
	w.check(err)
	return r
}

func (w *world) edit(change func(*bucket.Editor) error) {
	w.t.Helper()
	w.check(bucket.Update(w.t.Context(), w.store, shop, change))
}

func (w *world) put(key, content string) {
	w.t.Helper()
	w.check(bucket.PutMany(w.t.Context(), w.store, shop, []bucket.Item{{Key: key, Content: []byte(content)}}))
}

func (w *world) putInParts(key, content string) {
	w.t.Helper()
	u := w.store.NewUpload()
	defer u.Close()
	w.check(u.Add(w.t.Context(), []byte(content)))
	w.check(w.store.Update(w.t.Context(), func(tx table.Tx) error {
		e, err := bucket.Edit(tx, shop)
		if err != nil {
			return err
		}
		up, part := &bucket.Upload{Key: key}, &bucket.Part{Number: 1, Digest: bucket.Digest{Size: int64(len(content))}, Chunks: tx.Chunks(u)}
		began := errors.Join(e.Begin(up), e.PutPart(up, part))
		_, err = e.Complete(key, up.ID, []bucket.Choice{{Number: 1, ETag: part.ETag.String()}}, bucket.Condition{})
		return errors.Join(began, err)
	}))
}

func (w *world) remove(keys ...string) {
	w.t.Helper()
	for _, key := range keys {
		w.edit(func(e *bucket.Editor) error { _, err := e.Delete(bucket.Deletion{Key: key}); return err })
	}
}

func (w *world) lock(key string, l bucket.Lock) {
	w.t.Helper()
	w.edit(func(e *bucket.Editor) error {
		o, err := e.Object(key, "")
		if err != nil {
			return err
		}
		return e.Amend(o, bucket.Attributes{Lock: l}, false)
	})
}

// shows checks the current objects, given as key=content.
func (w *world) shows(r table.Reader, want string) {
	w.t.Helper()
	var got []string
	for o, err := range bucket.Objects(w.t.Context(), r, shop, "") {
		w.check(err)
		var content bytes.Buffer
		w.check(bucket.Read(w.t.Context(), r, o, 0, o.Size, &content))
		got = append(got, fmt.Sprintf("%s=%.20s", o.Key, &content))
	}
	if strings.Join(got, " ") != want {
		w.t.Fatalf("the bucket has %q, want %q", got, want)
	}
}

func (w *world) showed(at time.Time, onlyLocked bool, want string) {
	w.t.Helper()
	p, err := OpenAt(w.t.Context(), w, Wanted{Bucket: shop}, at, w.t.TempDir())
	w.check(err)
	defer p.Close()
	if w.shows(p, want); (p.OnlyLocked != nil) != onlyLocked || !p.Complete {
		w.t.Fatalf("complete: %v; only locked versions: %v", p.Complete, p.OnlyLocked)
	}
}

func noise(size int) string {
	p := make([]byte, size)
	rand.Read(p)
	return string(p)
}
