package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/vault/content"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
)

// ErrIntegrity says that bytes were rejected.
var ErrIntegrity = errkind.New(errkind.Integrity, "bytes do not verify")

// pathOf returns where a snapshot has an object; false if it has none of that name.
func pathOf(info snapshot.Snapshot, object ident.CID) (path string, ok bool) {
	i := slices.Index(info.Objects, object)
	if i < 0 && info.Object == object {
		i = 0
	}
	if i < 0 || i >= len(info.Paths) {
		return "", false
	}
	return string(info.Paths[i]), true
}

// FindObject returns the snapshot that holds an object that `put` has stored. Any device can
// say that it has stored it: where several do, or a revoked one, the bytes are read and compared
// here. If none are right, the most credible claim is returned, and reading it says why.
//
// The index keeps which snapshots hold which objects. All are opened only if it names no good one.
func (cat *Catalog) FindObject(ctx context.Context, object ident.CID) (Snapshot, error) {
	if err := cat.CheckRead(); err != nil {
		return Snapshot{}, err
	}
	var claims, closed []Snapshot
	failed := map[ident.CID]bool{}
	for _, may := range []candidates{cat.listedWith, anyEntry} {
		var err error
		if claims, closed, err = cat.newestWith(ctx, object, may); err != nil {
			return Snapshot{}, err
		}
		if len(claims) == 1 && !cat.isRevoked(claims[0]) {
			return cat.described(ctx, claims[0])
		}
		for _, claim := range claims {
			if failed[claim.Link.CID] {
				continue
			}
			if snap, err := cat.Open(ctx, claim.Link); err != nil || cat.holds(ctx, snap, object) || ctx.Err() != nil {
				return snap, cmp.Or(err, ctx.Err())
			}
			failed[claim.Link.CID] = true
		}
	}
	if len(claims) == 0 {
		return Snapshot{}, cat.noObject(object, closed)
	}
	return cat.Open(ctx, claims[0].Link)
}

// noObject is the error for an object that no open snapshot has.
func (cat *Catalog) noObject(object ident.CID, closed []Snapshot) error {
	err := fmt.Errorf("%w: no object %s", ErrNoSnapshot, object)
	if len(closed) > 0 {
		one := closed[0]
		err = fmt.Errorf("%w, except perhaps in snapshots that this machine cannot open, such as %.8s (%v)", err, one.ID(), one.Closed)
	}
	return poll.Absent("object "+object.String(), err, cat.doubtAmong(closed))
}

// ReadObject opens the snapshot that FindObject finds. Count is as for Read.
func (cat *Catalog) ReadObject(ctx context.Context, id ident.CID, count *object.Counters) (*View, error) {
	snap, err := cat.FindObject(ctx, id)
	if err != nil {
		return nil, err
	}
	return cat.Read(ctx, snap, count)
}

// candidates tells which entries of a lane may hold an object.
type candidates func(ctx context.Context, lane ident.PublicKey, object ident.CID) func(*history.Link) bool

func anyEntry(context.Context, ident.PublicKey, ident.CID) func(*history.Link) bool {
	return func(*history.Link) bool { return true }
}

func (cat *Catalog) isRevoked(s Snapshot) bool { return cat.History.Revoked[s.Link.Entry.Lane] }

// mayHideAnother reports whether a claim may be a thief's, in a lane that also has honest ones.
func (cat *Catalog) mayHideAnother(s Snapshot) bool {
	return cat.isRevoked(s) || s.ForAnother() || !s.FromMaker()
}

// described returns a claim of newestWith with its whole description.
func (cat *Catalog) described(ctx context.Context, claim Snapshot) (Snapshot, error) {
	if cat.mayHideAnother(claim) {
		return cat.Open(ctx, claim.Link)
	}
	return claim, ctx.Err()
}

// byCredibility puts devices in use before revoked ones, and then older claims first. A thief's
// file can repeat one chunk so often that reading it never ends.
func (cat *Catalog) byCredibility(a, b Snapshot) int {
	switch {
	case cat.isRevoked(a) == cat.isRevoked(b):
		return a.Link.Time.Compare(b.Link.Time)
	case cat.isRevoked(a):
		return 1
	}
	return -1
}

// newestWith returns the newest snapshot of each lane that has an object, the most credible first. Of a
// revoked device, and of what was carried for others, it returns all, without their descriptions.
// Only those are opened that may tells of. Closed are those of them that did not open.
func (cat *Catalog) newestWith(ctx context.Context, object ident.CID, may candidates) (out, closed []Snapshot, err error) {
	for _, lane := range cat.DeviceLanes() {
		mayHave := may(ctx, lane, object)
		links := cat.History.Lanes[lane]
		for i := len(links) - 1; i >= 0; i-- {
			if l := &links[i]; !mayHave(l) || !l.IsSnapshot() || cat.Releases.IsForgotten(l.CID) {
				continue
			}
			snap, err := cat.Open(ctx, links[i])
			if err == nil {
				err = cat.ProveTime(ctx, &snap.Link)
			}
			if err != nil && endsList(ctx, err) {
				return nil, nil, err
			}
			if !snap.Open {
				closed = append(closed, snap)
			}
			if _, ok := pathOf(snap.Info, object); ok && snap.Open {
				if !cat.mayHideAnother(snap) {
					out = append(out, snap)
					break
				}
				out = append(out, snap.brief())
			}
		}
	}
	slices.SortStableFunc(out, cat.byCredibility)
	return out, closed, nil
}

// listedWith tells of the entries that hold an object by the index, which it brings up to date, and of
// those that were deleted at their turn: they may have come back. If that fails, any entry may.
func (cat *Catalog) listedWith(ctx context.Context, lane ident.PublicKey, object ident.CID) func(*history.Link) bool {
	passed, err := cat.listObjects(ctx, lane)
	entries, failed := cat.Index.Objects(object)
	if err = errors.Join(err, failed); err != nil {
		cat.Options.Log.Debug("cannot look up which snapshots hold which objects", "error", err)
	}
	return func(l *history.Link) bool {
		return err != nil || passed.Contains(l.Entry.Height) || slices.Contains(entries, l.CID)
	}
}

// listObjects opens the snapshots of a lane that were added since the last time, and notes
// which objects they hold. A machine that has got another key looks at all of them again.
// One that may open later is looked at again. It returns the heights of those passed over as deleted.
func (cat *Catalog) listObjects(ctx context.Context, lane ident.PublicKey) (ledger.Spans, error) {
	links := cat.History.Lanes[lane]
	at, passed, err := cat.Index.ListedBut(lane)
	if err != nil {
		return nil, err
	}
	if at.Keys != len(cat.Profile.Identities) || at.Height > int64(len(links)) || at.Height > 0 && links[at.Height-1].CID != at.Entry {
		at, passed = index.Listed{}, nil
	}
	if at.Height == int64(len(links)) {
		return passed, nil
	}
	var added []history.Link
	var deleted []int64
	for _, l := range links[at.Height:] {
		if cat.Releases.IsForgotten(l.CID) {
			deleted = append(deleted, l.Entry.Height)
		} else if l.Entry.Kind == ledger.KindSnapshot && !l.IsBucketCommit() {
			added = append(added, l)
		}
	}
	passed = passed.Union(ledger.NewSpans(deleted...))
	cat.FetchBodies(ctx, added)
	held, kept := map[ident.CID][]ident.CID{}, 0
	last := links[len(links)-1]
	done := index.Listed{Height: last.Entry.Height, Entry: last.CID, Keys: len(cat.Profile.Identities)}
	for _, l := range added {
		snap, err := cat.Open(ctx, l)
		if err != nil {
			return nil, err
		}
		if errors.Is(snap.Closed, poll.ErrNetwork) || errors.Is(snap.Closed, ErrNotEnrolled) {
			done = at
		}
		objects := snap.Info.Objects
		if len(objects) == 0 && snap.Info.Object.Defined() {
			objects = []ident.CID{snap.Info.Object}
		}
		if kept += len(objects) * listedBulk; cat.tooBulky(lane, kept) {
			return nil, ErrBulk
		}
		for _, o := range objects {
			held[o] = append(held[o], l.CID)
		}
	}
	return passed, cat.Index.AddObjects(lane, done, passed, held)
}

// holds reports whether all of an object comes back from a snapshot, and is the object.
func (cat *Catalog) holds(ctx context.Context, snap Snapshot, object ident.CID) bool {
	v, err := cat.Read(ctx, snap, nil)
	if err != nil {
		return false
	}
	defer v.Close()
	return v.WriteObject(ctx, object, io.Discard) == nil
}

// WriteObject writes an object's bytes and compares them with its CID.
func (v *View) WriteObject(ctx context.Context, object ident.CID, w io.Writer) error {
	path, ok := pathOf(v.Snapshot.Info, object)
	if !ok {
		return fmt.Errorf("object %s: %w: its snapshot names no file", object, ErrIntegrity)
	}
	sum := content.NewPlainSum(true)
	if err := snapshot.Dump(ctx, v, v.Snapshot.Info.Root, path, content.Summed{W: w, Sum: sum}); err != nil {
		return err
	}
	if sum.CID() != object {
		return fmt.Errorf("object %s: %w", object, ErrIntegrity)
	}
	return nil
}

// ObjectSize returns how long an object is.
func (v *View) ObjectSize(ctx context.Context, object ident.CID) (int64, error) {
	path, ok := pathOf(v.Snapshot.Info, object)
	if !ok {
		return 0, fmt.Errorf("object %s: %w: its snapshot names no file", object, ErrIntegrity)
	}
	n, err := snapshot.Find(ctx, v, v.Snapshot.Info.Root, path)
	if err != nil {
		return 0, err
	}
	return n.Size, nil
}
