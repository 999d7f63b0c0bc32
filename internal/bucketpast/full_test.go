package bucketpast

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"holdfast/internal/bucket"
	"holdfast/internal/effort"
	"holdfast/internal/table"
)

// heavyItems are empty objects whose rows weigh about 1 KB each, and do not compress.
func heavyItems(n int) []bucket.Item {
	items := make([]bucket.Item, n)
	for i := range items {
		items[i].Key = fmt.Sprintf("%x", noise(500))
	}
	return items
}

// fill writes until the nodes stay full although commits had the time to make room.
func (w *world) fill(items func() []bucket.Item) {
	w.t.Helper()
	for refusals := 0; refusals < 3; {
		err := bucket.PutMany(w.t.Context(), w.store, shop, items())
		if !errors.Is(err, table.ErrFull) {
			w.check(err)
			refusals = 0
			continue
		}
		refusals++
		time.Sleep(time.Minute)
	}
}

func (w *world) count() (n int) {
	for _, err := range bucket.Objects(w.t.Context(), w.store, shop, "") {
		w.check(err)
		n++
	}
	return n
}

// The old rows weigh more than the least reserve. Empty objects take room without any content.
func TestRewindAfterAThiefHasFilledTheQuota(t *testing.T) {
	effort.Slow(t)
	const objects = 4000
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		for _, n := range w.memory.Nodes {
			n.Limit(40 << 20)
		}
		w.put("a", "precious")
		var written [][]bucket.Item
		for range objects / 1000 {
			written = append(written, heavyItems(1000))
			w.check(bucket.PutMany(t.Context(), w.store, shop, written[len(written)-1]))
		}
		good := w.moment()
		w.remove("a")
		for _, items := range written {
			w.edit(func(e *bucket.Editor) (err error) {
				for _, item := range items {
					_, failed := e.Delete(bucket.Deletion{Key: item.Key})
					err = errors.Join(err, failed)
				}
				return err
			})
		}
		w.commit()
		w.stop()
		w.start()
		w.fill(func() []bucket.Item { return []bucket.Item{{Key: "junk", Content: []byte(noise(1 << 20))}} })
		w.fill(func() []bucket.Item { return heavyItems(100) })
		w.remove("junk")

		w.rewind(Rewinding{To: good})
		w.commit()
		if o, err := bucket.Get(t.Context(), w.store, shop, "a"); err != nil || o.Size != 8 || w.count() != objects+1 {
			t.Errorf("%d objects are back; a is %+v: %v", w.count(), o, err)
		}
	})
}
