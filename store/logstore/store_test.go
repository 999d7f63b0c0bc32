package logstore

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	_ "holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/logs"
	"holdfast/store/mem"
	"holdfast/store/storetest"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

var (
	theVault = storetest.Vault("logs")
	theLane  = ident.PublicKey{1}
	giver    = ident.PublicKey{2}
)

func admitAll(Load) error { return nil }

func must(t interface{ Fatal(...any) }, err error) {
	if err != nil {
		t.Fatal(err)
	}
}

func logNumber(number int) logs.Name {
	return logs.Name{Lane: theLane, Epoch: 1, Number: uint64(number)}
}

func appending(n logs.Name, offset int, p []byte) Appending {
	return Appending{Log: n, Offset: int64(offset), Bytes: p, Gap: disk.LargeHeaderSize(mirror)}
}

type fixture struct {
	*Store
	t       *testing.T
	dir     string
	shelf   store.Shelf
	charged Load
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, dir: filepath.Join(t.TempDir(), "logs"), shelf: mem.New(1 << 30)}
	f.reopen()
	return f
}

func (f *fixture) reopen() {
	var err error
	f.charged = Load{}
	f.Store, err = Open(Config{
		Dir: f.dir, Shards: f.shelf, Listed: func(ident.CID) bool { return false }, Now: time.Now,
		Charge: func(_ ident.CID, _ ident.PublicKey, change Load) { f.charged = f.charged.plus(change) },
	})
	must(f.t, err)
}

func (f *fixture) add(n logs.Name, offset int, text string) error {
	return f.Extend(f.t.Context(), theVault, appending(n, offset, []byte(text)), admitAll)
}

func (f *fixture) read(n logs.Name) (string, error) {
	r, err := f.Open(f.t.Context(), theVault, n)
	if err != nil {
		return "", err
	}
	defer r.Close()
	var out bytes.Buffer
	err = r.Copy(&out, 0, r.Size)
	return out.String(), err
}

func (f *fixture) close(n logs.Name, text, suffix string) Closing {
	g, err := storetest.SegmentOf(erasure.Code{K: 1, N: 2}, []byte(text+suffix))
	must(f.t, err)
	must(f.t, g.Put(f.t.Context(), f.shelf, theVault, 0))
	c := Closing{n, g.Key(theVault, 0)}
	must(f.t, f.Close(c, int64(len(text))))
	return c
}

func (f *fixture) take(n logs.Name, text string) (logs.Name, error) {
	n.Copy = logs.CopyOf(ident.SumRaw([]byte(text)).Hash())
	return n, f.Take(f.t.Context(), theVault, Handover{Name: n, Size: int64(len(text)), Giver: giver}, bytes.NewReader([]byte(text)))
}

func (f *fixture) folder() string { return filepath.Join(f.dir, theVault.Hex(), keyName(theLane)) }

func (f *fixture) files() map[string][]byte {
	entries, err := os.ReadDir(f.folder())
	must(f.t, err)
	all := map[string][]byte{}
	for _, e := range entries {
		all[e.Name()], err = os.ReadFile(filepath.Join(f.folder(), e.Name()))
		must(f.t, err)
	}
	return all
}

// summary is all that a restart must not change.
func (f *fixture) summary() string {
	l := f.List(theVault, logs.Query{From: logs.Name{Lane: theLane}})
	for i := range l.Files {
		l.Files[i].Written = 0
	}
	own, all := f.Unclosed(theVault)
	return fmt.Sprint(l.Files, l.Fenced, f.Closings(), f.Pending(theVault), f.Total(), f.Vaults(), own, all, f.charged, f.stubs, f.entries, f.vaults[theVault].given)
}

// Whatever was done, every log has the bytes that were acknowledged, and a restart changes nothing.
func TestAgainstAModel(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		f, model := newFixture(t), map[logs.Name]string{}
		must(r, f.Fence(theVault, Fence{Lane: theLane}))
		text := rapid.StringMatching("[ab]{1,3}")
		for range 20 {
			n := logs.Name{Lane: theLane, Epoch: rapid.Uint64Range(1, 2).Draw(r, "epoch"), Number: 1}
			if names := slices.SortedFunc(maps.Keys(model), logs.Name.Compare); len(names) > 0 && rapid.Bool().Draw(r, "known") {
				n = rapid.SampledFrom(names).Draw(r, "log")
			}
			switch step, all := rapid.IntRange(0, 9).Draw(r, "step"), f.Closings(); {
			case step < 3 && n.Copy == 0:
				at, p := rapid.IntRange(0, len(model[n])+1).Draw(r, "offset"), text.Draw(r, "bytes")
				if err := f.add(n, at, p); err == nil && at+len(p) > len(model[n]) {
					model[n] += p[len(model[n])-at:]
				} else if err == nil && model[n][at:at+len(p)] != p {
					r.Fatal("other bytes were acknowledged")
				}
			case step < 5:
				f.close(n, model[n], text.Draw(r, "suffix"))
			case step < 7 && len(all) > 0:
				must(r, f.Cover(rapid.SampledFrom(all).Draw(r, "closing")))
			case step == 7 && len(all) > 0:
				c := rapid.SampledFrom(all).Draw(r, "closing")
				stub := f.HasStub(c.Shard)
				if must(r, f.Forget(c)); stub && !f.Has(theVault, c.Log) {
					delete(model, c.Log)
				}
			case step == 8:
				p := text.Draw(r, "copy")
				n, err := f.take(n, p)
				must(r, err)
				model[n] = p
			case step == 9:
				must(r, f.Fence(theVault, Fence{Lane: theLane, Epoch: n.Epoch - 1}))
			}
		}
		before := f.summary()
		if f.reopen(); f.summary() != before {
			r.Fatalf("before the restart\n%s\nafter it\n%s", before, f.summary())
		}
		for n, want := range model {
			if got, err := f.read(n); err != nil || got != want {
				r.Fatalf("log %v: %q, %v; want %q", n, got, err, want)
			}
		}
	})
}

// Once the stub is durable, any of the files that covering removes may be there after a crash.
func TestCrashWhileCovering(t *testing.T) {
	f := newFixture(t)
	n, err := f.take(logNumber(1), "record")
	must(t, err)
	f.close(n, "record", "older")
	c := f.close(n, "record", "newer")
	before := f.files()
	must(t, f.Cover(c))
	after, want := f.files(), f.summary()
	removed := slices.DeleteFunc(slices.Sorted(maps.Keys(before)), func(name string) bool {
		e, ok := parseClosing(theLane, name)
		return ok && e.closings[0].segment == c.Shard.Segment
	})
	if len(removed) != 3 || len(after) != 1 {
		t.Fatalf("%q became %q", before, after)
	}
	for back := range 1 << len(removed) {
		for i, name := range removed {
			if back>>i&1 == 1 {
				must(t, os.WriteFile(filepath.Join(f.folder(), name), before[name], 0o600))
			}
		}
		f.reopen()
		if got, err := f.read(n); err != nil || got != "record" {
			t.Errorf("files %03b: %q, %v", back, got, err)
		}
		must(t, f.Cover(c))
		if f.summary() != want || !reflect.DeepEqual(f.files(), after) {
			t.Errorf("files %03b: %s, %q", back, f.summary(), f.files())
		}
	}
}

func TestLeftoversAndForeignFiles(t *testing.T) {
	f := newFixture(t)
	must(t, f.add(logNumber(1), 0, "record"))
	must(t, f.Fence(theVault, Fence{Lane: theLane, Epoch: 7, Generation: 3}))
	want, short := f.summary(), &entry{name: logNumber(1), size: 3}
	copied := logs.Name{Lane: theLane, Epoch: 1, Number: 3, Copy: 5}
	left := []string{"tmp.1", logNumber(2).String(), giverName(copied, giver), closingName(short, closing{segment: theVault, covers: true})}
	foreign := []string{"notes.txt", "1.01.0", "1.1.255", "0.1.0", "fence.08", "fence.2", "1.1.0_closed"}
	for _, name := range slices.Concat(left, foreign) {
		must(t, touch(filepath.Join(f.folder(), name)))
	}
	if f.reopen(); f.summary() != want || len(f.files()) != 2+len(foreign) {
		t.Errorf("%s, %q", f.summary(), f.files())
	}
	if err := f.Fence(theVault, Fence{Lane: giver, Epoch: 1, Generation: 2}); !errors.Is(err, logs.ErrFenced) {
		t.Error("an earlier order after a restart:", err)
	}
}

func TestDamagedFiles(t *testing.T) {
	f := newFixture(t)
	must(t, errors.Join(f.add(logNumber(1), 0, "record"), f.add(logNumber(2), 0, "record")))
	n, err := f.take(logNumber(3), "record")
	must(t, err)
	path := func(n logs.Name) string {
		return filepath.Join(f.folder(), f.lane(laneID{theVault, theLane}).find(n).fileName())
	}
	must(t, errors.Join(os.Truncate(path(logNumber(1)), disk.LargeHeaderSize(mirror)+2), os.Remove(path(logNumber(2))), os.WriteFile(path(n), []byte("recurd"), 0o600)))
	_, again := f.take(logNumber(3), "record")
	for what, err := range map[string]error{"cut": f.add(logNumber(1), 6, "next"), "gone": f.add(logNumber(2), 6, "next"), "decayed": again} {
		if !errors.Is(err, logs.ErrDiverged) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if got := f.Total(); got != (Load{3, 18}) {
		t.Errorf("refused bytes are counted: %+v", got)
	}
	n.Number = 4
	if err := f.Take(t.Context(), theVault, Handover{Name: n, Size: 5, Giver: giver}, bytes.NewReader([]byte("other"))); !errors.Is(err, store.ErrMismatch) || f.Has(theVault, n) {
		t.Error("a copy under another hash:", err)
	}
}

// What a listing shows after a fence is all that was ever acknowledged.
func TestFenceOrdersAppends(t *testing.T) {
	f := newFixture(t)
	var writers, begun sync.WaitGroup
	acknowledged := make([]int64, 3)
	for i := range acknowledged {
		begun.Add(1)
		writers.Go(func() {
			started := sync.OnceFunc(begun.Done)
			defer started()
			for f.add(logNumber(i+1), int(acknowledged[i]), "x") == nil {
				acknowledged[i]++
				started()
			}
		})
	}
	begun.Wait()
	must(t, f.Fence(theVault, Fence{Lane: theLane, Epoch: 1}))
	files := f.Uncovered(theVault)
	writers.Wait()
	for i, want := range acknowledged {
		if files[i].Size != want {
			t.Errorf("%d bytes were acknowledged, and %d listed", want, files[i].Size)
		}
	}
}

func TestLimits(t *testing.T) {
	f := newFixture(t)
	f.limits = limits{entries: 32, lanes: 4, unenrolled: 2, lane: Load{2, 10}, giver: Load{1, 10}}
	full := func(what string, err error) {
		t.Helper()
		if !errors.Is(err, logs.ErrFull) {
			t.Errorf("%s: %v", what, err)
		}
	}
	must(t, errors.Join(f.add(logNumber(1), 0, "12345"), f.add(logNumber(2), 0, "12345")))
	full("bytes of a lane", f.add(logNumber(2), 5, "6"))
	must(t, f.Cover(f.close(logNumber(1), "12345", ".")))
	must(t, f.add(logNumber(3), 0, "1"))
	full("files of a lane", f.add(logNumber(4), 0, "1"))
	_, err := f.take(logNumber(5), "1")
	must(t, err)
	_, err = f.take(logNumber(6), "1")
	full("copies of a giver", err)

	must(t, f.Fence(theVault, Fence{Lane: ident.PublicKey{3}}))
	full("invented lanes", f.Fence(theVault, Fence{Lane: ident.PublicKey{4}}))
	must(t, f.Fence(theVault, Fence{Lane: ident.PublicKey{4}, Enrolled: true}))

	for i := range maxClosings + 2 {
		f.close(logNumber(2), "12345", fmt.Sprint(i))
	}
	if got := f.Pending(theVault); len(got) != maxClosings {
		t.Errorf("%d closings wait", len(got))
	}

	must(t, f.Cover(f.close(logNumber(3), "1", ".")))
	for number := 10; f.entries < 14; number++ {
		must(t, f.add(logNumber(number), 0, "1"))
		must(t, f.Cover(f.close(logNumber(number), "1", ".")))
	}
	full("the share of an unlisted vault", f.add(logNumber(99), 0, "1"))
	must(t, f.Fence(storetest.Vault("other"), Fence{Lane: theLane}))
}

func TestPages(t *testing.T) {
	f := newFixture(t)
	must(t, os.MkdirAll(f.folder(), 0o700))
	for i := range logs.MaxListed + 1 {
		must(t, os.WriteFile(filepath.Join(f.folder(), logNumber(i+1).String()), []byte("x"), 0o600))
	}
	f.reopen()
	if l := f.List(theVault, logs.Query{From: logNumber(1)}); !l.More || len(l.Files) != logs.MaxListed || l.Files[9].Number != 10 {
		t.Errorf("%d files, more: %v", len(l.Files), l.More)
	}
	must(t, f.Cover(f.close(logNumber(1), "x", ".")))
	if l := f.List(theVault, logs.Query{From: logNumber(1), Uncovered: true}); l.More || l.Files[0].Number != 2 {
		t.Errorf("%d uncovered files, more: %v", len(l.Files), l.More)
	}
}
