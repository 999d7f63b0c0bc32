package catalog

import (
	"context"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/snapshot"
)

// OnlyPartial returns the newest partial snapshot of each source whose backup has never been
// finished: no complete snapshot of the same device and host was given all that it names, and no later one
// was to hold it. Newest has none of them.
func (cat *Catalog) OnlyPartial(ctx context.Context, f Filter) ([]Snapshot, error) {
	all, _, err := cat.list(ctx, Filter{Devices: f.Devices, Objects: true, At: f.At})
	return slices.DeleteFunc(onlyPartial(all), func(snap Snapshot) bool { return !f.matches(snap) }), err
}

// withoutPuts leaves out each finished put and its checkpoints, which name no object but have its start.
func withoutPuts(all []Snapshot) []Snapshot {
	type run struct {
		lane  ident.PublicKey
		start snapshot.Time
	}
	puts := map[run]bool{}
	for _, snap := range all {
		if snap.Info.Object.Defined() {
			puts[run{snap.Link.Entry.Lane, snap.Info.Time}] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(snap Snapshot) bool { return puts[run{snap.Link.Entry.Lane, snap.Info.Time}] })
}

func onlyPartial(all []Snapshot) []Snapshot {
	all = withoutPuts(all)
	type source struct {
		hostOf
		paths string
	}
	of := func(snap Snapshot) source { return source{ownerOf(snap), strings.Join(snap.sources(), "\x00")} }
	last, whole := map[source]Snapshot{}, finishedIn(all)
	for _, snap := range InOrder(all) {
		if snap.Open && snap.Info.Partial {
			last[of(snap)] = snap
		}
	}
	var out []Snapshot
	for _, snap := range all {
		if snap.Open && snap.Info.Partial && last[of(snap)].Link.Entry.Height == snap.Link.Entry.Height && last[of(snap)].Link.CID == snap.Link.CID && !whole[ownerOf(snap)].holdAll(snap) {
			out = append(out, snap)
		}
	}
	return out
}

// hostOf is a machine, as its device and host name say.
type hostOf struct {
	author author
	host   string
}

func ownerOf(snap Snapshot) hostOf { return hostOf{snap.author(), snap.Info.Host} }

// finished is what complete snapshots of one machine were given.
type finished struct {
	given  map[string]bool // true for a path with all that is in it, false for a folder of which a list named some files
	whole  []string        // the former: sorted, ending in a slash, none in another
	newest *covering       // what lies in one of these may have been excluded
}

func asFolder(p string) string { return strings.TrimSuffix(p, "/") + "/" }

func finishedIn(all []Snapshot) map[hostOf]finished {
	out := map[hostOf]finished{}
	for _, snap := range all {
		if !snap.Open || snap.Info.Partial {
			continue
		}
		f := out[ownerOf(snap)]
		if f.given == nil {
			f.given = map[string]bool{}
		}
		for _, p := range snap.sources() {
			if !f.given[p] && !snap.Info.Within {
				f.whole = append(f.whole, asFolder(p))
			}
			f.given[p] = f.given[p] || !snap.Info.Within
		}
		out[ownerOf(snap)] = f
	}
	for of, f := range out {
		slices.Sort(f.whole)
		var top []string
		for _, p := range f.whole {
			if len(top) == 0 || !strings.HasPrefix(p, top[len(top)-1]) {
				top = append(top, p)
			}
		}
		out[of] = finished{f.given, top, &covering{}}
	}
	for _, snap := range newestOfEach(all) {
		if !snap.Info.Within {
			out[ownerOf(snap)].newest.add(snap)
		}
	}
	return out
}

// holdAll reports whether they were to hold all that a partial snapshot names. It does not go through
// the folders above a path: a stolen device can name one with millions of them.
func (f finished) holdAll(partial Snapshot) bool {
	return !slices.ContainsFunc(partial.sources(), func(p string) bool {
		if whole, listed := f.given[p]; whole || listed && partial.Info.Within {
			return false
		}
		i, found := slices.BinarySearch(f.whole, asFolder(p))
		return !found && (i == 0 || !strings.HasPrefix(p, f.whole[i-1]) || f.newest.omits(p, partial))
	})
}
