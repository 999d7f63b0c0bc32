package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
)

// AllHosts is a restore of the newest snapshot of every host and source, each host into its own folder.
type AllHosts struct {
	Closed     []Snapshot // the last snapshots of sources, which this machine cannot open or does not trust
	Wider      []Snapshot // of other jobs on the same sources, with fewer exclusions; they are not restored
	Unfinished []Snapshot // partial snapshots of sources that have no complete one

	newest  []Snapshot  // oldest first
	folders []string    // of newest
	named   []ident.CID // those of newest that the user has chosen; see Using

	targets map[string]*hostTarget // by folder; nil unless there were early passes
}

// AllHosts selects the snapshots. A host has the same folder whatever the filter leaves out.
func (cat *Catalog) AllHosts(ctx context.Context, f Filter) (h AllHosts, err error) {
	matching, err := cat.Snapshots(ctx, f)
	if err != nil {
		return h, err
	}
	matching, foreign := cat.splitForeign(matching)
	h.newest, h.Closed, h.Wider = newestInOrder(matching), closedLast(matching), wider(matching)
	if f.looksInside() {
		if h.Closed, err = cat.closedOf(ctx, slices.Concat(h.newest, h.Closed), f); err != nil {
			return h, err
		}
	}
	for _, s := range foreign {
		h.Closed = append(h.Closed, Snapshot{Link: s.Link, Device: s.Device, Closed: ErrForeign})
	}
	if h.Unfinished, err = cat.OnlyPartial(ctx, f); err != nil {
		return h, err
	}
	if doubt := cat.doubtAmong(h.Closed); len(h.newest)+len(foreign) == 0 && (!f.At.IsZero() || doubt != nil) {
		return h, poll.Absent("a snapshot that matches", f.explainTime(fmt.Errorf("%w: %w", ErrNoSnapshot, errNothingMatches)), doubt)
	}
	all := h.newest
	if len(f.Devices)+len(f.Hosts)+len(f.Paths)+len(f.Tags) > 0 || !f.At.IsZero() {
		if all, _, err = cat.Newest(ctx, Filter{}); err != nil {
			return h, err
		}
	}
	h.folders = HostFolders(h.newest, all)
	return h, nil
}

// closedOf returns the last snapshots of the chosen sources, where they are closed. No filter for hosts,
// paths or tags matches a closed snapshot, but its entry names its source. If only hosts are named, any
// source of their devices may be meant. So may any of this device's, if none of its snapshots was chosen:
// another device may have claimed its host and paths.
func (cat *Catalog) closedOf(ctx context.Context, chosen []Snapshot, f Filter) ([]Snapshot, error) {
	sources, lanes := map[[16]byte]bool{}, map[ident.PublicKey]bool{cat.Device(): true}
	for _, snap := range chosen {
		sources[snap.Link.Entry.Source] = true
		lanes[snap.Link.Entry.Lane] = len(f.Paths)+len(f.Tags) == 0
	}
	_, closed, err := cat.Newest(ctx, Filter{Devices: f.Devices, At: f.At})
	return slices.DeleteFunc(closed, func(snap Snapshot) bool {
		return !sources[snap.Link.Entry.Source] && !lanes[snap.Link.Entry.Lane]
	}), err
}

// HostsOf is AllHosts for snapshots that were found without a ledger. They come oldest first.
func HostsOf(all []Snapshot) AllHosts {
	h := AllHosts{Closed: closedLast(all), Wider: wider(all), Unfinished: onlyPartial(all)}
	h.newest = newestInOrder(slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return s.Info.Object.Defined() }))
	h.folders = HostFolders(h.newest, h.newest)
	return h
}

// MayMatch reports whether patterns could select something in a snapshot's source.
func (s Snapshot) MayMatch(m *snapshot.Matcher) bool {
	return !s.Open || slices.ContainsFunc(s.sources(), func(p string) bool { return m.Match(p) || m.Below(p) })
}

// Snapshots returns what is restored, oldest first.
func (h AllHosts) Snapshots() []Snapshot { return h.newest }

// Folders returns the name of the folder of each of Snapshots.
func (h AllHosts) Folders() []string { return h.folders }

// Using returns h with a snapshot that the user has named, in the place of those that it replaces. It goes into
// their folder. Found is false if there are none.
func (h AllHosts) Using(named Snapshot, replaces func(Snapshot) bool) (_ AllHosts, found bool) {
	all, folders := h.newest, h.folders
	h.newest, h.folders = nil, nil
	var folder string
	for i, snap := range all {
		if replaces(snap) {
			folder, found = folders[i], true
		} else {
			h.newest, h.folders = append(h.newest, snap), append(h.folders, folders[i])
		}
	}
	if !found {
		return h, false
	}
	at := len(h.newest)
	for at > 0 && h.newest[at-1].When().After(named.When()) {
		at--
	}
	h.newest, h.folders = slices.Insert(h.newest, at, named), slices.Insert(h.folders, at, folder)
	h.named = append(slices.Clone(h.named), named.Link.CID)
	return h, true
}

// Replacing is Using for a snapshot that a rule has chosen, and not the user.
func (h AllHosts) Replacing(snap Snapshot, replaces func(Snapshot) bool) AllHosts {
	next, _ := h.Using(snap, replaces)
	next.named = h.named
	return next
}

// Without returns h without some of its snapshots. The others keep their folders.
func (h AllHosts) Without(isLeftOut func(Snapshot) bool) AllHosts {
	all, folders := h.newest, h.folders
	h.newest, h.folders = nil, nil
	for i, snap := range all {
		if !isLeftOut(snap) {
			h.newest, h.folders = append(h.newest, snap), append(h.folders, folders[i])
		}
	}
	return h
}

// IsNamed reports whether one of Snapshots was chosen by its ID, and not for being the newest.
func (h AllHosts) IsNamed(snap Snapshot) bool { return slices.Contains(h.named, snap.Link.CID) }

// WithEarlyPasses returns h for several calls of Restore: early passes, and then the full one.
func (h AllHosts) WithEarlyPasses() AllHosts {
	h.targets = map[string]*hostTarget{}
	for _, folder := range h.folders {
		h.targets[folder] = &hostTarget{shared: restorer.NewShared(), early: restorer.NewEarly()}
	}
	return h
}

// Restore calls one for each snapshot, with the options for its host's folder in o.Target. One must pass
// the restore's events to the options' Progress.
//
// Where two sources of a host hold the same file, the newer one ends up on the disk: the oldest is
// restored first, or the newest if nothing may be replaced. A source that fails is reported to warn, and
// its error is returned after the others are restored. If nothing may be replaced, an older version would
// keep its place for good: so a failed file, or all paths of a failed source, are left out of the host's older sources.
func (h AllHosts) Restore(ctx context.Context, o restorer.Options, warn func(string, ...any), one func(Snapshot, restorer.Options) error) error {
	if len(h.newest) == 0 {
		return fmt.Errorf("%w: there is none to restore", ErrNoSnapshot)
	}
	order, never := slices.All(h.newest), o.Overwrite == restorer.Never
	if never {
		order = slices.Backward(h.newest)
	}
	hosts := map[string]*hostTarget{}
	var first error
	for i, snap := range order {
		folder := h.folders[i]
		if hosts[folder] == nil {
			hosts[folder] = h.target(o.Target, folder)
		}
		if o.Turn++; hosts[folder].allFailed {
			warn("not restored in %s: snapshot %.8s, whose files would take the place of newer ones that failed", folder, snap.ID())
			continue
		}
		err := one(snap, hosts[folder].options(o, h.beside(i)))
		if err == nil {
			continue
		}
		if ctx.Err() != nil || errors.Is(err, snapshot.ErrFull) {
			return err
		}
		if never && !errors.Is(err, snapshot.ErrTargetLink) {
			hosts[folder].leave(snap.sources())
		}
		warn("not restored in %s: %v; continuing with the others", folder, err)
		first = cmp.Or(first, err)
	}
	return first
}

// target begins one pass over a folder.
func (h AllHosts) target(top, folder string) *hostTarget {
	t := *cmp.Or(h.targets[folder], &hostTarget{shared: restorer.NewShared()})
	t.path, t.failed = filepath.Join(top, folder), map[string]bool{}
	return &t
}

// beside returns the scopes of the other snapshots in the folder of snapshot i.
func (h AllHosts) beside(i int) (scopes []snapshot.Scope) {
	for k, snap := range h.newest {
		if k != i && h.folders[k] == h.folders[i] {
			scopes = append(scopes, snap.Info.Scope())
		}
	}
	return scopes
}

// hostTarget is what the restores into one folder share.
type hostTarget struct {
	path   string
	shared *restorer.Shared
	early  *restorer.Early
	failed map[string]bool // paths that older sources must not fill

	allFailed bool // older sources must fill nothing
}

// leave keeps older sources away from the paths of one that failed.
func (f *hostTarget) leave(paths []string) {
	f.allFailed = len(paths) == 0 || slices.Contains(paths, "/")
	for _, p := range paths {
		f.failed[p] = true
	}
}

func (f *hostTarget) options(o restorer.Options, beside []snapshot.Scope) restorer.Options {
	o.Target, o.Shared, o.Beside, o.Leave = f.path, f.shared, beside, maps.Clone(f.failed)
	o.Early, o.NoLink = f.early, true
	progress, never := o.Progress, o.Overwrite == restorer.Never
	o.Progress = func(e snapshot.Event) {
		if never && e.Action == snapshot.Failed {
			f.failed[e.Path] = true
		}
		if progress != nil {
			progress(e)
		}
	}
	return o
}
