package restore

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// ErrOutdated is the failure of an item that an earlier run has restored from an older source.
var ErrOutdated = errors.New("it is in the target, but was deleted before a newer snapshot; move it away before you use that folder")

// BesideNewer returns the options for a snapshot of all hosts, without what newer sources supply or show as
// deleted. It takes those that AllHosts.Restore gives.
func (r *Run) BesideNewer(ctx context.Context, hosts catalog.AllHosts, snap catalog.Snapshot, o restorer.Options) restorer.Options {
	read := func(s catalog.Snapshot) (catalog.Data, error) { return r.src.Read(ctx, s, &object.Counters{}) }
	r.leaveOutdated(ctx, hosts, snap, o, read)
	left := len(o.Leave)
	conflicts, err := hosts.Superseded(ctx, snap, o, read)
	for _, path := range slices.Sorted(maps.Keys(conflicts)) {
		r.tell(Conflict{snap, path, conflicts[path]})
		r.first.Lacking = r.first.Lacking || o.First.Match(path) || o.First.Below(path)
	}
	if len(o.Leave) > left && o.First == nil {
		r.superseded = append(r.superseded, snap)
	}
	if err != nil && ctx.Err() == nil && o.Overwrite != restorer.Never {
		if o.Overwrite != restorer.IfOutdated { // which replaces even less
			o.Overwrite = restorer.IfNewer
		}
		r.consents[snap.Link.CID] = unasked(o)
		r.tell(Uncompared{Snapshot: snap, Why: err, Spares: true})
		r.out.Failed++
	}
	return o
}

// leaveOutdated adds to o.Leave what newer sources of the host show as deleted. Only the full pass lists
// it. An early pass names leftovers too: a database that starts after it would consume an old journal.
func (r *Run) leaveOutdated(ctx context.Context, hosts catalog.AllHosts, snap catalog.Snapshot, o restorer.Options, read func(catalog.Snapshot) (catalog.Data, error)) {
	gone, err := hosts.Outdated(ctx, snap, read)
	for path := range gone {
		o.Leave[path] = true
	}
	if ctx.Err() != nil {
		return
	}
	leftovers := hosts.Leftovers(ctx, snap, gone, o.Target, read) // an earlier run may have lacked the newer snapshot
	doubts := int64(len(leftovers))
	if err != nil {
		r.tell(Uncompared{Snapshot: snap, Why: err})
		doubts++
	}
	for _, path := range leftovers {
		r.tell(Leftover{filepath.Join(o.Target, path)})
	}
	if o.First != nil {
		r.first.Outdated += doubts
		return
	}
	r.out.Failed += doubts
	var items []snapshot.Event
	for _, path := range slices.Sorted(maps.Keys(gone)) {
		e := snapshot.Event{Path: path, Type: gone[path].Type}
		if _, there := slices.BinarySearch(leftovers, path); there {
			e.Action, e.Err = snapshot.Failed, ErrOutdated
		}
		items = append(items, e)
	}
	if len(items) > 0 {
		r.tell(LeftOut{snap, o.Target, items})
	}
}
