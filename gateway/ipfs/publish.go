package ipfs

import (
	"context"
	"strings"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// Publish makes the blocks of a complete DAG public, all at once, and keeps them as a pin does.
func Publish(ctx context.Context, s table.Store, root cid.Cid) (size Size, err error) {
	var keys []string
	name := rootText(root)
	flush := func() error {
		batch := keys
		keys = nil
		return update(ctx, s, func(e editor) error {
			for _, key := range batch {
				if err := e.set(key, ""); err != nil {
					return err
				}
			}
			return nil
		})
	}
	err = keep(ctx, s, func() error {
		size, err = Measure(ctx, Blocks(s), root, dag.Limits{}, func(b dag.Block) error {
			if !dag.Inline(b.CID) {
				keys = append(keys, publicRows+hashText(b.CID)+"/"+name)
			}
			if len(keys) < batchRows {
				return nil
			}
			return flush()
		})
		if err != nil {
			return err
		}
		return flush()
	}, func(e editor) error { return e.set(publishedRows+name, root.String()) })
	return size, err
}

// Unpublish withdraws a root at once, or returns ErrNotPublished. Blocks that another published root has stay public.
func Unpublish(ctx context.Context, s table.Store, root cid.Cid) error {
	return update(table.MakingRoom(ctx), s, func(e editor) error {
		name := rootText(root)
		if o, err := find(e.Bucket, publishedRows+name); err != nil {
			return err
		} else if o == nil {
			return ErrNotPublished
		}
		if err := e.set(releasedRows+name, ""); err != nil {
			return err
		}
		return e.remove(publishedRows + name)
	})
}

// Public returns the blocks of published roots. All others are absent: their rows are not even looked up.
func Public(r table.Reader) dag.Source { return StillPublic(r, nil) }

// StillPublic is Public for an earlier table. The present one, unless it is nil, must have the root published too.
//
// SPEC: A view of the past serves no IPFS root that is unpublished now.
func StillPublic(past, present table.Reader) dag.Source {
	return source{past, func(ctx context.Context, b *bucket.Bucket, c cid.Cid) (*bucket.Object, error) {
		return findPublic(b, c, func(mark string) (bool, error) { return hasMarks(ctx, b, present, mark) })
	}}
}

func hasMarks(ctx context.Context, b *bucket.Bucket, present table.Reader, key string) (bool, error) {
	mark, err := find(b, key)
	if mark == nil || present == nil {
		return mark != nil, err
	}
	mark = nil
	err = view(ctx, present, func(now *bucket.Bucket) (err error) {
		mark, err = find(now, key)
		return err
	})
	return mark != nil, err
}

func findPublic(b *bucket.Bucket, c cid.Cid, isPublished func(mark string) (bool, error)) (*bucket.Object, error) {
	for q := (bucket.Query{Prefix: publicRows + hashText(c) + "/", Max: 4}); ; {
		page, err := b.List(q)
		if err != nil {
			return nil, err
		}
		for _, o := range page.Items {
			published, err := isPublished(publishedKey(o.Key))
			if err != nil {
				return nil, err
			}
			if published {
				return findBlock(b, c)
			}
		}
		if !page.Truncated {
			return nil, nil
		}
		q = page.Next
	}
}

// publishedKey returns the key of the mark without which one of the publicRows has no effect.
func publishedKey(public string) string {
	return publishedRows + public[strings.LastIndexByte(public, '/')+1:]
}
