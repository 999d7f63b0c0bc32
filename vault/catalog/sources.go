package catalog

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/snapshot"
)

// names reports whether a path, as it is typed, stands for one that was backed up. A relative
// one begins at the current folder or, as the name of a stream does, at the root; with . or .. in it,
// only at the current folder.
func names(typed, source string) bool {
	typed, source = snapshot.FoldPath(typed), path.Clean(snapshot.FoldPath(source)) // a stream's name is recorded as it was typed
	dotted := slices.ContainsFunc(strings.Split(typed, "/"), func(name string) bool { return name == "." || name == ".." })
	if path.Clean(typed) == source || !dotted && path.Clean("/"+typed) == source {
		return true
	}
	abs, err := snapshot.AbsolutePaths([]string{typed})
	return err == nil && snapshot.FoldPath(abs[0]) == source
}

// ErrManyPaths says that a relative path of a filter stands for two that were backed up.
var ErrManyPaths = errkind.New(errkind.Invalid, "the path is ambiguous")

// checkPaths returns ErrManyPaths if the snapshots that match do so by different readings of a path.
func (f Filter) checkPaths(matching []Snapshot) error {
	for _, typed := range slices.DeleteFunc(slices.Clone(f.Paths), path.IsAbs) {
		meant := ""
		for _, snap := range matching {
			for _, source := range snap.Names() {
				if source = path.Clean(snapshot.FoldPath(source)); source == meant || !names(typed, source) {
					continue
				}
				if meant != "" {
					return fmt.Errorf("%w: %q could mean %q or %q", ErrManyPaths, typed, meant, source)
				}
				meant = source
			}
		}
	}
	return nil
}

// holding leaves out the snapshots whose sources cannot hold a path; all of them stay if none
// can. Those of a part of the path go too, if their device backs up the whole of it as well: an
// hourly backup of one folder does not stand for the nightly one of all. Those that left the path
// out stay only if no other has it.
func holding(all []Snapshot, wanted string) []Snapshot {
	wanted = path.Clean("/" + wanted)
	if wanted == "/" {
		return all
	}
	whole := map[author]time.Time{} // the newest of each device
	for _, snap := range all {
		if snap.Open && !snap.Info.Partial && snap.Holds(wanted) {
			whole[snap.author()] = snap.When()
		}
	}
	var out, omitting []Snapshot
	for _, snap := range all {
		last, known := whole[snap.author()]
		part := known && snap.When().Sub(last) < endedLeast
		switch {
		case !snap.Open || snap.Holds(wanted):
			out = append(out, snap)
		case !snap.meets(wanted):
		case snap.Omits(wanted):
			omitting = append(omitting, snap)
		case !part:
			out = append(out, snap)
		}
	}
	switch {
	case slices.ContainsFunc(out, func(s Snapshot) bool { return s.Open }):
		return out
	case len(omitting) > 0:
		return append(out, omitting...)
	}
	return all
}

// withoutLinks leaves out the sources whose newest snapshot has only a link at or above a path, if
// another source was given that link, or a path through it, and so holds the data.
func (cat *Catalog) withoutLinks(ctx context.Context, all []Snapshot, wanted string) []Snapshot {
	wanted = path.Clean("/" + wanted)
	if wanted == "/" {
		return all
	}
	newest := newestOfEach(all)
	maps.DeleteFunc(newest, func(_ sourceKey, snap Snapshot) bool { return !snap.meets(wanted) })
	if cat.ownHolds(all, wanted) { // it comes first anyway, and a thief's trees can take hours to read
		maps.DeleteFunc(newest, func(key sourceKey, _ Snapshot) bool { return key.lane != cat.Device() })
	}
	if len(newest) < 2 {
		return all
	}
	links := map[sourceKey]string{}
	for key, snap := range newest {
		if v, err := cat.Read(ctx, snap, nil); err == nil { // otherwise reading the chosen one says why
			links[key], _ = snapshot.LinkOn(ctx, v, snap.Info.Root, wanted)
			v.Close()
		}
	}
	linked := map[sourceKey]bool{}
	for key, link := range links {
		for other, snap := range newest {
			linked[key] = linked[key] || link != "" && links[other] == "" && snap.author() == newest[key].author() && snap.Info.Scope().Names(link)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(snap Snapshot) bool { return linked[snap.sourceKey()] })
}

// ownHolds reports whether this device has a complete snapshot of all that is at a path.
func (cat *Catalog) ownHolds(all []Snapshot, at string) bool {
	own := cat.Device()
	return slices.ContainsFunc(all, func(s Snapshot) bool { return s.Maker() == own && !s.Info.Partial && s.Holds(at) })
}

// meets reports whether a source lies at, above or below a path.
func (s Snapshot) meets(at string) bool {
	return slices.ContainsFunc(s.sources(), func(p string) bool { return meet(p, at) })
}

// Omits reports whether the backup deliberately left out all that is at a path in its sources.
func (s Snapshot) Omits(at string) bool {
	return s.Info.Omitted != nil && !s.Info.Within && s.Info.Scope().Omits(at)
}

// sources are the paths that were backed up, as paths in the snapshot.
func (s Snapshot) sources() []string {
	out := make([]string, len(s.Info.Paths))
	for i, p := range s.Info.Paths {
		out[i] = snapshot.PathIn(string(p))
	}
	return out
}

// Names are the paths that were backed up, as people know them and as a Filter takes them. Of a
// list that is too long to be named they are the folders of its files, and say so: it does not
// stand for these.
func (s Snapshot) Names() []string {
	names := Texts(s.Info.Paths)
	for i := range names {
		if s.Info.Within {
			names[i] += " (a list)"
		}
	}
	return names
}

// ListID tells apart the sources of one Maker, host and paths: lists of files in the same folders, and
// what was carried from different devices. It is empty for most snapshots.
func (s Snapshot) ListID() (id string) {
	if s.Info.Within {
		id = string(s.Link.Entry.Source[:])
	}
	return id + s.OriginID()
}

// OriginID tells apart what one Maker has carried from different devices. It is empty for most snapshots.
func (s Snapshot) OriginID() string {
	return s.author().behind()
}

// Holds reports whether all of what is at a path was to be backed up, and not only a part of it.
func (s Snapshot) Holds(at string) bool {
	at = path.Clean("/" + at)
	given := !s.Info.Within && slices.ContainsFunc(s.sources(), func(p string) bool { return within(at, p) })
	return given && (s.Info.Omitted == nil || s.Info.Scope().Covers(at))
}

// MayHold reports whether a path lies in one of the snapshot's sources, or on the way to one. An import may
// hold any path.
func (s Snapshot) MayHold(at string) bool {
	at = path.Clean("/" + at)
	return at == "/" || s.meets(at) || s.Info.MayBeRelative()
}

// within reports whether a is b or lies in it.
func within(a, b string) bool { return a == b || b == "/" || strings.HasPrefix(a, b+"/") }

// meet reports whether one path lies in the other.
func meet(a, b string) bool { return within(a, b) || within(b, a) }

// Newest returns the newest complete snapshot of each source: of one device, one host and the
// same paths. Of a device's it is the last Preferred one by InOrder. They come oldest first. Closed are
// the last ones of sources, unless f looks inside, that this machine cannot open: what is newest
// of such a source is older than it should be, or missing.
func (cat *Catalog) Newest(ctx context.Context, f Filter) (open, closed []Snapshot, err error) {
	all, err := cat.Snapshots(ctx, f)
	if err != nil {
		return nil, nil, err
	}
	return newestInOrder(all), closedLast(all), nil
}

func newestInOrder(all []Snapshot) []Snapshot {
	return InOrder(slices.Collect(maps.Values(newestOfEach(all))))
}

// sourceKey is what the snapshots of one source have in common.
type sourceKey struct {
	lane              ident.PublicKey
	host, paths, list string
}

func (s Snapshot) sourceKey() sourceKey {
	paths := snapshot.FoldPaths(Texts(s.Info.Paths))
	return sourceKey{s.Maker(), s.Info.Host, strings.Join(paths, "\x00"), s.ListID()}
}

func newestOfEach(all []Snapshot) map[sourceKey]Snapshot {
	newest := map[sourceKey]Snapshot{}
	for _, snap := range InOrder(Preferred(all)) {
		if snap.Open && !snap.Info.Partial {
			newest[snap.sourceKey()] = snap
		}
	}
	return newest
}

// closedLast returns the highest complete snapshot of each source, where that is closed. Its entry
// names the source. Its replacements do not hide it.
func closedLast(all []Snapshot) []Snapshot {
	type source struct {
		lane ident.PublicKey
		id   [16]byte
	}
	of := func(snap Snapshot) source { return source{snap.Maker(), snap.Link.Entry.Source} }
	last, originalOf := map[source]Snapshot{}, closedOriginals(all)
	for _, snap := range InOrder(all) {
		if _, replaces := originalOf(snap); !snap.Info.Partial && !replaces {
			last[of(snap)] = snap
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(snap Snapshot) bool {
		return snap.Open || last[of(snap)].Link.CID != snap.Link.CID
	})
}

// Unmatched returns those values of a filter that no snapshot has, as flags.
func (cat *Catalog) Unmatched(ctx context.Context, f Filter) []string {
	var out []string
	try := func(flag, value string, one Filter) {
		one.Devices = f.Devices
		if all, _, err := cat.list(ctx, one); err == nil && len(all) == 0 {
			out = append(out, fmt.Sprintf("--%s %q", flag, value))
		}
	}
	for _, host := range f.Hosts {
		try("host", host, Filter{Hosts: []string{host}})
	}
	for _, p := range f.Paths {
		try("path", p, Filter{Paths: []string{p}})
	}
	for _, tag := range f.Tags {
		try("tag", tag, Filter{Tags: []string{tag}})
	}
	return out
}

// Unchosen returns those of several devices, hosts or tags, as flags, that no snapshot has together with
// the rest of the filter.
func (cat *Catalog) Unchosen(ctx context.Context, f Filter) (flags []string, err error) {
	f.Brief = true
	for _, choice := range []struct {
		flag   string
		values *[]string
	}{{"device", &f.Devices}, {"host", &f.Hosts}, {"tag", &f.Tags}} {
		values := *choice.values
		if len(values) < 2 {
			continue
		}
		for _, value := range values {
			*choice.values = []string{value}
			all, _, err := cat.list(ctx, f)
			if err != nil {
				return nil, err
			}
			if len(all) == 0 {
				flags = append(flags, fmt.Sprintf("--%s %q", choice.flag, value))
			}
		}
		*choice.values = values
	}
	return flags, nil
}

// Texts returns a snapshot's paths as strings.
func Texts(paths [][]byte) []string {
	var out []string
	for _, p := range paths {
		out = append(out, string(p))
	}
	return out
}
