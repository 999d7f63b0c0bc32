//go:build slow

package bucketpast

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"holdfast/bucket"
	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

func (w *world) limitPrefixes(size int64) {
	w.check(w.store.Update(w.t.Context(), func(tx table.Tx) error {
		prefixquota.Limit{Place: prefixquota.Place{Bucket: shop}, Bytes: size}.Save(tx)
		return nil
	}))
}

func (w *world) measured(prefix string) (size int64) {
	b, err := bucket.Open(tablestore.Paged(w.t.Context(), w.store), shop)
	w.check(err)
	w.check(b.Usage(prefix, 0, func(u bucket.Usage) error {
		size = u.Bytes + u.OldBytes + u.UploadBytes
		return nil
	}))
	return size
}

func dropLatest(e *bucket.Editor, key string) error {
	o, err := e.Object(key, "")
	if err == nil {
		_, err = e.Delete(bucket.Deletion{Key: key, Version: o.Version()})
	}
	return err
}

// drawnChange changes an object or its upload, within the quota of its prefix.
func (w *world) drawnChange(random *rand.Rand, key string, uploads map[string]bucket.UploadID) error {
	content := w.store.NewUpload()
	defer content.Close()
	digest := bucket.Digest{Size: 1 + random.Int64N(60)}
	w.check(content.Add(w.t.Context(), make([]byte, digest.Size)))
	return w.store.Update(prefixquota.Within(w.t.Context(), prefixquota.PlaceOf(shop, key)), func(tx table.Tx) error {
		e, err := bucket.Edit(tx, shop)
		if err != nil {
			return err
		}
		u, missing := e.Upload(key, uploads[key])
		switch n := random.IntN(10); {
		case n < 2:
			err = e.Put(&bucket.Object{Key: key, Digest: digest, Chunks: tx.Chunks(content)}, bucket.Condition{})
		case n < 4:
			err = dropLatest(e, key)
		case missing != nil:
			u = &bucket.Upload{Key: key}
			err = e.Begin(u)
			uploads[key] = u.ID
		case n < 8:
			err = e.PutPart(u, &bucket.Part{Number: 1 + n%2, Digest: digest, Chunks: tx.Chunks(content)})
		case n == 8:
			err = e.Abort(u)
		default:
			_, err = e.Complete(key, u.ID, []bucket.Choice{{Number: 1, ETag: digest.ETag.String()}}, bucket.Condition{})
		}
		return err
	})
}

func TestTheCountOfAPrefixIsWhatDuMeasures(t *testing.T) {
	const limit = 150
	for seed, settings := range []bucket.Settings{{}, {Versioning: bucket.Versioned}} {
		inWorld(t, settings, func(t *testing.T, w *world) {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			uploads := map[string]bucket.UploadID{}
			earlier := w.moment()
			refused := 0
			w.limitPrefixes(limit)
			for step := range 600 {
				switch step % 100 {
				case 30:
					earlier = w.moment()
				case 60:
					w.rewind(Rewinding{To: earlier})
				case 90:
					w.check(w.store.Close(t.Context()))
					w.start()
				}
				prefix := []string{"12/", "120/"}[random.IntN(2)]
				err := w.drawnChange(random, fmt.Sprint(prefix, random.IntN(3)), uploads)
				if errors.Is(err, prefixquota.ErrExceeded) {
					refused++
				} else if !bucket.Missing(err) && !errors.Is(err, bucket.ErrPart) {
					w.check(err)
				}
				if got, want := w.store.PrefixUsed(prefixquota.PlaceOf(shop, prefix)), w.measured(prefix); got != want || want > limit {
					t.Fatalf("seed %d, step %d: %s holds %d bytes, and its count is %d", seed, step, prefix, want, got)
				}
			}
			if refused == 0 {
				t.Error("no change was refused")
			}
		})
	}
}

func TestALargePrefixIsCountedWhileWritesGoOn(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		items := make([]bucket.Item, 7000)
		for i := range items {
			items[i] = bucket.Item{Key: fmt.Sprintf("12/%04d", i), Content: []byte("x")}
		}
		w.check(bucket.PutMany(t.Context(), w.store, shop, items))
		w.limitPrefixes(6000)
		place := prefixquota.PlaceOf(shop, "12/")
		var others sync.WaitGroup
		for i := range 70 {
			others.Go(func() { w.remove(items[100*i].Key) })
		}
		err := bucket.PutMany(prefixquota.Within(t.Context(), place), w.store, shop, []bucket.Item{{Key: "12/new", Content: []byte("x")}})
		if others.Wait(); !errors.Is(err, prefixquota.ErrExceeded) || w.store.PrefixUsed(place) != 6930 {
			t.Errorf("the count is %d: %v", w.store.PrefixUsed(place), err)
		}
	})
}
