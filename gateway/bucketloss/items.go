package bucketloss

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"strconv"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/snapshot/loss"
)

// items reads a bucket's current objects, or the pins.
type items struct {
	table    table.Reader
	bucket   string
	strict   bool
	schedule bucket.Schedule
	see      func(item)
}

// item is an object or a pin, and where the table has it.
type item struct {
	loss.Item
	chunks  []table.Chunk
	upload  bucket.UploadID // whose parts have those chunks, if any
	pinKeys []string
}

func fingerprint(text []byte) uint64 {
	sum := sha256.Sum256(text)
	return binary.BigEndian.Uint64(sum[:])
}

// object believes no digest if it is strict.
func (r items) object(o *bucket.Object) {
	it := loss.Item{Name: o.Key, Content: binary.BigEndian.Uint64(o.ETag.MD5[:]), Size: min(max(o.Size, 0), 1<<43), Modified: o.Modified}
	if len(r.schedule) > 0 {
		it.Due = func() (time.Time, bool) { return r.schedule.Due(o) }
	}
	if r.strict {
		text := strconv.AppendInt(make([]byte, 0, 256), o.Size, 10)
		text = strconv.AppendInt(append(text, ' '), int64(len(o.Key)), 10)
		text = append(append(text, ' '), o.Key...)
		for _, chunk := range o.Chunks {
			text = append(text, chunk.ID[:]...)
		}
		it.Content = fingerprint(text)
	}
	r.see(item{Item: it, chunks: o.Chunks, upload: o.Upload()})
}

func (r items) all(ctx context.Context) error {
	if r.bucket == roots.Bucket {
		return r.pins(ctx)
	}
	for o, err := range bucket.Objects(ctx, r.table, r.bucket, "") {
		switch {
		case errors.Is(err, bucket.ErrNoBucket):
			return nil
		case err != nil:
			return err
		case o.Key == "": // a page that ends with it would begin the listing anew
			return errors.New("an object has no key")
		}
		r.object(o)
	}
	return nil
}

// some reads only the objects of some keys.
func (r items) some(ctx context.Context, keys map[string]bool, look *loss.Look) error {
	for key := range keys {
		switch o, err := bucket.Get(ctx, r.table, r.bucket, key); {
		case err == nil && o.Current():
			r.object(o)
		case err == nil, errors.Is(err, bucket.ErrNoKey), errors.Is(err, bucket.ErrNoBucket):
			look.Miss(key)
		default:
			return err
		}
	}
	return look.CheckFolders(func(prefix string) (empty bool, err error) {
		err = bucket.View(ctx, r.table, r.bucket, func(b *bucket.Bucket) error {
			page, err := b.List(bucket.Query{Prefix: prefix, Max: 1})
			empty = len(page.Items) == 0
			return err
		})
		return empty, err
	})
}
