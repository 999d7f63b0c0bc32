//go:build slow

package bucketpast

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

func TestAQuotaLimitsUploadsAndNothingElse(t *testing.T) {
	inWorld(t, bucket.Settings{Versioning: bucket.Versioned}, func(t *testing.T, w *world) {
		limited := table.WithinQuota(t.Context())
		w.put("large", noise(500))
		full := w.moment()
		w.check(w.store.SetQuota(t.Context(), bucket.Prefix(shop), 600))
		var writers sync.WaitGroup
		var stored atomic.Int64
		for i := range 30 {
			writers.Go(func() {
				if err := bucket.PutMany(limited, w.store, shop, []bucket.Item{{Key: fmt.Sprint(i), Content: make([]byte, 10)}}); err == nil {
					stored.Add(1)
				} else if !errors.Is(err, table.ErrQuota) {
					t.Error(err)
				}
			})
		}
		if writers.Wait(); stored.Load() != 10 || w.quota().Used != 600 {
			t.Fatalf("%d writes were stored, and the quota is %+v", stored.Load(), w.quota())
		}
		w.check(w.store.SetQuota(t.Context(), bucket.Prefix(shop), 1))
		w.check(bucket.Update(limited, w.store, shop, func(e *bucket.Editor) error {
			o, err := e.Object("large", "")
			_, marking := e.Delete(bucket.Deletion{Key: "large"})
			_, removing := e.Delete(bucket.Deletion{Key: "large", Version: o.Version()})
			return errors.Join(err, marking, removing)
		}))
		if w.rewind(Rewinding{To: full}); w.quota().Used != 500 || w.quota().Limit != 1 {
			t.Errorf("the rewind has left the quota %+v", w.quota())
		}
		w.check(w.store.SetQuota(t.Context(), bucket.Prefix(shop), -1))
		w.check(bucket.PutMany(limited, w.store, shop, []bucket.Item{{Key: "free", Content: []byte("x")}}))
	})
}

func TestAQuotaIsCountedWhileWritesGoOn(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		key := func(i int) string { return fmt.Sprintf("%04d%s", i, strings.Repeat("k", 1000)) }
		for batch := range 3 { // several transactions of a count
			items := make([]bucket.Item, 1000)
			for i := range items {
				items[i] = bucket.Item{Key: key(1000*batch + i), Content: []byte("x")}
			}
			w.check(bucket.PutMany(t.Context(), w.store, shop, items))
		}
		// An interrupted count has reached the middle.
		middle, _ := (&bucket.Object{Bucket: shop, Key: key(1500)}).RowKeys()
		w.check(w.store.Update(t.Context(), func(tx table.Tx) error {
			tx.Put(table.Quota{Limit: 1, Used: 1500, Uncounted: middle}.Row(bucket.Prefix(shop)))
			return nil
		}))
		w.put(key(1499), "123")
		w.put(key(1500), "123")
		var writer sync.WaitGroup
		writer.Go(func() { w.remove(key(2999), key(0), key(2998), key(1501)) })
		w.check(w.store.SetQuota(t.Context(), bucket.Prefix(shop), 9000))
		if writer.Wait(); w.quota().Used != 3000 || len(w.quota().Uncounted) > 0 {
			t.Errorf("the count is %d", w.quota().Used)
		}
	})
}

func TestAnUnfinishedCountRefusesNoDeletion(t *testing.T) {
	inWorld(t, bucket.Settings{Versioning: bucket.Versioned}, func(t *testing.T, w *world) {
		w.put("a", noise(500))
		w.put("a", "x")
		uncounted, _ := (&bucket.Object{Bucket: shop, Key: "b"}).RowKeys()
		w.check(w.store.Update(t.Context(), func(tx table.Tx) error {
			tx.Put(table.Quota{Limit: 1, Used: 1, Uncounted: uncounted}.Row(bucket.Prefix(shop)))
			return nil
		}))
		w.check(bucket.Update(table.WithinQuota(t.Context()), w.store, shop, func(e *bucket.Editor) error {
			o, err := e.Object("a", "")
			_, removing := e.Delete(bucket.Deletion{Key: "a", Version: o.Version()})
			return errors.Join(err, removing)
		}))
		if w.check(w.store.SetQuota(t.Context(), bucket.Prefix(shop), 1)); w.quota().Used != 500 {
			t.Errorf("the count is %d", w.quota().Used)
		}
	})
}
