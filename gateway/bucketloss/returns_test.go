//go:build slow

package bucketloss

import (
	"testing"
	"time"

	"holdfast/snapshot/loss"
)

// lookTwice also sees the end of a loss. It makes no search.
func (p *platform) lookTwice(w *Watch) {
	p.t.Helper()
	for range 2 {
		p.pass(3 * time.Second)
		_, err := w.lookAndSave(p.t.Context())
		p.check(err)
	}
}

// watchLoss returns a Watch that has seen a harm, and then one new object.
func (p *platform) watchLoss(harm func()) (*Watch, loss.InBucket) {
	p.t.Helper()
	p.stop()
	w := New(p.writer, p)
	p.pass(time.Minute)
	p.lookTwice(w)
	harm()
	p.lookTwice(w)
	p.fill("new/", "work", 1)
	if p.lookTwice(w); len(w.book.Losses) != 1 {
		p.t.Fatalf("the losses are %+v", w.book.Losses)
	}
	return w, w.book.Losses[0]
}

func TestObjectsThatNoLookHasSeenEndNoLoss(t *testing.T) {
	onPlatform(t, func(p *platform) {
		w, _ := p.watchLoss(func() { p.remove("m/") })
		p.fill("m/", "good", objects)
		w.endReturned(p.t.Context())
		p.remove("m/")
		if p.lookTwice(w); len(w.book.Losses) != 1 {
			p.t.Fatalf("the objects are gone, and the book is %+v", w.book)
		}
		p.fill("m/", "good", objects)
		p.lookTwice(w)
		if w.endReturned(p.t.Context()); len(w.book.Losses) > 0 {
			p.t.Errorf("the objects are back, and the book is %+v", w.book)
		}
	})
}

func TestASecondEncryptionEndsNoLoss(t *testing.T) {
	onPlatform(t, func(p *platform) {
		w, _ := p.watchLoss(func() { p.remove("m/"); p.fill("m/", "junk", 2) })
		p.fill("m/", "good", objects)
		p.fill("m/", "other", 2)
		p.lookTwice(w)
		if w.endReturned(p.t.Context()); len(w.book.Returned) > 0 {
			p.t.Error("the loss has ended, though two of its objects are junk")
		}
	})
}

func TestOtherWritesCauseNoListing(t *testing.T) {
	onPlatform(t, func(p *platform) {
		w, l := p.watchLoss(func() { p.remove("m/") })
		w.endReturned(p.t.Context())
		c := w.returns.missing[stretchOf(l)]
		p.fill("new/", "more work", objects)
		if w.hasChanged(shop, c.Missing, c.lacking) {
			p.t.Error("new objects have the bucket listed")
		}
		if p.fill("m/", "good", 1); !w.hasChanged(shop, c.Missing, c.lacking) {
			p.t.Error("an object that is back does not have the bucket listed")
		}
	})
}
