//go:build slow

package bucketpast

import (
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/tablestore"
	"holdfast/health/lossalarm"
	"holdfast/snapshot/loss"
)

// losePhotos empties the bucket of three equal objects. It returns a time at which it had only the first two, and one with all.
func (w *world) losePhotos(photo string) (early, whole time.Time) {
	w.t.Helper()
	w.put("a", photo)
	w.put("b", photo)
	early = w.moment()
	w.put("new/c", photo)
	whole = w.moment()
	w.days(1)
	w.look()
	w.remove("a", "b", "new/c")
	if w.look(); len(w.look().Losses) != 1 {
		w.t.Fatal("the loss was not found")
	}
	return early, whole
}

func TestALossEndsWhenItsObjectsAreBack(t *testing.T) {
	photo := noise(5000)
	ways := map[string]func(w *world, whole time.Time){
		"a rewind to another time": func(w *world, whole time.Time) { w.rewind(Rewinding{To: whole}) },
		"a rewind of a prefix":     func(w *world, whole time.Time) { w.rewind(Rewinding{To: whole, Prefix: "new/"}) },
		"only the missing":         func(w *world, whole time.Time) { w.rewind(Rewinding{To: whole, Missing: true}) },
		"an upload":                func(w *world, _ time.Time) { w.put("new/c", photo) },
	}
	for name, bringBack := range ways {
		t.Run(name, func(t *testing.T) {
			inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
				early, whole := w.losePhotos(photo)
				if w.rewind(Rewinding{To: early}); len(w.look().Losses) != 1 {
					t.Fatal("the alarm has ended while an object is gone")
				}
				w.skip(time.Minute)
				bringBack(w, whole)
				book := w.look()
				if len(book.Losses) > 0 || len(book.Returned) != 1 {
					t.Fatalf("all is back, and the book is %+v", book)
				}
				isKept := func() bool {
					needed, err := tablestore.Needed(t.Context(), w, time.UnixMilli(book.Returned[0].Since))
					w.check(err)
					return len(needed) > 0
				}
				if w.days(6); !isKept() {
					t.Error("the state from before has expired")
				}
				w.skip(loss.KeptAfterReturn)
				if w.days(2); isKept() {
					t.Error("the state from before stays for good")
				}
			})
		})
	}
}

func TestObjectsThatAreBackAreGuardedAtOnce(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		photo := noise(5000)
		w.put("old", "stays")
		w.put("a", photo)
		w.days(1)
		w.look()
		w.remove("a")
		w.look()
		w.skip(2 * loss.Old) // the sample forgets the object
		w.look()
		w.put("a", photo)
		if book := w.look(); len(book.Returned) != 1 {
			t.Fatalf("the object is back, and the book is %+v", book)
		}
		if w.remove("a"); len(w.look().Losses) != 1 {
			t.Error("its second loss raises no alarm")
		}
	})
}

func TestTheAdvisedRewindOfPinsSaysWhatItRemoves(t *testing.T) {
	if next := lossalarm.InBucket(loss.InBucket{Bucket: roots.Bucket}).Next; !strings.Contains(next, "also removes what was pinned") {
		t.Errorf("the advice is %q", next)
	}
}

func TestTheAdvisedRewindSparesNewerObjects(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.losePhotos(noise(5000))
		advisesMissing := func() bool { return strings.Contains(lossalarm.InBucket(w.look().Losses[0]).Next, " --missing;") }
		if advisesMissing() {
			t.Error("nothing is newer, so the whole rewind is right")
		}
		w.skip(time.Minute)
		if w.put("new", "work"); !advisesMissing() {
			t.Error("the advised rewind removes a newer object")
		}
	})
}
