//go:build slow

package bucketpast

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
	"holdfast/internal/dev/seeded"
)

// merchants writes at random, and notes for each row the object key whose write has made it.
type merchants struct {
	*world
	random *rand.Rand
	rows   map[string]owned
}

type owned struct {
	table.Row
	by string
}

type notingTx struct {
	table.Tx
	by   string
	rows map[string]owned
}

func (t notingTx) Put(r table.Row) {
	t.rows[string(r.Key)] = owned{r, t.by}
	t.Tx.Put(r)
}

func (t notingTx) Delete(key []byte) {
	delete(t.rows, string(key))
	t.Tx.Delete(key)
}

func (m *merchants) write(key string) error {
	u, rows := m.store.NewUpload(), maps.Clone(m.rows)
	defer u.Close()
	size := 1 + m.random.IntN(99)
	if err := u.Add(m.t.Context(), []byte(noise(size))); err != nil {
		return err
	}
	err := m.store.Update(m.t.Context(), func(tx table.Tx) error {
		e, err := bucket.Edit(notingTx{tx, key, rows}, shop)
		if err != nil {
			return err
		}
		return m.change(e, key, &bucket.Part{Number: 1 + m.random.IntN(2), Digest: bucket.Digest{Size: int64(size)}, Chunks: tx.Chunks(u)})
	})
	if err == nil {
		m.rows = rows
	}
	return err
}

func (m *merchants) change(e *bucket.Editor, key string, p *bucket.Part) error {
	versions, err := e.Versions(bucket.Query{Prefix: key, Max: 9})
	uploads, failure := e.Uploads(bucket.Query{Prefix: key, Max: 1})
	up := &bucket.Upload{Key: key}
	if len(uploads.Items) > 0 && uploads.Items[0].Key == key {
		up = uploads.Items[0]
	}
	old := slices.DeleteFunc(versions.Items, func(o *bucket.Object) bool { return o.Key != key })
	switch choice := m.random.IntN(9); {
	case err != nil || failure != nil:
		return errors.Join(err, failure)
	case choice == 0 && len(old) > 0:
		_, err = e.Delete(bucket.Deletion{Key: key})
		if err == nil && e.Versioning == bucket.Versioned {
			_, err = e.Delete(bucket.Deletion{Key: key, Version: old[m.random.IntN(len(old))].Version(), Bypass: true})
		}
	case choice == 1 && len(old) > 0:
		_, err = e.Delete(bucket.Deletion{Key: key})
	case choice < 4:
		err = e.Put(&bucket.Object{Key: key, Digest: p.Digest, Chunks: p.Chunks}, bucket.Condition{})
	case up.ID == "":
		err = errors.Join(e.Begin(up), e.PutPart(up, p))
	case choice == 4:
		err = e.Abort(up)
	case choice == 5:
		err = e.PutPart(up, p)
	default:
		failure = e.PutPart(up, p)
		_, err = e.Complete(key, up.ID, []bucket.Choice{{Number: p.Number, ETag: p.ETag.String()}}, bucket.Condition{})
	}
	return errors.Join(err, failure)
}

func (m *merchants) writeSome(n int, keys []string) error {
	for range n {
		if err := m.write(keys[m.random.IntN(len(keys))]); err != nil {
			return err
		}
	}
	return nil
}

// compare checks the rows, and that the quota and du have counted their content.
func (m *merchants) compare() {
	m.t.Helper()
	v, left, size := tablestore.Paged(m.t.Context(), m.store), maps.Clone(m.rows), int64(0)
	for row, err := range v.Scan(append(bucket.SettingsKey(shop), 0)) {
		if m.check(err); !bytes.HasPrefix(row.Key, bucket.Prefix(shop)) {
			break
		}
		want, sameID := left[string(row.Key)], func(a, b table.Chunk) bool { return a.ID == b.ID }
		if !bytes.Equal(row.Value, want.Value) || !slices.EqualFunc(row.Chunks, want.Chunks, sameID) {
			m.t.Fatalf("the row %q of %q is wrong", row.Key, want.by)
		}
		m.check(m.store.Read(m.t.Context(), row.Chunks, func(_ int, plain []byte) error { size += int64(len(plain)); return nil }))
		delete(left, string(row.Key))
	}
	var total bucket.Usage
	b, err := bucket.Open(v, shop)
	m.check(errors.Join(err, b.Usage("", 2, func(u bucket.Usage) error { total = u; return nil })))
	if q := m.quota(); len(left) > 0 || q.Used != size || total.Bytes+total.OldBytes+total.UploadBytes != size {
		m.t.Fatalf("%d rows are missing; of %d bytes the quota has counted %d, and du %+v", len(left), size, q.Used, total)
	}
}

func (w *world) quota() *table.Quota {
	w.t.Helper()
	q, err := table.QuotaOf(tablestore.Paged(w.t.Context(), w.store), bucket.Prefix(shop))
	w.check(err)
	return q
}

func (w *world) configure(change func(*bucket.Settings)) {
	w.t.Helper()
	w.edit(func(e *bucket.Editor) error { s := e.Settings; change(&s); return e.Configure(s) })
}

// Afterwards the rows below the prefix are those of the past, and all others are what the concurrent writers have left.
func TestAPrefixComesBackAlone(t *testing.T) {
	keys := []string{"12", "12/", "12/a", "12/b/c", "12/\x00", "120/a", "12\x00/a", "12\x00", "13/a"}
	for run := range uint64(3) {
		random := rand.New(rand.NewPCG(seeded.Seed(t), run))
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			m := &merchants{w, random, map[string]owned{}}
			m.check(m.writeSome(20, keys))
			m.check(w.store.SetQuota(t.Context(), bucket.Prefix(shop), 1))
			past := map[time.Time]map[string]owned{}
			for round := range 6 {
				past[w.moment()] = m.rows
				if round > 0 {
					w.configure(func(s *bucket.Settings) { s.Versioning = bucket.Versioning(1 + random.IntN(2)) })
				}
				m.check(m.writeSome(25, keys))
				if random.IntN(4) == 0 {
					w.stop()
					w.start()
				}
				to := slices.SortedFunc(maps.Keys(past), time.Time.Compare)[random.IntN(len(past))]
				prefix, before := []string{"12/", "12/", "12/b/", "12\x00/"}[random.IntN(4)], m.rows
				if p := m.rewindAmidWrites(prefix, to, past[to], keys); !p.Empty() && random.IntN(2) == 0 {
					m.rewindAmidWrites(prefix, p.Began, before, keys)
				}
			}
		})
	}
}

func (m *merchants) rewindAmidWrites(prefix string, to time.Time, then map[string]owned, keys []string) Plan {
	m.t.Helper()
	inside := func(key string) bool { return strings.HasPrefix(key, prefix) }
	var writer sync.WaitGroup
	var failure error
	p := m.rewind(Rewinding{Prefix: prefix, To: to, Planned: func(Plan) {
		for _, key := range keys {
			if err := m.write(key); errors.Is(err, table.ErrUnavailable) != inside(key) {
				m.t.Errorf("a write to %q during the rewind of %q: %v", key, prefix, err)
			}
		}
		writer.Go(func() {
			for i := 0; i < 12 && failure == nil; i++ {
				<-time.After(100 * time.Millisecond)
				failure = m.writeSome(1, slices.DeleteFunc(slices.Clone(keys), inside))
			}
		})
	}})
	writer.Wait()
	m.check(failure)
	m.rows = maps.Clone(m.rows)
	maps.DeleteFunc(m.rows, func(_ string, o owned) bool { return inside(o.by) })
	for key, o := range then {
		if inside(o.by) {
			m.rows[key] = o
		}
	}
	m.compare()
	return p
}

func TestAPrefixMustFitThePresentBucket(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		w.put("1/a", "old")
		versioned := w.moment()
		w.lock("1/a", bucket.Lock{Hold: bucket.HoldOff})
		locked := w.moment()
		w.edit(func(e *bucket.Editor) error {
			o, _ := e.Object("1/a", "")
			_, err := e.Delete(bucket.Deletion{Key: o.Key, Version: o.Version()})
			return err
		})
		remove := func(e *bucket.Editor) error { _, err := e.Remove(); return err }
		refused := func(to time.Time, want error) {
			t.Helper()
			if p, err := w.Rewind(t.Context(), Rewinding{Bucket: shop, Prefix: "1/", To: to}); !errors.Is(err, want) || !p.Began.IsZero() {
				t.Fatalf("%+v, %v; want %v", p, err, want)
			}
		}
		w.edit(remove)
		refused(versioned, ErrDeleted)
		w.put("2/a", "makes the bucket again")
		w.remove("2/a")
		refused(versioned, bucket.ErrUnfit)
		w.configure(func(s *bucket.Settings) { s.Versioning = bucket.Suspended })
		refused(locked, bucket.ErrUnfit)
		p := w.rewind(Rewinding{Prefix: "1/", To: versioned, Planned: func(Plan) {
			w.configure(func(s *bucket.Settings) { s.Region = "changed meanwhile" })
			if err := bucket.Update(t.Context(), w.store, shop, remove); !errors.Is(err, table.ErrRewinding) {
				t.Errorf("deleting the empty bucket during the rewind: %v", err)
			}
		}})
		b, err := open(t.Context(), w.store, shop)
		if w.shows(w.store, "1/a=old"); err != nil || !p.Remade || p.Blank || b.Locking || b.Versioning != bucket.Suspended || b.Region == "" {
			t.Errorf("%+v has left %+v: %v", p, b, err)
		}
		if p := w.rewind(Rewinding{Prefix: "misspelt/", To: versioned}); !p.Blank {
			t.Errorf("a prefix without objects: %+v", p)
		}
	})
}

func TestOnlyLocksBelowThePrefixCount(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		year := bucket.Lock{Mode: bucket.Compliance, Until: w.Now().Add(300 * day)}
		good := w.moment()
		for _, key := range []string{"1/a", "2/a"} {
			w.put(key, "locked")
			w.lock(key, year)
		}
		if p, err := w.Rewind(t.Context(), Rewinding{Bucket: shop, Prefix: "1/", To: good}); !errors.Is(err, ErrLocked) || p.Locked != 1 {
			t.Fatalf("%+v: %v", p, err)
		}
		p := w.rewind(Rewinding{Prefix: "1/", To: good, DropLocked: true})
		w.shows(w.store, "2/a=locked")
		w.rewind(Rewinding{Prefix: "1/", To: p.Began})
		if o, err := bucket.Get(t.Context(), w.store, shop, "1/a"); err != nil || o.Lock.Mode != bucket.Compliance {
			t.Errorf("the version came back as %+v: %v", o, err)
		}
	})
}

func TestRewindsOfPrefixesRaiseNoAlarmAndHideNone(t *testing.T) {
	for _, theft := range []bool{false, true} {
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			w.put("other/a", noise(5000))
			good := w.moment()
			for i := range 30 {
				w.put(fmt.Sprint(i, "/junk"), noise(5000))
			}
			w.look()
			for i := range 30 {
				w.rewind(Rewinding{Prefix: fmt.Sprint(i, "/"), To: good})
			}
			w.put("0/junk", noise(50000))
			var thief sync.WaitGroup
			w.rewind(Rewinding{Prefix: "0/", To: good, Planned: func(Plan) {
				if theft {
					thief.Go(func() { <-time.After(5 * time.Millisecond); w.remove("other/a") })
				}
			}})
			thief.Wait()
			if open := w.look().Losses; (len(open) > 0) != theft {
				t.Errorf("theft: %v; losses: %+v", theft, open)
			}
		})
	}
}

func TestTheRewindOfAPrefixForgetsNoLossElsewhere(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		write := func(from, to int, content string) {
			for i := from; i < to; i++ {
				w.put(fmt.Sprint(i/5, "/", i), fmt.Sprint(content, i))
			}
			w.look()
		}
		write(0, 30, "true")
		clean := w.moment()
		write(0, 13, "junk")
		p := w.rewind(Rewinding{Prefix: "0/", To: clean})
		for range 12 { // each undoes the last, and so half of them remove the same objects
			p = w.rewind(Rewinding{Prefix: "0/", To: p.Began})
		}
		if open := w.look().Losses; len(open) > 0 {
			t.Fatalf("less than half is lost: %+v", open)
		}
		write(13, 22, "junk")
		open := w.look().Losses
		if len(open) != 1 {
			t.Fatalf("17 of 30 objects are junk, and the losses are %+v", open)
		}
		if p := w.rewind(Rewinding{To: time.UnixMilli(open[0].Since)}); p.Changed.Objects != 17 {
			t.Errorf("the rewind to the named time: %+v", p)
		}
	})
}

func TestALossDuringTheRewindOfAPrefixNamesATimeBeforeIt(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("other/a", noise(5000))
		w.look()
		nothing := func(func(tablestore.Difference, error) bool) {}
		resume, err := w.losses.Rewinding(t.Context(), bucketloss.Rewind{Bucket: shop, Prefix: "12/", Changes: nothing})
		w.check(err)
		w.moment()
		w.remove("other/a")
		w.look()
		w.look() // it finds no new transaction
		w.check(resume(true))
		w.rewind(Rewinding{To: time.UnixMilli(w.look().Losses[0].Since)})
		if _, err := bucket.Get(t.Context(), w.store, shop, "other/a"); err != nil {
			t.Errorf("the rewind to the named time has not brought the object back: %v", err)
		}
	})
}
