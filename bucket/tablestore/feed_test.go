package tablestore_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/store/logs"
)

func everyRow(row table.Row, _ time.Time) bool { return row.Key[0] != 0 }

func feedOf(t testing.TB, l tablestore.Ledger) *tablestore.Feed {
	t.Helper()
	f, err := tablestore.OpenFeed(t.Context(), l, everyRow)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// fed returns the keys that were put between two times, and checks each one's content against its key.
func fed(t testing.TB, f *tablestore.Feed, from, to time.Time) (keys []string) {
	t.Helper()
	var last time.Time
	for p, err := range f.Puts(t.Context(), from, to) {
		if err != nil {
			t.Fatal(err)
		}
		if got, err := p.Content(t.Context()); err != nil || !bytes.Equal(got, contentOf(string(p.Key))) {
			t.Fatalf("%s has %d other bytes: %v", p.Key, len(got), err)
		}
		if p.At.Before(last) {
			t.Fatalf("%s is dated before the row before it", p.Key)
		}
		last = p.At
		keys = append(keys, string(p.Key))
	}
	return keys
}

func (g *gateway) putKeys(keys ...string) {
	g.t.Helper()
	for _, key := range keys {
		if err := g.tryPut(key, contentOf(key)); err != nil {
			g.t.Fatal(err)
		}
		time.Sleep(time.Second)
	}
}

func wantKeys(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("%v, want %v", got, want)
	}
}

func TestFeedHasWhatWasDeletedOrReplaced(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		g.putKeys("a", "b")
		g.commit()
		middle := time.Now()
		g.putKeys("a", "c")
		if err := errors.Join(g.tryDelete("b"), g.tryDelete("c")); err != nil {
			t.Fatal(err)
		}
		g.kill()
		g = start(t, v, 1)
		eventually(t, "the gateway writes", g.writes)
		restarted := time.Now()
		g.putKeys("d")
		g.commit()
		g.putKeys("open")
		g.kill()
		v.Nodes[0].Wipe()

		f := feedOf(t, v.Client(9))
		wantKeys(t, fed(t, f, time.Time{}, time.Time{}), "a", "b", "a", "c", "d", "open")
		wantKeys(t, fed(t, f, middle, restarted), "a", "c")
		if err := f.Doubt(); err != nil {
			t.Error(err)
		}
	})
}

func TestFeedReadsAnUploadThatBeganBeforeSeveralCommits(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		u := g.NewUpload()
		defer u.Close()
		if err := u.Add(t.Context(), contentOf("slow")); err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{"a", "b", "c"} {
			g.putKeys(key)
			g.commit()
		}
		if err := g.name("slow", u); err != nil {
			t.Fatal(err)
		}
		wantKeys(t, fed(t, feedOf(t, v.Client(9)), time.Time{}, time.Time{}), "a", "b", "c", "slow")
	})
}

// shifted is a device whose clock is wrong.
type shifted struct {
	*memvault.Client
	by time.Duration
}

func (s *shifted) Now() time.Time { return time.Now().Add(s.by) }

func TestFeedPassesOverFalseDates(t *testing.T) {
	for _, by := range []time.Duration{-24 * time.Hour, 1000 * 24 * time.Hour} {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			clock := &shifted{Client: v.Client(1)}
			g, err := tryStart(t, clock.Client, func(c *tablestore.Config) { c.Ledger = clock })
			if err != nil {
				t.Fatal(err)
			}
			begun := time.Now()
			g.putKeys("true")
			g.commit()
			clock.by = by
			g.putKeys("false")
			clock.by = 0
			g.commit()
			time.Sleep(time.Hour)
			later := time.Now()
			g.putKeys("later")

			f := feedOf(t, v.Client(9))
			wantKeys(t, fed(t, f, begun, later), "true", "false")
			wantKeys(t, fed(t, f, later, time.Time{}), "later")
			if _, last, err := f.Extent(t.Context()); err != nil || !last.Equal(later) {
				t.Errorf("the last write is of %v, want %v: %v", last, later, err)
			}
		})
	}
}

// A thief's restart hears nothing of the open logs, so its commit goes on without them.
func TestFeedHasTheWritesThatACommitLeavesOut(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		g.putKeys("committed")
		g.commit()
		g.putKeys("left out")
		g.kill()
		blind := hiding{v.Client(1)}
		thief, err := tryStart(t, blind.Client, func(c *tablestore.Config) { c.Ledger = blind })
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, "the thief writes", thief.writes)
		thief.putKeys("forged")
		thief.commit()
		objects{"committed": contentOf("committed"), "forged": contentOf("forged")}.areInVault(t, v)

		wantKeys(t, fed(t, feedOf(t, v.Client(9)), time.Time{}, time.Time{}), "committed", "left out", "forged")
	})
}

func TestFeedDoubtsAnEndThatTooFewHoldersShow(t *testing.T) {
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		g := start(t, v, 1)
		g.putKeys("a")
		g.commit()
		if err := v.Repair(); err != nil {
			t.Fatal(err)
		}
		g.putKeys("open")
		g.kill()
		for _, n := range v.Nodes[1:] {
			n.Set(memvault.Down)
		}
		f := feedOf(t, v.Client(9))
		wantKeys(t, fed(t, f, time.Time{}, time.Time{}), "a")
		if err := f.Doubt(); !errors.Is(err, tablestore.ErrOpenEnd) {
			t.Error(err)
		}
	})
}

func TestFeedCostsTheSameInALongHistory(t *testing.T) {
	effort.Slow(t)
	calls := func(commits int) (n int) {
		inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
			g := start(t, v, 1)
			for i := range commits {
				time.Sleep(12 * time.Minute)
				g.putKeys(fmt.Sprint(i))
				g.commit()
			}
			g.kill()
			count := func() int { return v.Calls("Manifest") + v.Calls("ReadRow") + v.Calls("Read") + v.Calls("List") }
			before := count()
			keys := fed(t, feedOf(t, v.Client(9)), time.Now().Add(-30*time.Minute), time.Time{})
			wantKeys(t, keys, fmt.Sprint(commits-3), fmt.Sprint(commits-2), fmt.Sprint(commits-1))
			n = count() - before
		})
		return n
	}
	if short, long := calls(5), calls(25); long > short+short/4 {
		t.Errorf("half an hour takes %d calls after 5 commits, and %d after 25", short, long)
	}
}

// hiding is a device that claims to find no logs at the holders.
type hiding struct{ *memvault.Client }

func (h hiding) Logs(node ident.PublicKey) logs.Holder { return emptyLists{h.Client.Logs(node)} }

type emptyLists struct{ logs.Holder }

func (e emptyLists) List(ctx context.Context, q logs.Query) (logs.Listing, error) {
	l, err := e.Holder.List(ctx, q)
	l.Files = nil
	return l, err
}
