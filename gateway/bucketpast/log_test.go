//go:build slow

package bucketpast

import (
	"fmt"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/recovery/dbrestore"
	"holdfast/snapshot/dblog"
)

// A record leaves its bucket long before its commit expires. Nothing between the two may take its content.
func TestUpkeepKeepsTheRecordsThatHaveLeftALog(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		const records, days, window = 40, 8, 3
		name, content := dblog.Bucket("orders"), map[string]string{}
		var starts []time.Time
		for today := range days {
			starts = append(starts, w.moment())
			w.put("live", noise(1000)) // so that compaction has something to copy
			for i := range records {
				key := fmt.Sprint(today, "/", i)
				content[key] = noise(4000)
				w.check(bucket.PutMany(t.Context(), w.store, name, []bucket.Item{{Key: key, Content: []byte(content[key])}}))
				w.check(bucket.Update(t.Context(), w.store, name, func(e *bucket.Editor) error {
					_, err := e.Delete(bucket.Deletion{Key: key})
					return err
				}))
			}
			w.commit()
			w.upkeep()
			erasure, err := w.store.PlanErasure(t.Context())
			w.check(err)
			w.check(w.store.Erase(t.Context(), erasure))
			w.skip(day)
		}
		w.commit()
		w.upkeep()

		feed, err := tablestore.OpenFeed(t.Context(), w, dbrestore.IsRecord)
		w.check(err)
		found := 0
		for a, err := range (dbrestore.Archive{Feed: feed, Database: "orders"}).Arrivals(t.Context(), starts[days-window+1], time.Time{}) {
			w.check(err)
			if body, err := a.Read(t.Context()); err != nil || string(body) != content[a.Key] {
				t.Fatalf("record %s: %v", a.Key, err)
			}
			found++
		}
		if found != (window-1)*records || feed.Expired().IsZero() {
			t.Errorf("%d records are left, and the history has expired up to %v", found, feed.Expired())
		}
	})
}
