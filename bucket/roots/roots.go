package roots

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// Bucket is the reserved bucket. S3 clients cannot reach it.
const Bucket = "_ipfs"

// What the keys of the objects that keep a root begin with.
const (
	PinRows       = "pin/"       // then the request's ID
	PublishedRows = "published/" // then the root as a CID of version 1
)

// Root is a root whose blocks are all in the table, because it is pinned or published.
type Root struct {
	CID           cid.Cid
	Name          string // of its pin; foreign text, and perhaps empty
	Blocks, Bytes int64  // 0 if it has no pin
	Published     bool
}

// Listed is a root with the keys of the objects of its pins.
type Listed struct {
	Root
	Keys []string
}

// identity is the same for both versions of a CID.
type identity struct {
	cid  cid.Cid
	name string
}

func version1(c cid.Cid) cid.Cid { return cid.NewCidV1(c.Type(), c.Hash()) }

// List returns each pinned root once for each of its names, the newest first, and then the published roots that have
// no pin. Queued and failed pins keep nothing, and are left out. It reads only rows, so it needs no node.
func List(ctx context.Context, r table.Reader) (all []Root, err error) {
	listed, err := ListWithKeys(ctx, r)
	for _, l := range listed {
		all = append(all, l.Root)
	}
	return all, err
}

// ListWithKeys is List that also says where the pins are.
func ListWithKeys(ctx context.Context, r table.Reader) ([]Listed, error) {
	published, err := Published(ctx, r)
	if err != nil {
		return nil, err
	}
	hasPin := map[cid.Cid]bool{} // of the published roots
	for _, c := range published {
		hasPin[version1(c)] = false
	}
	var all []Listed
	index := map[identity]int{} // in all
	for root, err := range pinned(ctx, r) {
		if err != nil {
			return nil, err
		}
		id := identity{version1(root.CID), root.Name}
		if _, root.Published = hasPin[id.cid]; root.Published {
			hasPin[id.cid] = true
		}
		if i, seen := index[id]; seen {
			all[i].Keys = append(all[i].Keys, root.Keys...)
		} else {
			index[id] = len(all)
			all = append(all, root)
		}
	}
	for _, c := range published {
		if !hasPin[version1(c)] {
			all = append(all, Listed{Root: Root{CID: c, Published: true}})
		}
	}
	return all, nil
}

// Published returns the published roots.
func Published(ctx context.Context, r table.Reader) (all []cid.Cid, err error) {
	for o, err := range Objects(ctx, r, PublishedRows) {
		if err != nil {
			return nil, err
		}
		c, err := cid.Decode(Note(o))
		if err != nil {
			return nil, fmt.Errorf("read %q: %w", o.Key, err)
		}
		all = append(all, c)
	}
	return all, nil
}

func pinned(ctx context.Context, r table.Reader) iter.Seq2[Listed, error] {
	return func(yield func(Listed, error) bool) {
		for o, err := range Objects(ctx, r, PinRows) {
			if err != nil {
				yield(Listed{}, err)
				return
			}
			root, isPinned, err := OfPin(o)
			if err != nil {
				yield(Listed{}, err)
				return
			}
			if isPinned && !yield(root, nil) {
				return
			}
		}
	}
}

// OfPin returns the root of an object below PinRows, without Published. A queued or failed one is not pinned.
func OfPin(o *bucket.Object) (root Listed, isPinned bool, err error) {
	var p struct {
		Root          cid.Cid
		Name, Status  string
		Blocks, Bytes int64
	}
	if err := json.Unmarshal([]byte(Note(o)), &p); err != nil {
		return Listed{}, false, fmt.Errorf("read %q: %w", o.Key, err)
	}
	root.Root = Root{CID: p.Root, Name: p.Name, Blocks: p.Blocks, Bytes: p.Bytes}
	root.Keys = []string{o.Key}
	return root, p.Status == "pinned", nil
}

// Objects is bucket.Objects for the reserved bucket, which may not exist yet.
func Objects(ctx context.Context, r table.Reader, prefix string) iter.Seq2[*bucket.Object, error] {
	return func(yield func(*bucket.Object, error) bool) {
		for o, err := range bucket.Objects(ctx, r, Bucket, prefix) {
			if errors.Is(err, bucket.ErrNoBucket) || !yield(o, err) {
				return
			}
		}
	}
}

// Note returns the text that an object of the reserved bucket has in its row. Nil has none.
func Note(o *bucket.Object) string {
	if o == nil || len(o.Headers) == 0 {
		return ""
	}
	return o.Headers[0].Value
}
