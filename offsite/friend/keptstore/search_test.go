//go:build slow

package keptstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast/offsite/remote"
	"holdfast/store/backupdir"
)

// Law: no sequence of requests, crashes, damage to the database and jumps of the clock removes or changes an
// acknowledged version before its lock has truly ended, shortens a lock, exceeds the offer, or writes outside the folder.
func TestAcknowledgedVersionsOutliveAnySequence(t *testing.T) {
	deleted := 0
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := &world{t: t, rand: rand.New(rand.NewPCG(seed, 83)), clock: newClock(), parent: t.TempDir(), model: map[remote.Version]promise{}}
			w.store = newStore(t, w.parent, w.clock)
			steps := []func(){w.put, w.put, w.put, w.lock, w.lock, w.delete, w.delete, w.delete, w.wait, w.wait, w.jump, w.kill, w.harmDatabase}
			for range 120 {
				steps[w.rand.IntN(len(steps))]()
				w.check()
			}
			w.checkFiles()
			deleted += w.deletedAfterLock
		})
	}
	if deleted == 0 {
		t.Error("no version was ever deleted after its lock")
	}
}

const searchOffer = 24 * Overhead

type promise struct {
	content string
	until   time.Time
}

type world struct {
	t      *testing.T
	rand   *rand.Rand
	clock  *testClock
	parent string
	store  *Store
	model  map[remote.Version]promise // by name and ID

	deletedAfterLock int
}

func (w *world) name() string {
	if w.rand.IntN(8) > 0 {
		return shardName(w.rand.IntN(3))
	}
	odd := []string{"", ".", "../outside", backupdir.KeptMarker, databaseName, backupdir.KeptPath(shardName(0), 2), "probe/../" + backupdir.KeptMarker, "/" + shardName(0), shardName(0) + "/x"}
	return odd[w.rand.IntN(len(odd))]
}

func (w *world) version() remote.Version {
	ids := []string{"1", "1", "2", "2", "3", "4", "", "01", "0", "17", "../1"}
	return remote.Version{Name: w.name(), ID: ids[w.rand.IntN(len(ids))]}
}

func (w *world) until() time.Time {
	days := []time.Duration{-30, 1, 60, 90, 90, 399, 500, 100_000}
	if w.rand.IntN(5) == 0 {
		return time.Time{}
	}
	return w.clock.Now().Add(days[w.rand.IntN(len(days))] * day)
}

func (w *world) put() {
	p := promise{strconv.Itoa(w.rand.Int()), w.until()}
	up := upload(w.name(), p.content, p.until)
	isCut := w.rand.IntN(8) == 0
	up.Offer = offerOf(searchOffer)
	if isCut {
		up.Size++
	}
	v, err := w.store.Put(up)
	if err != nil {
		return
	}
	key := remote.Version{Name: v.Name, ID: v.ID}
	if _, taken := w.model[key]; taken || isCut || p.until.After(w.clock.Now().Add(MaxLock)) {
		w.t.Fatalf("stored %+v as %+v", up, v)
	}
	w.model[key] = p
}

func (w *world) lock() {
	v, until := w.version(), w.until()
	if w.store.Lock(w.t.Context(), v, until) != nil {
		return
	}
	p, known := w.model[v]
	if !known || until.Before(p.until) {
		w.t.Fatalf("locked %+v until %v; it had %+v", v, until, p)
	}
	w.model[v] = promise{p.content, until}
}

func (w *world) delete() {
	v := w.version()
	if w.store.Delete(w.t.Context(), v) != nil {
		return
	}
	p := w.model[v]
	if !w.clock.truth.After(p.until) {
		w.t.Fatalf("deleted %+v at %v, before %v", v, w.clock.truth, p.until)
	}
	delete(w.model, v)
	if !p.until.IsZero() {
		w.deletedAfterLock++
	}
}

func (w *world) wait() { w.clock.truth = w.clock.truth.Add(time.Duration(w.rand.IntN(100)) * day) }

// jump leaves out a clock that is ahead while locks are given, which only makes them longer.
func (w *world) jump() {
	if w.clock.off != 0 {
		w.clock.off = 0
		return
	}
	w.clock.off = time.Duration(w.rand.IntN(2000)) * day
	w.delete()
	w.delete()
	w.clock.off = -time.Duration(w.rand.IntN(2)*w.rand.IntN(2000)) * day
}

// kill leaves what a process leaves that ends within an upload: a part, and a row without its file.
func (w *world) kill() {
	must(w.t, w.store.update(func(t *txn) error {
		file, err := t.admit(upload(shardName(w.rand.IntN(3)), "", time.Time{}))
		if err != nil {
			return nil
		}
		return t.set(file, row{Locked: nanosOf(w.until())})
	}))
	must(w.t, os.MkdirAll(filepath.Join(w.store.dir, partFolder), 0o700))
	must(w.t, os.WriteFile(filepath.Join(w.store.dir, partFolder, "left"), []byte("half"), 0o600))
	w.store = New(w.store.dir, w.store.id, w.clock)
	must(w.t, w.store.RemoveParts(time.Now().Add(time.Hour)))
	must(w.t, w.store.Recount(w.t.Context()))
}

func (w *world) harmDatabase() {
	path := filepath.Join(w.store.dir, databaseName)
	p, err := os.ReadFile(path)
	must(w.t, err)
	switch at := strings.LastIndex(string(p), "shards/"); w.rand.IntN(8) {
	case 0:
		must(w.t, os.Remove(path))
		return
	case 1:
		p = p[:len(p)/2]
	case 2:
		p[w.rand.IntN(2)*os.Getpagesize()+16+w.rand.IntN(64)] ^= 1
	default:
		if at > 0 { // a row's key or value
			p[min(at+w.rand.IntN(len(shardName(0))+44), len(p)-1)] ^= 1 << w.rand.IntN(8)
		}
	}
	must(w.t, os.WriteFile(path, p, 0o600))
	if w.rand.IntN(2) == 0 {
		w.delete()
	}
	must(w.t, w.store.Recount(w.t.Context()))
}

func (w *world) check() {
	ctx, listed := context.Background(), 0
	for v, err := range w.store.List(ctx, "") {
		must(w.t, err)
		listed++
		p := w.model[remote.Version{Name: v.Name, ID: v.ID}]
		content, unread := contentOf(w.store, v)
		until, err := w.store.LockedUntil(ctx, v)
		if err := errors.Join(unread, err); err != nil || content != p.content || until.Before(p.until) {
			w.t.Fatalf("%+v has %q until %v (%v); promised %+v", v, content, until, err, p)
		}
	}
	u, err := w.store.Usage()
	must(w.t, err)
	if listed != len(w.model) || u.Versions != int64(listed) || u.Counted() > searchOffer {
		w.t.Fatalf("%d versions are listed, and %d were promised; usage %+v", listed, len(w.model), u)
	}
}

func (w *world) checkFiles() {
	files := 0
	must(w.t, filepath.WalkDir(w.parent, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files++
		}
		return err
	}))
	if want := len(w.model) + len([]string{backupdir.KeptMarker, databaseName, lockName}); files != want {
		w.t.Errorf("%d files exist, and %d should", files, want)
	}
}
