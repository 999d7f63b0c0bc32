package bucketloss

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/snapshot/loss"
)

// onPins narrows the effect of a row of the reserved bucket, which has so many roots.
// A published root counts only while it has no pin, and only a listing finds that out. So few roots are always listed.
func onPins(e bucket.Effect, count int64) bucket.Effect {
	switch {
	case strings.HasPrefix(e.Key, roots.PublishedRows):
		e.Any = true
	case strings.HasPrefix(e.Key, roots.PinRows):
		e.Any = e.Any || count <= loss.SampleSize
	default: // such as the blocks, which the daily collection removes on purpose
		e.Key = ""
	}
	return e
}

func (r items) pin(root roots.Listed) {
	name := fmt.Sprintf("%s %x", root.CID, root.Name)
	it := loss.Item{Name: name, Content: fingerprint(root.CID.Hash()), Size: min(max(root.Bytes, 1), 1<<43), Pin: true}
	r.see(item{Item: it, pinKeys: root.Keys})
}

func (r items) pins(ctx context.Context) error {
	all, err := roots.ListWithKeys(ctx, r.table)
	for _, root := range all {
		r.pin(root)
	}
	return err
}

// somePins reads only the pins of some keys. Seeing a followed one must enter it in pinAt.
// A name has gone when no key has it any more.
func (r items) somePins(ctx context.Context, keys map[string]bool, pinAt map[string]string, look *loss.Look) error {
	gone := map[string]bool{}
	for key := range keys {
		if name, isFollowed := pinAt[key]; isFollowed {
			gone[name] = true
			delete(pinAt, key)
		}
		if err := r.onePin(ctx, key); err != nil {
			return err
		}
	}
	for _, name := range pinAt {
		delete(gone, name)
	}
	for name := range gone {
		look.Miss(name)
	}
	return nil
}

func (r items) onePin(ctx context.Context, key string) error {
	o, err := bucket.Get(ctx, r.table, r.bucket, key)
	switch {
	case errors.Is(err, bucket.ErrNoKey), err == nil && !o.Current():
		return nil
	case err != nil:
		return err
	}
	root, isPinned, err := roots.OfPin(o)
	if isPinned {
		r.pin(root)
	}
	return err
}
