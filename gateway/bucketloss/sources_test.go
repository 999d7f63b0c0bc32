//go:build slow

package bucketloss

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/snapshot/loss"
)

// putInParts stores objects as uploads of one part, which has the object's key as its content.
func putInParts(ctx context.Context, s table.Store, keys ...string) error {
	content := s.NewUpload()
	defer content.Close()
	for _, key := range keys {
		if err := content.Add(ctx, []byte(key)); err != nil {
			return err
		}
	}
	return s.Update(ctx, func(tx table.Tx) error {
		e, err := bucket.Edit(tx, shop)
		chunks := tx.Chunks(content)
		for i := 0; i < len(keys) && err == nil; i++ {
			u := &bucket.Upload{Key: keys[i]}
			part := &bucket.Part{Number: 1, Digest: bucket.Digest{Size: int64(len(u.Key))}, Chunks: chunks[i : i+1]}
			if err = errors.Join(e.Begin(u), e.PutPart(u, part)); err == nil {
				_, err = e.Complete(u.Key, u.ID, []bucket.Choice{{Number: 1, ETag: part.ETag.String()}}, bucket.Condition{})
			}
		}
		return err
	})
}

func (p *platform) fillInParts(prefix string, n int) {
	var keys []string
	for i := range n {
		keys = append(keys, fmt.Sprintf("%s%06d", prefix, i))
	}
	p.check(putInParts(p.t.Context(), p.writer, keys...))
}

// forgeParts changes the rows of all parts, and no row of an object.
func (p *platform) forgeParts(change func(tx table.Tx, part, first table.Row)) {
	p.update(func(tx table.Tx) error {
		var parts []table.Row
		for row, err := range tx.Scan(bucket.Prefix(shop)) {
			if err != nil {
				return err
			} else if bucket.EffectOf(row.Key).Upload != "" {
				parts = append(parts, table.Row{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value), Chunks: slices.Clone(row.Chunks)})
			}
		}
		for _, part := range parts {
			change(tx, part, parts[0])
		}
		return nil
	})
}

// strictLooks replaces the platform's trustee by a function that looks as one does. A second look must not list the bucket.
func (p *platform) strictLooks(name string) (b *tracked, look func() (lost bool, err error)) {
	p.stop()
	k := &lookout{strict: true, buckets: map[string]*tracked{}}
	b = k.tracker(name)
	return b, func() (bool, error) {
		p.t.Helper()
		p.pass(time.Minute)
		listed := b.Tracker.Scanned
		found, err := k.judge(p.t.Context(), p.writer, time.Now(), loss.Book{})
		if listed != 0 && listed != b.Tracker.Scanned {
			p.t.Error("the look has listed the whole bucket")
		}
		return slices.ContainsFunc(found, func(f finding) bool { return f.Sudden != nil }), err
	}
}

func (p *platform) findsNothing(look func() (bool, error)) {
	p.t.Helper()
	if lost, err := look(); lost || err != nil {
		p.t.Fatalf("a loss: %t, error: %v", lost, err)
	}
}

func TestForgedPartsAreFoundWithoutAListing(t *testing.T) {
	for name, harm := range map[string]func(tx table.Tx, part, first table.Row){
		"deleted":   func(tx table.Tx, part, _ table.Row) { tx.Delete(part.Key) },
		"replaced":  func(tx table.Tx, part, first table.Row) { part.Chunks = first.Chunks; tx.Put(part) },
		"misplaced": func(tx table.Tx, part, _ table.Row) { part.Chunks[0].Offset++; tx.Put(part) },
	} {
		for _, listed := range []int{0, 3 * loss.SampleSize} { // objects in parts at the first look
			t.Run(fmt.Sprint(name, listed), func(t *testing.T) {
				onPlatform(t, func(p *platform) {
					b, look := p.strictLooks(shop)
					p.fillInParts("a/", listed)
					p.findsNothing(look)
					p.fillInParts("b/", 400)
					for range 4 { // until these are settled too
						p.findsNothing(look)
						p.fillInParts("c/", 1)
					}
					if n := len(b.sources.uploadOf); n > 2*loss.SampleSize {
						p.t.Errorf("%d uploads are remembered", n)
					}
					p.forgeParts(harm)
					if lost, err := look(); !lost && err == nil {
						p.t.Error("the look has found nothing")
					}
				})
			})
		}
	}
}

func TestATrusteeFindsOneMissingPartAmongMany(t *testing.T) {
	effort.Slow(t)
	onPlatform(t, func(p *platform) {
		p.fillInParts("a/", 8*loss.SampleSize)
		p.pass(3 * time.Second)
		p.forgeParts(func(tx table.Tx, _, first table.Row) { tx.Delete(first.Key) })
		if p.alarm(firstAudit + unreadAfter + time.Minute).IsZero() {
			p.t.Error("no alarm came")
		}
	})
}

// setPins writes a pin for each of the first n roots, under keys with a prefix. Without a status it deletes them.
func (p *platform) setPins(prefix string, n int, status string) {
	p.check(bucket.PutMany(p.t.Context(), p.writer, roots.Bucket, []bucket.Item{{Key: "block/" + prefix}}))
	p.update(func(tx table.Tx) error {
		e, err := bucket.Edit(tx, roots.Bucket)
		for i := 0; i < n && err == nil; i++ {
			o := &bucket.Object{Key: fmt.Sprint(roots.PinRows, prefix, i)}
			note := fmt.Sprintf(`{"Root":{"/":"%s"},"Status":%q}`, ident.SumDagCBOR(fmt.Append(nil, i)), status)
			o.Headers = []bucket.Pair{{Name: "note", Value: note}}
			if err = e.Put(o, bucket.Condition{}); status == "" {
				tx.Delete(append(bucket.Prefix(roots.Bucket), "\x03"+o.Key...))
			}
		}
		return err
	})
}

func TestManyPinsAreFollowedWithoutAListing(t *testing.T) {
	const all, some = 3 * loss.SampleSize, loss.SampleSize
	for _, lastStatus := range []string{"", "failed"} {
		onPlatform(t, func(p *platform) {
			_, look := p.strictLooks(roots.Bucket)
			p.setPins("a", all, "pinned")
			p.setPins("b", some, "pinned")
			p.findsNothing(look)
			p.setPins("a", some, "") // their roots have a second pin
			p.findsNothing(look)
			p.setPins("b", some, "")
			p.setPins("c", some, "pinned") // as when a pin is replaced
			p.findsNothing(look)
			p.setPins("c", some, lastStatus)
			if lost, err := look(); !lost || err != nil {
				p.t.Errorf("a third of the roots has gone; a loss: %t, error: %v", lost, err)
			}
		})
	}
}
