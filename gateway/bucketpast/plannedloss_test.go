//go:build slow

package bucketpast

import (
	"testing"

	"holdfast/bucket"
)

// A key that may only write can tag an object, or copy it onto itself with a tag. Neither makes its expiry a planned one.
func TestOnlyTheTagOfAnUploadPlansAnExpiry(t *testing.T) {
	temp := []bucket.Pair{{Name: "temp", Value: "yes"}}
	tag := func(e *bucket.Editor, o *bucket.Object) error {
		return e.Amend(o, bucket.Attributes{Tags: temp}, false)
	}
	copyOntoItself := func(e *bucket.Editor, o *bucket.Object) error {
		o.Tags = temp
		return e.Put(o, bucket.Condition{})
	}
	for _, c := range []struct {
		name          string
		change        func(*bucket.Editor, *bucket.Object) error
		atOnce, looks bool
	}{
		{"tagged at once", tag, true, true}, {"tagged later", tag, false, true},
		{"tagged just before the rules run", tag, false, false}, {"copied", copyOntoItself, false, true},
	} {
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			w.edit(func(e *bucket.Editor) error {
				e.SetDocument(bucket.Lifecycle, []byte(`<LifecycleConfiguration><Rule><Status>Enabled</Status>`+
					`<Filter><Tag><Key>temp</Key><Value>yes</Value></Tag></Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`))
				return nil
			})
			w.look()
			if w.put("a", noise(5000)); !c.atOnce {
				w.look()
				w.skip(10 * day)
				w.look()
			}
			w.edit(func(e *bucket.Editor) error {
				o, err := e.Object("a", "")
				if err != nil {
					return err
				}
				return c.change(e, o)
			})
			if c.looks {
				w.look()
				w.stop()
				w.skip(3 * day)
				w.start()
			}
			removed, err := w.losses.Expire(t.Context(), w.Now())
			if book := w.look(); err != nil || removed != 1 || (len(book.Losses) == 0) != c.atOnce {
				t.Errorf("%s: %d were removed, which gave %+v: %v", c.name, removed, book, err)
			}
		})
	}
}
