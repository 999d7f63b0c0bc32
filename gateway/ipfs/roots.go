package ipfs

import (
	"context"
	"errors"
	"fmt"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// ErrNotKept says that a root is neither pinned nor published.
var ErrNotKept = errors.New("the root is neither pinned nor published")

// IsPublished reports whether a root is published.
func IsPublished(ctx context.Context, r table.Reader, root cid.Cid) (is bool, err error) {
	err = view(ctx, r, func(b *bucket.Bucket) error {
		o, err := find(b, publishedRows+rootText(root))
		is = o != nil
		return err
	})
	return is, err
}

func checkKept(ctx context.Context, r table.Reader, root cid.Cid) error {
	if is, err := IsPublished(ctx, r, root); is || err != nil {
		return err
	}
	for p, err := range Pins(ctx, r) {
		if err != nil || p.Status == Pinned && SameRoot(p.Root, root) {
			return err
		}
	}
	return fmt.Errorf("%s: %w", root, ErrNotKept)
}

// Across calls commit while a root is kept and complete, and returns its size. Without an error, all its
// blocks were in the table for the whole call: it was kept before and after, and Collect spares it for MinKeep.
func Across(ctx context.Context, r table.Reader, root cid.Cid, commit func() error) (Size, error) {
	if err := checkKept(ctx, r, root); err != nil {
		return Size{}, err
	}
	size, err := Measure(ctx, Blocks(r), root, dag.Limits{}, nil)
	if err == nil {
		err = commit()
	}
	if err != nil {
		return Size{}, err
	}
	return size, checkKept(ctx, r, root)
}

// Named returns the pin with an ID, or all pins of a root. It returns at least one, or ErrNoPin.
func Named(ctx context.Context, r table.Reader, idOrRoot string) (found []Pin, err error) {
	root, notRoot := dag.Parse(idOrRoot)
	for p, err := range Pins(ctx, r) {
		if err != nil {
			return nil, err
		}
		if p.ID == idOrRoot || notRoot == nil && SameRoot(p.Root, root) {
			found = append(found, p)
		}
	}
	if found == nil {
		return nil, fmt.Errorf("%.128q: %w", idOrRoot, ErrNoPin)
	}
	return found, nil
}
