//go:build slow

package bucketpast

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
)

func stolenKey() table.Author  { return table.Author{ID: "HFSTOLEN", Name: "export"} }
func renewedKey() table.Author { return table.Author{ID: "HFRENEWED", Name: "export"} }
func appKey() table.Author     { return table.Author{ID: "HF.APP", Name: "app"} }

func derivedFrom(parent table.Author) table.Author {
	return table.Author{ID: parent.ID + ".rlwd.1893456000.1901232000.c2hvcHMvMTIv"}
}

// deleteAs deletes as an S3 request does.
func (w *world) deleteAs(by table.Author, name string, d bucket.Deletion) {
	w.t.Helper()
	d.Noted = true
	w.check(bucket.Update(table.WithAuthor(w.t.Context(), by), w.store, name, func(e *bucket.Editor) error {
		_, err := e.Delete(d)
		return err
	}))
}

func (w *world) putAs(by table.Author, name, key string) {
	w.t.Helper()
	w.check(bucket.PutMany(table.WithAuthor(w.t.Context(), by), w.store, name, []bucket.Item{{Key: key, Content: []byte("new")}}))
}

func (w *world) create(name string) {
	w.t.Helper()
	w.check(w.store.Update(w.t.Context(), func(tx table.Tx) error { _, err := bucket.Create(tx, name, bucket.Settings{}); return err }))
}

func TestANameOfTwoKeysIsRefused(t *testing.T) {
	for _, elsewhere := range []string{shop, "other"} {
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			w.create("other")
			w.put("a", "old")
			r := w.during(func() {
				w.putAs(stolenKey(), elsewhere, "junk")
				w.deleteAs(renewedKey(), shop, bucket.Deletion{Key: "a"})
			})
			r.Undo.Keys = []string{"export"}
			_, err := w.Rewind(t.Context(), r)
			if !errors.Is(err, changes.ErrTwoKeys) || !strings.Contains(err.Error(), "HFSTOLEN made") || !strings.Contains(err.Error(), "HFRENEWED made") {
				t.Fatalf("with junk in %s: %v", elsewhere, err)
			}
			r.Undo.Keys = []string{stolenKey().ID}
			w.rewind(r)
			w.shows(w.store, "")
		})
	}
}

func TestANameIsRefusedAfterWorkOfKeysDerivedFromARemovedOne(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("a", "old")
		r := w.during(func() {
			w.deleteAs(derivedFrom(stolenKey()), shop, bucket.Deletion{Key: "a"})
			w.putAs(derivedFrom(appKey()), shop, "order")
			w.putAs(renewedKey(), shop, "report")
		})
		r.Undo.Keys, r.Undo.Present = []string{"export"}, []table.Author{appKey(), renewedKey()}
		_, err := w.Rewind(t.Context(), r)
		if !errors.Is(err, changes.ErrTwoKeys) || !strings.Contains(err.Error(), "HFSTOLEN.* made") || strings.Contains(err.Error(), appKey().ID) {
			t.Fatalf("the rewind ends with: %v", err)
		}
		r.Undo.Keys = []string{"HFSTOLEN.*"}
		w.rewind(r)
		w.shows(w.store, "a=old order=new report=new")
	})
}

func TestThePlanNamesWhatElseAKeysHolderCouldHaveDone(t *testing.T) {
	const rule = `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>old</Prefix></Filter>` +
		`<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.create("other")
		w.put("a", "old")
		w.put("old", "old")
		setRules := func(text []byte) {
			w.check(bucket.Update(table.WithAuthor(t.Context(), stolenKey()), w.store, shop, func(e *bucket.Editor) error {
				e.SetDocument(bucket.Lifecycle, text)
				return nil
			}))
		}
		r := w.during(func() {
			setRules([]byte(rule))
			_, err := bucket.Expire(t.Context(), w.store, w.Now().Add(3*day))
			w.check(err)
			setRules(nil) // he covers his tracks
			w.deleteAs(derivedFrom(stolenKey()), shop, bucket.Deletion{Key: "a"})
			w.putAs(derivedFrom(stolenKey()), "other", "junk")
			w.putAs(derivedFrom(appKey()), shop, "order")
		})
		r.Undo.Keys = []string{"export", "mistyped"}
		reach := w.rewind(r).Reach
		want := changes.Left{Derived: []changes.DerivedWork{{Parent: "HFSTOLEN", Changes: 1}}, Buckets: []string{"other"}}
		if left := reach.Left(*r.Undo, []table.Author{appKey()}); !reflect.DeepEqual(left, want) {
			t.Errorf("it leaves %+v, want %+v", left, want)
		}
		if reach.Expired != 1 || !reflect.DeepEqual(reach.Idle, []string{"mistyped"}) {
			t.Errorf("%+v", reach)
		}
		// A parent that has left the file, and has made no change, may have had any name.
		if left := reach.Left(*r.Undo, nil); len(left.Derived) != 2 || left.Derived[0] != (changes.DerivedWork{Parent: "HF.APP", Changes: 1, Unsure: true}) {
			t.Errorf("without the key file it leaves %+v", left)
		}
		r.Undo.Keys = []string{"export", "HFSTOLEN.*", table.ByLifecycle}
		reach = w.rewind(r).Reach
		if left := reach.Left(*r.Undo, []table.Author{appKey()}); len(left.Derived) > 0 || reach.Expired > 0 {
			t.Errorf("with all flags it leaves %+v of %+v", left, reach)
		}
		w.shows(w.store, "a=old old=old order=new")
	})
}

func TestWhatAnotherKeyHasDeletedTooStaysDeleted(t *testing.T) {
	for _, versioning := range []bucket.Versioning{bucket.Unversioned, bucket.Versioned} {
		inWorld(t, bucket.Settings{Versioning: versioning}, func(t *testing.T, w *world) {
			deletions := map[string]bucket.Deletion{}
			for _, key := range []string{"customer", "order"} {
				w.put(key, "old")
				d := bucket.Deletion{Key: key}
				if versioning == bucket.Versioned {
					w.edit(func(e *bucket.Editor) error {
						o, err := e.Object(key, "")
						if err == nil {
							d.Version = o.Version()
						}
						return err
					})
				}
				deletions[key] = d
			}
			r := w.during(func() {
				w.deleteAs(appKey(), shop, bucket.Deletion{Key: "never", Version: bucket.Null})
				w.deleteAs(stolenKey(), shop, deletions["customer"])
				w.deleteAs(stolenKey(), shop, deletions["order"])
				w.deleteAs(stolenKey(), shop, deletions["order"])
			})
			w.deleteAs(appKey(), shop, deletions["customer"])
			w.commit()
			var conflicts []Item
			r.Undo.Keys, r.Each = []string{"export"}, func(item Item) error {
				if item.Conflict != "" {
					conflicts = append(conflicts, item)
				}
				return nil
			}
			if w.rewind(r); len(conflicts) != 1 || conflicts[0].Key != "customer" || conflicts[0].Author != appKey() {
				t.Errorf("the conflicts are %+v", conflicts)
			}
			w.shows(w.store, "order=old")
			if all := w.history(changes.Choice{Since: r.Undo.Since, Until: r.Undo.Until}); len(all) != 2 {
				t.Errorf("the history has %+v", all)
			}
		})
	}
}
