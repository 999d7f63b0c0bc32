//go:build slow

package web

import (
	"context"
	"html"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/vault/view/tree"
	"holdfast/vault/view/treetest"
	"holdfast/web/overview"
)

// harmedBucket has some overwrites all the time, and many deletions from a day ago on.
func harmedBucket(span time.Duration) overview.Changes {
	c := overview.Changes{Coverage: changes.Coverage{Complete: true}, Since: noon.Add(-span), Until: noon, AllAuthors: 2}
	for i := range c.Periods {
		c.Periods[i] = changes.Sum{Replaced: int64(i * i % 7 * 40), FirstLoss: c.Since.Add(time.Duration(i) * time.Hour)}
	}
	c.Periods[24].Deleted = 3100
	for _, a := range []table.Author{{ID: "HFEXPORT", Name: "<export>"}, {ID: "HFEXAMPLEEXAMPLE2345.rlwd.1893456000.1901232000.c2hvcHMvMTIv"}} {
		c.Authors = append(c.Authors, &changes.Sum{Group: changes.Group{Author: a}, Deleted: 1550, First: c.Since, Last: noon})
	}
	return c
}

func TestABarChoosesTheSecondBeforeItsFirstLoss(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).withStored().serve()
	page := html.UnescapeString(m.until("vault/shop/changes?bucket=photos", "&lt;export&gt;"))
	for _, want := range []string{"rewind?bucket=photos&to=" + url.QueryEscape(fieldTime(noon.Add(-24*time.Hour-time.Second))), "key=HFEXPORT", "can lie"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestABucketThatIsBrowsedShowsTheStateAfterAnAction(t *testing.T) {
	f, objects := healthy(), &treetest.Vault{}
	before, after := objects.Bucket("photos", objects.File("junk.jpg", "")), objects.Bucket("photos", objects.File("cat.jpg", ""))
	var rewound atomic.Bool
	f.buckets = func(context.Context) (tree.Buckets, error) {
		if rewound.Load() {
			return after, nil
		}
		return before, nil
	}
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/files?snapshot=bucket:photos", "junk.jpg")
	rewound.Store(true)
	m.vault("shop").changed()
	if page := m.until("vault/shop/files?snapshot=bucket:photos", ".jpg"); !strings.Contains(page, "cat.jpg") {
		t.Error("the page shows the state before the action")
	}
}
