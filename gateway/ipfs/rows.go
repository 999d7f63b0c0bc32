package ipfs

import (
	"context"
	"encoding/base32"
	"errors"
	"strconv"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
)

// Bucket is the reserved bucket. S3 clients cannot reach it.
const Bucket = roots.Bucket

// The keys of its objects, or what they begin with.
const (
	pinRows       = roots.PinRows
	publishedRows = roots.PublishedRows
	blockRows     = "block/"    // then the multihash
	publicRows    = "public/"   // then the multihash, a slash, and a root that has the block
	releasedRows  = "released/" // then a root that was pinned or published until the row's time
	changedRow    = "pins"      // the last changes of pins; it sorts after them, so a rewind restores it last
	rootedRow     = "rooted"    // the last transaction that pinned or published a root
	sweptRow      = "swept"     // the last transaction in which Collect removed rows
)

// batchRows is how many rows one transaction changes at most.
const batchRows = 4096

func hashText(c cid.Cid) string {
	return base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(c.Hash())
}

func blockKey(c cid.Cid) string { return blockRows + hashText(c) }

// rootText is the same for both versions of a CID.
func rootText(c cid.Cid) string { return cid.NewCidV1(c.Type(), c.Hash()).String() }

// view does not call read if the bucket does not exist yet.
func view(ctx context.Context, r table.Reader, read func(*bucket.Bucket) error) error {
	if err := bucket.View(ctx, r, Bucket, read); !errors.Is(err, bucket.ErrNoBucket) {
		return err
	}
	return nil
}

// editor is the bucket in a transaction.
type editor struct {
	*bucket.Editor
	tx table.Tx
}

func update(ctx context.Context, s table.Store, change func(editor) error) error {
	return s.Update(ctx, func(tx table.Tx) error {
		e, err := bucket.Edit(tx, Bucket)
		if errors.Is(err, bucket.ErrNoBucket) {
			e, err = bucket.Create(tx, Bucket, bucket.Settings{})
		}
		if err != nil {
			return err
		}
		return change(editor{e, tx})
	})
}

// find returns nil if there is no such object.
func find(b *bucket.Bucket, key string) (*bucket.Object, error) {
	o, err := b.Object(key, "")
	if bucket.Missing(err) {
		return nil, nil
	}
	return o, err
}

// noted returns an object with a note. A note is in the row itself, so reading it needs no node.
func noted(key, text string) *bucket.Object {
	o := &bucket.Object{Key: key}
	if text != "" {
		o.Headers = []bucket.Pair{{Name: "ipfs", Value: text}}
	}
	return o
}

func (e editor) set(key, note string) error { return e.Put(noted(key, note), bucket.Condition{}) }

func (e editor) remove(key string) error {
	_, err := e.Delete(bucket.Deletion{Key: key})
	return err
}

// errRaced says that a transaction's premise no longer holds.
var errRaced = errors.New("the blocks or the roots have changed")

// counter returns the note of changedRow, rootedRow or sweptRow.
func counter(ctx context.Context, r table.Reader, key string) (note string, err error) {
	err = view(ctx, r, func(b *bucket.Bucket) error {
		o, err := find(b, key)
		note = roots.Note(o)
		return err
	})
	return note, err
}

// exclude keeps pinning and collecting apart. Each reads the other's counter before it looks at the
// blocks or roots, and acts only if that is unchanged. It then advances its own.
func (e editor) exclude(other, was, own string) error {
	o, err := find(e.Bucket, other)
	if err != nil {
		return err
	}
	if roots.Note(o) != was {
		return errRaced
	}
	return e.set(own, strconv.FormatUint(e.tx.Number(), 10))
}
