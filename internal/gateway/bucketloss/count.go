package bucketloss

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/table"
	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/gateway/ipfs/roots"
	"holdfast/internal/vault/loss"
)

const pageObjects = 1000

func itemOf(o *bucket.Object) loss.Item {
	return loss.Item{Name: o.Key, Content: [8]byte(o.ETag.MD5[:]), Size: o.Size, Written: o.Modified}
}

// names lists the buckets of a table.
func names(ctx context.Context, r table.Reader) (all []string, err error) {
	for b, err := range bucket.All(tablestore.Paged(ctx, r), "") {
		if err != nil {
			return nil, err
		}
		all = append(all, b.Name)
	}
	return all, nil
}

// count adds the current objects of a bucket, or the pins, to a census. The sum is equal for equal states.
func count(ctx context.Context, r table.Reader, name string, c *loss.Counter) (sum uint64, err error) {
	add := func(it loss.Item) {
		c.Add(it)
		sum += (binary.BigEndian.Uint64(it.Content[:]) + uint64(it.Written.UnixMilli())) * uint64(crc32.ChecksumIEEE([]byte(it.Name))|1)
	}
	if name == roots.Bucket {
		err = countRoots(ctx, r, add)
		return sum, err
	}
	for p := (bucket.Page[*bucket.Object]{Truncated: true, Next: bucket.Query{Max: pageObjects}}); p.Truncated; {
		err := bucket.View(ctx, r, name, func(b *bucket.Bucket) (err error) {
			p, err = b.List(p.Next)
			return err
		})
		if errors.Is(err, bucket.ErrNoBucket) {
			break
		} else if err := errors.Join(err, ctx.Err()); err != nil {
			return 0, err
		}
		for _, o := range p.Items {
			add(itemOf(o))
		}
	}
	return sum, nil
}

// countRoots leaves out the blocks, which the daily collection removes on purpose.
func countRoots(ctx context.Context, r table.Reader, add func(loss.Item)) error {
	all, err := roots.List(ctx, r)
	for _, root := range all {
		hash := sha256.Sum256(root.CID.Hash())
		add(loss.Item{Content: [8]byte(hash[:]), Size: max(root.Bytes, 1)})
	}
	return err
}
