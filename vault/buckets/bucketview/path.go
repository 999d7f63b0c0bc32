package bucketview

import (
	"context"
	"strings"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// Selector is an Opener for some rows.
type Selector func(ctx context.Context, l tablestore.Ledger, dir string, only table.Selection) (*tablestore.Snapshot, error)

// Path is a file or folder in the Tree of a bucket. An empty Name is the root.
type Path struct{ Bucket, Name string }

// OpenPath is OpenWith for a reader of one Path. The Table may lack all else. Where the path or the bucket is not
// found it has more, so that an error can say what exists.
func OpenPath(ctx context.Context, rep *replica.Replica, st poll.Standing, p Path, open Selector) (*Table, error) {
	var below string
	t, err := OpenWith(ctx, rep, st, func(ctx context.Context, l tablestore.Ledger, dir string) (*tablestore.Snapshot, error) {
		for _, below = range p.prefixes() {
			s, err := open(ctx, l, dir, p.selection(below))
			if err != nil || p.isIn(tablestore.Paged(ctx, s), below) {
				return s, err
			}
			_ = s.Close() // workFolder removes what stays
		}
		return open(ctx, l, dir, table.Selection{})
	})
	if err == nil {
		t.below = below
	}
	return t, err
}

// prefixes returns those of the folder, of the file and of the whole bucket.
func (p Path) prefixes() []string {
	key, ok := p.key()
	if !ok {
		return []string{""}
	}
	return []string{key + "/", key, ""}
}

// key returns the key that the path stands for. An escaped name may not give its key back.
func (p Path) key() (key string, ok bool) {
	key = strings.Trim(p.Name, "/")
	return key, bucket.ValidKey(key) && !strings.Contains(key, "%")
}

func (p Path) selection(prefix string) table.Selection {
	if prefix == "" {
		return bucket.Select(p.Bucket)
	}
	return bucket.Select(p.Bucket, prefix)
}

// isIn reports whether a view has the bucket, folder or file that one of prefixes stands for.
func (p Path) isIn(v table.View, prefix string) bool {
	b, err := bucket.Open(v, p.Bucket)
	if err != nil || prefix == "" {
		return err == nil
	}
	page, err := b.List(bucket.Query{Prefix: prefix, Max: 1})
	if err != nil || len(page.Items) == 0 {
		return false
	}
	return strings.HasSuffix(prefix, "/") || page.Items[0].Key == prefix
}
