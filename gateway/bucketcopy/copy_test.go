//go:build slow

package bucketcopy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/gateway/bucketpast"
	"holdfast/seal"
)

var (
	versioned = bucket.Settings{Versioning: bucket.Versioned}
	locking   = bucket.Settings{Versioning: bucket.Versioned, Locking: true}
)

func compliance() bucket.Lock {
	return bucket.Lock{Mode: bucket.Compliance, Until: time.Now().Add(100 * 24 * time.Hour).Truncate(time.Second)}
}

// change makes one random change, and returns how much new content it has stored.
func (s *side) change(r *rand.Rand) int {
	key, content := fmt.Sprint("key", r.IntN(4)), fmt.Sprintf("%x", r.Uint64())
	switch r.IntN(7) {
	case 0, 1:
		s.put(key, content, bucket.Lock{})
	case 2:
		s.putInParts(key, content, bucket.Lock{})
	default:
		s.edit(func(e *bucket.Editor) error { return changeRows(e, r, key) })
		return 0
	}
	return len(content)
}

func changeRows(e *bucket.Editor, r *rand.Rand, key string) error {
	page, err := e.Versions(bucket.Query{Max: 100})
	if err != nil || len(page.Items) == 0 {
		return err
	}
	switch o := page.Items[r.IntN(len(page.Items))]; r.IntN(4) {
	case 0:
		_, err = e.Delete(bucket.Deletion{Key: key})
	case 1:
		_, err = e.Delete(bucket.Deletion{Key: o.Key, Version: o.Version()})
	case 2:
		o.Tags = []bucket.Pair{{Name: "tag", Value: fmt.Sprint(r.Int())}}
		err = e.Amend(o, o.Attributes, false)
	default:
		e.Settings.Versioning = bucket.Versioned + bucket.Versioning(r.IntN(2))
		err = e.Configure(e.Settings)
	}
	return err
}

// After any history and any interruptions, a copy that ends equals its source, and has sent no content twice.
func TestCopyEqualsItsSourceAndSendsOnlyDifferences(t *testing.T) {
	for seed := range uint64(3) {
		inPair(t, bucket.Settings{}, func(t *testing.T, p *pair) {
			r := rand.New(rand.NewPCG(seed, 1))
			for round := range 5 {
				fresh := 0
				for range 8 {
					fresh += p.from.change(r)
				}
				if p.failAt = r.IntN(4); p.failAt > 0 {
					if _, err := p.try(p.from.source()); err != nil && !errors.Is(err, context.Canceled) {
						t.Fatal(err)
					}
				}
				p.failAt = 0
				if got := p.copy(); got.Bytes > int64(fresh) || got.Refused != nil {
					t.Fatalf("seed %d, round %d: %d bytes are new: %+v", seed, round, fresh, got)
				}
				p.wantEqual()
			}
			if got := p.copy(); got != (Outcome{Name: shop}) {
				t.Errorf("a copy without changes did %+v", got)
			}
		})
	}
}

func TestACopyHasTheQuotaOfItsOriginal(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		for i, limit := range []int64{1000, 1, -1} {
			p.from.put("a", "12345", bucket.Lock{})
			check(t, p.from.store.SetQuota(t.Context(), bucket.Prefix(shop), limit))
			ofPrefix := prefixquota.Limit{Place: prefixquota.PlaceOf(shop, "12/"), Bytes: limit}
			check(t, p.from.store.Update(t.Context(), func(tx table.Tx) error { ofPrefix.Save(tx); return nil }))
			p.copy()
			p.wantEqual()
			all, err := prefixquota.Limits(tablestore.Paged(t.Context(), p.to.source()), shop)
			if err != nil || (all == nil) != (limit < 0) || all != nil && all[0] != ofPrefix {
				t.Errorf("the limit of the original's prefix is %d, and the copy has %+v: %v", limit, all, err)
			}
			q, err := table.QuotaOf(tablestore.Paged(t.Context(), p.to.source()), bucket.Prefix(shop))
			if err != nil || (q == nil) != (limit < 0) || q != nil && (q.Limit != limit || q.Used != int64(5*i+5)) {
				t.Errorf("the original's limit is %d, and the copy has %+v: %v", limit, q, err)
			}
		}
	})
}

func TestOpenLogsAreCopiedWithHalfOfTheNodes(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		var last *bucket.Object
		for range 20 {
			last = p.from.put("invoice", strings.Repeat("x", 2500), bucket.Lock{})
		}
		synctest.Wait() // a write is acknowledged before it has reached the fourth node
		p.from.memory.Nodes[0].Set(memvault.Down)
		p.from.memory.Nodes[2].Set(memvault.Down)
		p.copy()
		p.wantEqual()
		if next := p.to.put("other", "new", bucket.Lock{}); next.Version() <= last.Version() {
			t.Errorf("the copy issues version %s, and its source has issued %s", next.Version(), last.Version())
		}
	})
}

func TestHalfOfTheNodesWithoutTheLastWriteAreADoubtfulSource(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		nodes := p.from.memory.Nodes
		p.from.put("invoice", "at four nodes", bucket.Lock{})
		synctest.Wait()
		nodes[1].Set(memvault.Leaving) // it refuses appends, and still answers reads
		p.from.put("invoice", "at three nodes", bucket.Lock{})
		whole := p.from.source()
		nodes[0].Set(memvault.Down)
		nodes[2].Set(memvault.Down)
		if half := p.from.source(); half.Number >= whole.Number || half.MayGoBack {
			t.Errorf("two nodes give transaction %d of %d; taken for complete: %v", half.Number, whole.Number, half.MayGoBack)
		}
	})
}

func TestDestinationsOwnBucketsAreNeverChanged(t *testing.T) {
	for want, spoil := range map[error]func(*pair){
		ErrTaken:   func(p *pair) { p.to.create(shop, versioned) },
		ErrChanged: func(p *pair) { p.copy(); p.to.put("own", "written after the switch", bucket.Lock{}) },
	} {
		inPair(t, versioned, func(t *testing.T, p *pair) {
			spoil(p)
			before := dump(t, p.to.source())
			p.from.put("a", "content", bucket.Lock{})
			if got := p.copy(); !errors.Is(got.Refused, want) || dump(t, p.to.source()) != before {
				t.Errorf("want %v and no change, got %+v", want, got)
			}
		})
	}
}

func TestDoubtfulSourceDoesNotSetTheCopyBack(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		stale := p.from.source()
		stale.MayGoBack = false
		p.from.put("a", "content", bucket.Lock{})
		p.copy()
		if r, err := p.try(stale); err != nil || !errors.Is(r.Buckets[0].Refused, ErrOlder) {
			t.Errorf("%+v, %v", r, err)
		}
		p.wantEqual()
	})
}

func TestCopyThatOnlyAddsRemovesNothing(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		first := p.from.put("a", "first", bucket.Lock{})
		p.copy()
		p.choice.OnlyAdd = true
		p.from.put("a", "second", bucket.Lock{})
		p.copy()
		p.wantEqual()
		before := dump(t, p.to.source())
		p.from.edit(func(e *bucket.Editor) error {
			_, err := e.Delete(bucket.Deletion{Key: "a", Version: first.Version()})
			return err
		})
		if got := p.copy(); !errors.Is(got.Refused, ErrRemoves) || dump(t, p.to.source()) != before {
			t.Errorf("%+v", got)
		}
	})
}

func TestRemovedBucketLeavesTheCopy(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		p.copy()
		p.from.edit(func(e *bucket.Editor) error { _, err := e.Remove(); return err })
		p.copy()
		p.wantEqual()
	})
}

func TestBucketThatTheDestinationHasRemovedIsCopiedAnew(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		p.copy()
		p.to.edit(func(e *bucket.Editor) error { _, err := e.Remove(); return err })
		for _, content := range []string{"first", "second"} {
			p.from.put("a", content, bucket.Lock{})
			p.copy()
			p.wantEqual()
		}
	})
}

func TestCopyOutlastsAStallOfTheDestination(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		set := func(mode memvault.Mode) {
			for _, n := range p.to.memory.Nodes[:2] {
				n.Set(mode)
			}
		}
		p.from.put("a", "content", bucket.Lock{})
		set(memvault.Down)
		time.AfterFunc(20*time.Second, func() { set(memvault.Up) })
		p.copy()
		p.from.put("b", "more", bucket.Lock{})
		p.copy()
		p.wantEqual()
	})
}

func TestLostContentIsNamedAndComesLater(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		p.from.put("a", "first", bucket.Lock{})
		p.copy()
		p.from.put("a", "second", bucket.Lock{})
		p.from.put("b", "whole", bucket.Lock{})
		p.from.putInParts("c", "in parts", bucket.Lock{})
		for _, content := range []string{"second", "in parts"} {
			p.unread[p.from.keys.ID(seal.KindData, []byte(content))] = true
		}
		for range 2 {
			p.copy()
			_, hidden := bucket.Get(t.Context(), p.to.store, shop, "a")
			_, whole := bucket.Get(t.Context(), p.to.store, shop, "b")
			if !slices.Equal(p.lost, []string{"a", "c"}) || !errors.Is(hidden, bucket.ErrNoKey) || whole != nil {
				t.Fatalf("lost %q; a: %v; b: %v", p.lost, hidden, whole)
			}
		}
		clear(p.unread)
		p.copy()
		p.wantEqual()
	})
}

// locksOf describes each locked version with its state and content.
func locksOf(t *testing.T, s *Source) (all []string) {
	for v, err := range s.lockedVersions(t.Context()) {
		check(t, err)
		chunks, err := v.Content()
		check(t, err)
		text := fmt.Sprint(v.Key, " ", v.Version(), " ", v.State, " ", v.Lock.Until.Unix(), " ", v.Hold.Defined(), " ")
		check(t, s.Locked.Read(t.Context(), chunks, func(_ int, plain []byte) error { text += string(plain); return nil }))
		all = append(all, text)
	}
	return all
}

func TestLocksAreHeldAlsoWhereARewindHasDroppedThem(t *testing.T) {
	inPair(t, locking, func(t *testing.T, p *pair) {
		p.from.put("kept", "stays in the bucket", compliance())
		time.Sleep(2 * time.Second)
		then := time.Now()
		time.Sleep(2 * time.Second)
		p.from.put("dropped", "only in a hold", compliance())
		p.from.putInParts("parts", "only in a hold, in parts", compliance())
		_, err := p.from.keeper.Rewind(t.Context(), bucketpast.Rewinding{Bucket: shop, To: then, DropLocked: true})
		check(t, err)
		p.copy()
		p.wantEqual()
		want, got := locksOf(t, p.from.source()), locksOf(t, p.to.source())
		if !slices.Equal(got, want) || !strings.Contains(want[0], string(locked.Dropped)) {
			t.Fatalf("the copy has %q, and its original %q", got, want)
		}
		held, _ := p.to.Holds(t.Context())
		p.copy()
		if again, _ := p.to.Holds(t.Context()); len(again) != len(held) {
			t.Errorf("a repeated copy has raised the holds from %d to %d", len(held), len(again))
		}
	})
}

func TestLockedContentThatTheBucketHasLostComesFromItsHold(t *testing.T) {
	inPair(t, locking, func(t *testing.T, p *pair) {
		p.from.put("tax", "the books", compliance())
		_, err := p.from.keeper.Upkeep(t.Context())
		check(t, err)
		p.unread[p.from.keys.ID(seal.KindData, []byte("the books"))] = true
		p.copy()
		p.wantEqual()
	})
}

func TestLockedVersionsComeFromTheirHoldsWithoutATable(t *testing.T) {
	inPair(t, locking, func(t *testing.T, p *pair) {
		p.from.put("plain", "copied earlier", bucket.Lock{})
		p.copy()
		earlier := dump(t, p.to.source())
		p.from.put("tax", "the books", compliance())
		_, err := p.from.keeper.Upkeep(t.Context())
		check(t, err)
		from := p.from.source()
		from.Reader, from.Unreadable = noTable{}, table.ErrUnavailable
		from.Locked, err = locked.Open(t.Context(), locked.Config{Commits: p.from, Present: noTable{}, Now: from.Now, Dir: t.TempDir()})
		check(t, err)
		defer from.Locked.Close()
		_, err = p.try(from)
		check(t, err)
		if got := locksOf(t, p.to.source()); len(got) != 1 || !strings.HasPrefix(got[0], "tax") {
			t.Errorf("locked in the copy: %q", got)
		}
		if got := dump(t, p.to.source()); got != earlier {
			t.Errorf("the earlier copy was\n%s\nand is now\n%s", earlier, got)
		}
	})
}

func TestLocksThatAreLeftBehindMakeNoHold(t *testing.T) {
	inPair(t, locking, func(t *testing.T, p *pair) {
		p.from.put("junk/a", "a thief's", compliance())
		p.from.put("tax", "the owner's", compliance())
		p.choice.Leave = []string{"shop/junk/"}
		p.copy()
		junk, err := bucket.Get(t.Context(), p.to.store, shop, "junk/a")
		if got := locksOf(t, p.to.source()); err != nil || junk.Lock != (bucket.Lock{}) || len(got) != 1 || !strings.HasPrefix(got[0], "tax") {
			t.Errorf("locked: %q; junk: %+v, %v", got, junk, err)
		}
		c, err := Survey(t.Context(), p.from.source(), p.choice)
		if err != nil || c.Locks[0].Left != 1 || c.Locks[0].Compliance != 1 || !c.Used["shop/junk/"] {
			t.Errorf("%+v, %v", c, err)
		}
	})
}

func TestReadingBackFindsOtherContent(t *testing.T) {
	inPair(t, versioned, func(t *testing.T, p *pair) {
		current, _ := p.from.put("a", "right", bucket.Lock{}).RowKeys()
		from := p.from.source()
		r, err := p.try(from)
		check(t, err)
		u := p.to.store.NewUpload()
		defer u.Close()
		check(t, u.Add(t.Context(), []byte("wrong")))
		check(t, p.to.store.Update(t.Context(), func(tx table.Tx) error {
			row, _, err := tx.Get(current)
			tx.Put(table.Row{Key: current, Value: row.Value, Chunks: tx.Chunks(u)})
			return err
		}))
		if _, err := Verify(t.Context(), from, p.to.source(), Choice{}, r, 0); !errors.Is(err, ErrDiffers) {
			t.Error(err)
		}
	})
}
