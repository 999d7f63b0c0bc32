package catalog

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
)

// A stolen device can add more descriptions of snapshots than fit into memory. Once it is revoked, a list
// keeps only so many bytes of them. The oldest come first: they are from before the theft.

const (
	mostBulk   = 256 << 20
	itemBulk   = 64  // what a path or tag takes besides its bytes
	listedBulk = 256 // what an object takes on its way into the index
)

// ErrBulk says why a snapshot is left unopened in a list.
var ErrBulk = errors.New("its device is revoked and has too many large snapshots to open them all; name it by its ID")

// tooBulky reports whether no more is to be opened of a lane of which so many bytes are kept.
func (cat *Catalog) tooBulky(lane ident.PublicKey, kept int) bool {
	return kept > cat.mostBulk && cat.History.Revoked[lane]
}

// openAfter is Open for a list that keeps so many bytes of the lane already.
func (cat *Catalog) openAfter(ctx context.Context, l history.Link, kept int, before *opened) (Snapshot, error) {
	if lane := l.Entry.Lane; cat.tooBulky(lane, kept) {
		return Snapshot{Link: l, Device: cat.History.DeviceName(lane), Closed: ErrBulk}, nil
	}
	return cat.open(ctx, l, before)
}

// bulk returns about how many bytes of memory a description takes.
func (s Snapshot) bulk() int {
	i := s.Info
	n := len(i.Host) + len(i.User) + len(i.Program) + len(i.Manifest) + len(i.Settings) + len(i.Objects)*itemBulk + bulkOf(i.Paths) + bulkOf(i.Emptied) + bulkOf(i.Tags)
	for _, u := range i.Unread {
		n += len(u.Path) + len(u.Error) + itemBulk
	}
	for _, l := range i.Losses {
		n += len(l.Path) + listedBulk
	}
	for _, l := range i.Returned {
		n += len(l.Path) + listedBulk
	}
	for _, r := range i.Retag {
		n += len(r.Of) + len(r.Via) + listedBulk + bulkOf(r.Add) + bulkOf(r.Remove)
	}
	if c := i.Carried; c != nil {
		n += len(c.Why) + len(c.From) + len(c.First) + len(c.Via) + itemBulk
	}
	if o := i.Omitted; o != nil {
		n += bulkOf(o.Paths) + bulkOf(o.Keys) + bulkOf(o.Exclude) + bulkOf(o.IExclude) + bulkOf(o.Markers) + bulkOf(o.Mounts)
		n += len(o.IgnoreName) + bulkOf(o.IgnoredByType)
		for _, f := range o.IgnoreFiles {
			n += len(f.Folder) + len(f.Patterns) + listedBulk
		}
	}
	return n
}

func bulkOf[T string | []byte](items []T) (n int) {
	for _, item := range items {
		n += len(item) + itemBulk
	}
	return n
}

// brief keeps of a description only the root, the origin and whether it is private.
func (s Snapshot) brief() Snapshot {
	s.objects, s.unread = s.objectCount(), s.UnreadCount()
	s.Info = snapshot.Snapshot{Root: s.Info.Root, Carried: s.Info.Carried, Private: s.Info.Private}
	return s
}
