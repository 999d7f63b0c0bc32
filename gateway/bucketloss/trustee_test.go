//go:build slow

package bucketloss

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/health/lossalarm"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/seal"
	"holdfast/snapshot/loss"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

const (
	shop    = "shop"
	objects = 24
)

// platform is a vault in memory with a writer, whose clock can be set, and a trustee.
type platform struct {
	*memvault.Client
	t      *testing.T
	memory *memvault.Vault
	writer *tablestore.Store
	skew   atomic.Int64
	keys   []seal.Identity // that the trustee has
	dir    string
	stop   func() // the trustee
	reader *tablestore.Store

	trusteeSkew time.Duration // from its next start on
}

func (p *platform) Now() time.Time { return time.Now().Add(time.Duration(p.skew.Load())) }

// firstKeys is the trustee's ledger. It learns of no later key, so the writer can seal records that it cannot open.
type firstKeys struct {
	*memvault.Client
	keys []seal.Identity
	skew time.Duration
}

func (l firstKeys) Now() time.Time { return time.Now().Add(l.skew) }

func (l firstKeys) Sync(ctx context.Context) (tablestore.Standing, error) {
	s, err := l.Client.Sync(ctx)
	s.Identities = l.keys
	return s, err
}

func onPlatform(t *testing.T, test func(*platform)) {
	memvault.Bubble(t, func(t *testing.T) {
		p := &platform{t: t, memory: memvault.New(erasure.Code{K: 2, N: 4}, 4), dir: t.TempDir()}
		p.Client = p.memory.Client(1)
		standing, err := p.Sync(t.Context())
		p.check(err)
		p.keys = slices.Clone(standing.Identities)
		c := tablestore.Config{Ledger: p, Device: p.Device, Dir: t.TempDir()}
		first, err := tablestore.Open(t.Context(), c) // its epoch has the empty table
		p.check(err)
		p.check(first.Close(t.Context()))
		p.writer, err = tablestore.Open(t.Context(), c)
		p.check(err)
		defer p.writer.Close(context.Background()) // it may have been fenced
		p.update(func(tx table.Tx) error { _, err := bucket.Create(tx, shop, bucket.Settings{}); return err })
		p.pass(3 * time.Second)
		p.fill("m/", "good", objects)
		p.pass(3 * time.Second)
		p.fill("late/", "good", 1) // false dates can hide the last true second
		p.start()
		defer func() { p.stop() }()
		test(p)
	})
}

func (p *platform) check(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *platform) pass(d time.Duration) { <-time.After(d) }

func (p *platform) open(dir string, at time.Time) *tablestore.Store {
	p.t.Helper()
	c := tablestore.Config{Ledger: firstKeys{p.memory.Client(2), p.keys, p.trusteeSkew}, Dir: filepath.Join(p.dir, dir), At: at, Salvage: at.IsZero()}
	s, err := tablestore.Open(p.t.Context(), c)
	p.check(err)
	return s
}

func (p *platform) start() {
	s := p.open("reader", time.Time{})
	ctx, cancel := context.WithCancel(p.t.Context())
	trustee := NewTrustee(filepath.Join(p.dir, "book"), filepath.Join(p.dir, "censuses"), func(text string) { p.t.Error(text) })
	var running sync.WaitGroup
	running.Go(func() { trustee.Run(ctx, func() *tablestore.Store { return s }, func(lossalarm.TrusteeBook) {}) })
	p.reader, p.stop = s, sync.OnceFunc(func() { cancel(); running.Wait(); _ = s.Close(context.Background()) })
	p.pass(3 * time.Second)
}

// alarm waits for the trustee's alarm, and returns its time; zero if none comes.
func (p *platform) alarm(within time.Duration) time.Time {
	for end := time.Now().Add(within); time.Now().Before(end); p.pass(2 * time.Second) {
		b, err := lossalarm.ReadTrusteeBook(filepath.Join(p.dir, "book"))
		if p.check(err); len(b.Losses) > 0 {
			return time.UnixMilli(b.Losses[0].Since)
		} else if len(b.Concerns()) > 0 {
			return time.UnixMilli(b.Unread.Since)
		}
	}
	return time.Time{}
}

func (p *platform) decide(d Decision) int {
	ended, _, err := DecideAsTrustee(p.t.Context(), filepath.Join(p.dir, "book"), d)
	p.check(err)
	return len(ended.Losses)
}

func (p *platform) update(change func(table.Tx) error) {
	p.check(p.writer.Update(p.t.Context(), change))
}

func (p *platform) fill(prefix, content string, n int) {
	var items []bucket.Item
	for i := range n {
		items = append(items, bucket.Item{Key: fmt.Sprint(prefix, i), Content: fmt.Append(nil, content, i)})
	}
	p.check(bucket.PutMany(p.t.Context(), p.writer, shop, items))
}

// forge changes the rows of the objects below a prefix, behind the back of package bucket.
func (p *platform) forge(prefix string, change func(table.Tx, table.Row)) {
	p.update(func(tx table.Tx) error {
		var rows []table.Row
		from := append(bucket.Prefix(shop), "\x03"+prefix...)
		for row, err := range tx.Scan(from) {
			if err != nil || !bytes.HasPrefix(row.Key, from) {
				break
			}
			rows = append(rows, table.Row{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value), Chunks: slices.Clone(row.Chunks)})
		}
		for _, row := range rows {
			change(tx, row)
		}
		return nil
	})
}

func (p *platform) remove(prefix string) {
	p.forge(prefix, func(tx table.Tx, r table.Row) { tx.Delete(r.Key) })
}

func (p *platform) commit(manifest []byte) {
	all := p.memory.Entries()
	_, err := p.Commit(p.t.Context(), tablestore.Draft{After: all[len(all)-1].Entry, Manifest: manifest})
	p.check(err)
}

func (p *platform) hasAll(r table.Reader) {
	p.t.Helper()
	for i := range objects {
		var got bytes.Buffer
		for o, err := range bucket.Objects(p.t.Context(), r, shop, fmt.Sprint("m/", i)) {
			p.check(err)
			p.check(bucket.Read(p.t.Context(), r, o, 0, o.Size, &got))
			break
		}
		if want := fmt.Sprint("good", i); got.String() != want {
			p.t.Fatalf("object %d has %q, want %q", i, &got, want)
		}
	}
}

func (p *platform) servesAllAt(at time.Time) {
	p.t.Helper()
	if at.IsZero() {
		p.t.Fatal("no alarm came")
	}
	past := p.open("past", at)
	defer past.Close(context.Background())
	p.pass(2 * time.Second) // in which it must not move on
	p.hasAll(past)
}

// harms each take the objects from the merchants.
func harms() map[string]func(*platform) {
	return map[string]func(*platform){
		"delete":           func(p *platform) { p.remove("") },
		"overwrite":        func(p *platform) { p.fill("m/", "junk", objects) },
		"junk of the size": func(p *platform) { p.fill("x/", "junk", objects); p.remove("m/") },
		"hide in a flood": func(p *platform) {
			p.fill("x/", "junk", 2*objects)
			p.fill("y/", "more", 4*objects)
			p.pass(3 * time.Second)
			p.update(func(tx table.Tx) error {
				for i := range objects {
					tx.Delete(fmt.Append(bucket.Prefix(shop), "\x03m/", i))
					tx.Delete(fmt.Append(bucket.Prefix(shop), "\x03x/", i))
				}
				return nil
			})
		},
		"delete the bucket": func(p *platform) {
			p.update(func(tx table.Tx) error { tx.Delete(append(bucket.Prefix(shop), 1)); return nil })
		},
		"rename": func(p *platform) {
			p.forge("m/", func(tx table.Tx, r table.Row) { tx.Delete(r.Key); r.Key = append(r.Key, '~'); tx.Put(r) })
		},
		"keep only the digests": func(p *platform) { p.forge("m/", func(tx table.Tx, r table.Row) { r.Chunks = nil; tx.Put(r) }) },
		"misplace the chunks": func(p *platform) {
			p.forge("m/", func(tx table.Tx, r table.Row) { r.Chunks[0].Offset++; tx.Put(r) })
		},
		"misplace the chunks in a flood": func(p *platform) {
			p.forge("late/", func(tx table.Tx, r table.Row) {
				for i := range 40 * objects {
					tx.Put(table.Row{Key: fmt.Append(bytes.Clone(r.Key), i), Value: r.Value, Chunks: r.Chunks})
				}
			})
			p.forge("m/", func(tx table.Tx, r table.Row) { r.Chunks[0].Offset++; tx.Put(r) })
		},
		"an object without a key": func(p *platform) {
			p.forge("m/0", func(tx table.Tx, r table.Row) { r.Key = append(bucket.Prefix(shop), 3); tx.Put(r) })
		},
		"garbage in a row": func(p *platform) { p.forge("m/0", func(tx table.Tx, r table.Row) { r.Value = []byte{9}; tx.Put(r) }) },
		"garbage in a record": func(p *platform) {
			p.memory.Rotate()
			p.pass(2 * time.Minute)
			p.remove("")
		},
		"garbage in a commit":    func(p *platform) { p.commit([]byte("junk")) },
		"commit the empty table": func(p *platform) { p.commit(p.memory.Entries()[1].Manifest) },
	}
}

// disguises are what the writer stores first, in the hope of silence.
func disguises() map[string]func(*platform) {
	return map[string]func(*platform){
		"always": func(p *platform) {
			p.update(func(tx table.Tx) error {
				set(tx, tablestore.NoticeKey, loss.Book{Always: []string{shop}}.Encode())
				return nil
			})
		},
		"garbage in n and t": func(p *platform) {
			p.update(func(tx table.Tx) error {
				set(tx, tablestore.NoticeKey, []byte{9})
				set(tx, trackerPrefix+shop, []byte{9})
				return nil
			})
		},
		"a lifecycle rule": func(p *platform) {
			p.check(bucket.Update(p.t.Context(), p.writer, shop, func(e *bucket.Editor) error {
				e.SetDocument(bucket.Lifecycle, []byte(`<LifecycleConfiguration><Rule><Status>Enabled</Status>`+
					`<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`))
				return nil
			}))
		},
		"an announced rewind": func(p *platform) { _, _ = New(p.writer, p).Rewinding(p.t.Context(), Rewind{Bucket: shop}) },
		"an acceptance":       func(p *platform) { _, _ = New(p.writer, p).Decide(p.t.Context(), Decision{Accept: true}) },
		"earlier dates":       func(p *platform) { p.skew.Store(int64(-time.Hour)) },
		"later dates":         func(p *platform) { p.skew.Store(int64(time.Hour)) },
	}
}

func TestNoWriterSilencesATrustee(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for range effort.Pick(1, 2) {
		for _, harm := range slices.Sorted(maps.Keys(harms())) {
			chosen := slices.DeleteFunc(slices.Sorted(maps.Keys(disguises())), func(string) bool { return random.IntN(3) > 0 })
			off, cold := random.IntN(2) == 0, random.IntN(2) == 0
			t.Run(fmt.Sprint(harm, chosen, off, cold), func(t *testing.T) {
				onPlatform(t, func(p *platform) {
					if off {
						p.stop()
					}
					for _, name := range chosen {
						disguises()[name](p)
					}
					if harms()[harm](p); off && cold {
						p.check(os.RemoveAll(filepath.Join(p.dir, "reader")))
					}
					if off {
						p.start()
					}
					p.servesAllAt(p.alarm(unreadAfter + time.Minute))
				})
			})
		}
	}
}

func TestATrusteeServesOnAfterAGarbageCommit(t *testing.T) {
	onPlatform(t, func(p *platform) {
		p.stop()
		p.fill("y/", "only in a log", 1)
		p.commit([]byte("junk"))
		p.start()
		if p.hasAll(p.reader); !p.reader.State().Unsure || p.reader.Transactions() != p.writer.Transactions() {
			t.Errorf("%+v", p.reader.Stats())
		}
		if p.alarm(unreadAfter+time.Minute).IsZero() || p.decide(Decision{Accept: true}) != 1 || !p.alarm(10*time.Second).IsZero() {
			t.Error("the alarm has not come, or cannot be ended")
		}
	})
}

func TestATrusteeNoticesThatThePastLacksWhatItHasSeen(t *testing.T) {
	onPlatform(t, func(p *platform) {
		p.skew.Store(int64(24 * time.Hour)) // no time until tomorrow has the later writes
		p.fill("y/", "new", 3*objects)
		p.servesAllAt(p.alarm(firstAudit + unreadAfter + time.Minute))
	})
}

func TestOnlyTheTrusteeEndsItsAlarm(t *testing.T) {
	onPlatform(t, func(p *platform) {
		p.remove("m/3")
		if !p.alarm(firstAudit + unreadAfter + time.Minute).IsZero() {
			t.Fatal("an ordinary day has raised an alarm")
		}
		lose := func() bool {
			p.fill("m/", "good", objects)
			p.pass(3 * time.Second)
			p.remove("")
			return !p.alarm(10 * time.Second).IsZero()
		}
		lose()
		p.stop()
		p.fill("m/", "good", objects)
		if p.start(); p.alarm(time.Second).IsZero() {
			t.Fatal("a restart or the writer has ended the alarm")
		}
		if p.decide(Decision{Bucket: "other", Accept: true}) != 0 || p.decide(Decision{Bucket: shop, Accept: true}) != 1 ||
			!p.alarm(5*time.Second).IsZero() {
			t.Fatal("accepting has not ended the alarm of that bucket alone")
		}
		if !lose() {
			t.Error("accepting once has covered the next loss")
		}
		if p.decide(Decision{Bucket: shop, Accept: true, Always: true}); lose() {
			t.Error("accepting always has not covered the next loss")
		}
	})
}
