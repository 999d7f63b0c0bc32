package tablestore_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
)

// moment is what a table had at a time.
type moment struct {
	at time.Time
	objects
}

// now notes the objects at a time at which nothing happens.
func (o objects) now() moment {
	time.Sleep(100 * time.Millisecond)
	defer time.Sleep(100 * time.Millisecond)
	return moment{time.Now(), maps.Clone(o)}
}

func (m moment) isIn(t testing.TB, v *memvault.Vault) {
	t.Helper()
	s, err := tablestore.OpenAt(t.Context(), v.Client(9), m.at, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if m.areIn(t, s); !s.Complete {
		t.Fatalf("the table at %v is not complete", m.at)
	}
}

func (o objects) remove(g *gateway, key string) {
	g.t.Helper()
	if delete(o, key); g.tryDelete(key) != nil {
		g.t.Fatalf("delete %s: %+v", key, g.Stats())
	}
}

func (g *gateway) tryRewind(prefix string, to time.Time, approve func() error) error {
	past, err := g.At(g.Guiding(g.t.Context()), to, table.Selection{Prefixes: [][]byte{[]byte(prefix)}})
	if err != nil {
		return err
	}
	defer past.Close()
	return g.Rewind(g.t.Context(), past, []byte(prefix), approve)
}

func (o objects) rewind(g *gateway, prefix string, to moment) {
	g.t.Helper()
	if err := g.tryRewind(prefix, to.at, func() error { return nil }); err != nil {
		g.t.Fatal(err)
	}
	maps.DeleteFunc(o, func(key string, _ []byte) bool { return strings.HasPrefix(key, prefix) })
	for key, content := range to.objects {
		if strings.HasPrefix(key, prefix) {
			o[key] = content
		}
	}
}

func (g *gateway) compact() tablestore.Compacted {
	g.t.Helper()
	done, err := g.Compact(g.t.Context())
	if err != nil {
		g.t.Fatal(err)
	}
	return done
}

func forgetBefore(t testing.TB, v *memvault.Vault, at time.Time) {
	t.Helper()
	old, _, err := tablestore.Superseded(t.Context(), v.Client(9), at)
	if err != nil {
		t.Fatal(err)
	}
	v.Release(func(e memvault.Entry) bool { return slices.Contains(old, e.Commit) })
}

// alone is a vault that has only one commit, and only the segments that it refers to.
type alone struct {
	*memvault.Client
	entry memvault.Entry
}

func (a alone) Sync(ctx context.Context) (tablestore.Standing, error) {
	s, err := a.Client.Sync(ctx)
	s.Commits = []tablestore.Commit{a.entry.Commit}
	return s, err
}

func (a alone) ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error {
	if !slices.Contains(a.entry.Segments(), segment) {
		return errors.New("the commit does not refer to this segment")
	}
	return a.Client.ReadRow(ctx, segment, row, offset, dst)
}

func eachCommitStandsAlone(t *testing.T, v *memvault.Vault) {
	t.Helper()
	for _, e := range v.Entries() {
		if !e.Aside && !e.Released {
			standsAlone(t, v, e)
		}
	}
}

func standsAlone(t *testing.T, v *memvault.Vault, e memvault.Entry) {
	t.Helper()
	none := func(ident.PublicKey, uint64) journal.Source {
		return journal.SourceFunc(func(uint64) []journal.Row { return nil })
	}
	s, err := tablestore.OpenFrom(t.Context(), alone{v.Client(9), e}, none, t.TempDir())
	if err == nil {
		_, err = readAll(t.Context(), s)
		err = errors.Join(err, s.Close())
	}
	if err != nil {
		t.Fatalf("commit %d: %v", e.Height, err)
	}
}

func TestEveryPastTimeEqualsTheModel(t *testing.T) {
	effort.Slow(t)
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inVault(t, 4, func(t *testing.T, v *memvault.Vault) { comparePast(t, v, rand.New(rand.NewPCG(seed, 40))) })
		})
	}
}

func comparePast(t *testing.T, v *memvault.Vault, r *rand.Rand) {
	device, o := byte(10), objects{}
	g := start(t, v, device)
	past := []moment{o.now()}
	for range 60 {
		key, before := fmt.Sprintf("%c%d", 'a'+r.IntN(2), r.IntN(4)), past[r.IntN(len(past))]
		switch n := r.IntN(26); {
		case n < 10:
			o.put(g, key, []int{1, 300, 90_000}[r.IntN(3)])
		case n < 14:
			o.remove(g, key)
		case n < 16:
			g.commit()
		case n < 18:
			g.compact()
		case n < 21:
			o.rewind(g, key[:1], before)
		case n == 21:
			g.kill()
			g = start(t, v, device, in(g.dir))
		case n == 22:
			g.stop()
			past = append(past, o.now())
			g = start(t, v, device)
		case n == 23:
			g.kill()
			device++
			g = start(t, v, device, withWords(v))
		case n == 24:
			g.kill()
			g, o = start(t, v, device, withWords(v), asOf(before)), maps.Clone(before.objects)
		default:
			past = past[r.IntN(1+len(past)/4):]
			forgetBefore(t, v, past[0].at)
		}
		past = append(past, o.now())
	}
	o.areIn(t, g)
	eachCommitStandsAlone(t, v)
	for _, m := range past {
		forgetBefore(t, v, m.at)
		m.isIn(t, v)
	}
}

func asOf(m moment) option { return func(c *tablestore.Config) { c.At = m.at } }

func TestATimeWithinARecord(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		var past []moment
		var writes sync.WaitGroup
		v.Nodes[0].Set(memvault.Hung)
		v.Nodes[1].Set(memvault.Hung) // so the last three wait together
		for _, key := range strings.Split("abcde", "") {
			o[key] = []byte(key)
			writes.Go(func() { _ = g.tryPut(key, []byte(key)) }) // the comparison shows a failure
			past = append(past, o.now())
		}
		v.Nodes[0].Set(memvault.Up)
		v.Nodes[1].Set(memvault.Up)
		if writes.Wait(); g.Stats().Records >= 5 {
			t.Fatal("no record has several transactions")
		}
		for _, m := range past {
			m.isIn(t, v)
		}
	})
}

func TestThePastOutlivesItsHolders(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 100)
		first := o.now()
		g.commit()
		o.put(g, "b", 100)
		second := o.now()
		g.stop()
		for _, n := range v.Nodes[:3] {
			n.Set(memvault.Down)
		}
		s, err := tablestore.OpenAt(t.Context(), v.Client(9), first.at, t.TempDir())
		if err != nil || s.Complete || s.Close() != nil {
			t.Fatalf("without its logs, the table is not said to be incomplete: %v", err)
		}
		if err := v.Repair(); err != nil {
			t.Fatal(err)
		}
		for _, n := range v.Nodes {
			n.Set(memvault.Up)
			n.Wipe()
		}
		first.isIn(t, v)
		second.isIn(t, v)
	})
}

func TestATimeOutOfReachNamesTheEarliest(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		if _, err := tablestore.OpenAt(t.Context(), v.Client(9), time.Now(), t.TempDir()); !errors.Is(err, tablestore.ErrNoTable) {
			t.Errorf("without a table: %v", err)
		}
		g, o := start(t, v, 1), objects{}
		var past []moment
		for range 4 {
			o.put(g, "a", 100)
			past = append(past, o.now())
			g.commit()
			time.Sleep(time.Minute)
		}
		all := v.Entries()
		refused := func(m moment, next memvault.Entry) {
			t.Helper()
			_, err := tablestore.OpenAt(t.Context(), v.Client(9), m.at, t.TempDir())
			early, ok := errors.AsType[*tablestore.TooEarlyError](err)
			if !ok || !early.Earliest.Equal(next.Time.Truncate(time.Second).Add(time.Second)) {
				t.Fatalf("%v, want a time just after %v", err, next.Time)
			}
			moment{early.Earliest, m.objects}.isIn(t, v)
		}
		forgetBefore(t, v, past[1].at)
		refused(past[0], all[2])
		past[1].isIn(t, v)

		// The starting commit stays, and the records after it go.
		v.Release(func(e memvault.Entry) bool { return e.Entry == all[3].Entry || e.Entry == all[4].Entry })
		if _, err := tablestore.OpenAt(t.Context(), v.Client(9), past[1].at, t.TempDir()); !errors.As(err, new(*tablestore.TooEarlyError)) {
			t.Errorf("in a gap: %v", err)
		}
		if _, err := tablestore.OpenAt(t.Context(), v.Client(9), time.Now().Add(time.Hour), t.TempDir()); !errors.Is(err, tablestore.ErrFuture) {
			t.Errorf("in an hour: %v", err)
		}
	})
}

func TestGarbageCommitsHideNoWrite(t *testing.T) {
	for name, garbage := range map[string]func([]memvault.Entry) []byte{
		"no manifest":     func([]memvault.Entry) []byte { return []byte("junk") },
		"the empty table": func(all []memvault.Entry) []byte { return all[1].Manifest },
	} {
		t.Run(name, func(t *testing.T) {
			inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
				g, o := start(t, v, 1), objects{}
				o.put(g, "committed", 1000)
				last := g.commit()
				o.put(g, "in an open log", 1000)
				good := o.now()
				o.remove(g, "committed")
				if _, err := v.Client(1).Commit(t.Context(), tablestore.Draft{After: last.Entry, Manifest: garbage(v.Entries())}); err != nil {
					t.Fatal(err)
				}
				good.isIn(t, v)
				if _, err := tryStart(t, v.Client(2), asOf(good)); err == nil {
					t.Fatal("a takeover without the words")
				}
				next := start(t, v, 2, withWords(v), asOf(good))
				if good.areIn(t, next); g.tryPut("late", []byte("x")) == nil {
					t.Error("the old writer still writes")
				}
				next.kill()
				good.areInVault(t, v)
				start(t, v, 2).commit()
				forgetBefore(t, v, o.now().at)
				if n := len(slices.DeleteFunc(v.Entries(), func(e memvault.Entry) bool { return e.Released })); n != 1 {
					t.Errorf("%d commits stay, want only the newest", n)
				}
				good.areInVault(t, v)
			})
		})
	}
}

func TestARewindCopiesNothingAndSurvivesAKill(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a big", 500_000)
		o.put(g, "b", 10)
		padding := make([]byte, 300_000) // so that it takes several transactions
		for _, key := range []string{"a1", "a2", "a3", "a4"} {
			if o[key] = nil; g.Update(t.Context(), func(tx table.Tx) error { tx.Put(table.Row{Key: []byte(key), Value: padding}); return nil }) != nil {
				t.Fatal(g.Stats())
			}
		}
		good := o.now()
		for key := range good.objects {
			o.remove(g, key)
		}
		g.commit()
		g.commit() // no row names the old log any more
		err := g.tryRewind("a", good.at, func() error {
			if err := g.tryDelete("a1"); !errors.Is(err, table.ErrUnavailable) {
				t.Errorf("a write during the rewind: %v", err)
			}
			o.put(g, "c", 10)
			records := g.Stats().Records
			g.client.Intercept(func(method string, done bool) error {
				if method == "Append" && !done && g.Stats().Records >= records+2 {
					return memvault.ErrDown
				}
				return nil
			})
			return nil
		})
		if half, _ := readAll(t.Context(), g); err == nil || half["a big"] == nil || len(half) > 4 {
			t.Fatalf("the rewind was not interrupted, and has left %d objects: %v", len(half), err)
		}
		g.kill()
		g = start(t, v, 1)
		eachCommitStandsAlone(t, v)
		o.remove(g, "a big")
		if o.rewind(g, "a", good); g.Stats().Uncommitted > 1_000_000 { // the values of two rows
			t.Errorf("the rewind has appended %d bytes", g.Stats().Uncommitted)
		}
		g.commit()
		keepOnlyNewest(v)
		o.areInVault(t, v)
	})
}

func TestARewindToReleasedContentChangesNothing(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		o.put(g, "a", 1000)
		good := o.now()
		o.remove(g, "a")
		g.commit()
		o.put(g, "b", 10)
		err := g.tryRewind("a", good.at, func() error {
			o.put(g, "c", 10)
			g.commit()
			keepOnlyNewest(v)
			return nil
		})
		if !errors.Is(err, tablestore.ErrContentReleased) {
			t.Fatal(err)
		}
		g.commit()
		o.areInVault(t, v)
	})
}

// stored returns the size of the logs that the newest commit refers to.
func stored(t *testing.T, v *memvault.Vault) (segments int, size int64) {
	all := v.Entries()
	needed := all[len(all)-1].Segments()
	for _, e := range all {
		for _, c := range e.Closed {
			if d, err := erasure.ParseDescriptor(c.Descriptor); err != nil {
				t.Fatal(err)
			} else if slices.Contains(needed, d.CID()) {
				size += d.RowSize() * int64(d.K)
			}
		}
	}
	return len(needed), size
}

func TestCompactionLosesNoConcurrentChange(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		for _, key := range []string{"stays", "replaced", "deleted"} {
			o.put(g, key, 20_000)
		}
		o.put(g, "dead", 1_000_000)
		o.remove(g, "dead")
		g.stop()
		g = start(t, v, 1)
		var once sync.Once
		g.client.Intercept(func(method string, _ bool) error {
			if method == "ReadRow" {
				once.Do(func() {
					o["replaced"] = []byte("new")
					delete(o, "deleted")
					if err := errors.Join(g.tryPut("replaced", o["replaced"]), g.tryDelete("deleted")); err != nil {
						t.Error(err)
					}
				})
			}
			return nil
		})
		if done := g.compact(); done.Logs != 1 || len(o) != 2 {
			t.Fatalf("%+v, with %d objects", done, len(o))
		}
		if _, size := stored(t, v); size > 100_000 {
			t.Errorf("the newest commit keeps %d bytes", size)
		}
		keepOnlyNewest(v)
		o.areInVault(t, v)
	})
}

func TestCompactionJoinsTinyLogsOnce(t *testing.T) {
	effort.Slow(t)
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g, o := start(t, v, 1), objects{}
		for i := range 128 {
			o.put(g, fmt.Sprint(i), 100)
			g.commit()
		}
		if first, second := g.compact(), g.compact(); first.Logs != 128 || second.Logs != 0 {
			t.Errorf("%+v, and then %+v", first, second)
		}
		if n, _ := stored(t, v); n != 1 {
			t.Errorf("the newest commit keeps %d logs", n)
		}
		keepOnlyNewest(v)
		o.areInVault(t, v)
	})
}
