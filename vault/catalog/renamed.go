package catalog

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"holdfast/vault/replica/history"
)

// This file decides whether backups under different host names come from one machine, and so form one series.
// For example, a laptop backs up /home as "anna" until March, and as "anna-2" from then on. That is one series, and
// "anna" must not be reported as overdue. The same happens in a container that gets a new name at each start.
//
// Two cases look similar, but are separate series. One device may back up several machines with --host. And several
// containers may share one device's profile, each under its own name. In both, the names are in use at the same time.

// renamed reports whether a device has used several host names, and never two of them in the same period.
// Snapshots that this machine cannot decrypt have no known host name, and are ignored.
func renamed(all []Source) bool {
	type span struct{ from, to time.Time }
	names := map[string]span{}
	for _, src := range all {
		if src.Host == "" || src.carried {
			continue
		}
		old, known := names[src.Host]
		if !known || src.first.Before(old.from) {
			old.from = src.first
		}
		if src.Last.After(old.to) {
			old.to = src.Last
		}
		names[src.Host] = old
	}
	var spans []span
	for _, of := range names {
		spans = append(spans, of)
	}
	slices.SortFunc(spans, func(a, b span) int { return a.from.Compare(b.from) })
	for i := 1; i < len(spans); i++ {
		if !spans[i].from.After(spans[i-1].to) {
			return false
		}
	}
	return len(spans) > 1
}

// joinNames merges the backups of the same paths under different host names into one series, oldest first.
// Names that the machine took from its system are merged, unless machines that share the profile use them side by
// side. Names from --host are merged only if renamed is true. Backups of a list of files are never merged, because
// different lists may lie in the same folders.
func joinNames(all []Source, links [][]history.Link, renamed bool) (joined [][]history.Link) {
	at, shared := map[string]int{}, sharedPaths(all, links)
	for i, src := range all {
		if src.carried {
			joined = append(joined, links[i])
			continue
		}
		set := strings.Join(src.folded(), "\x00")
		if !renamed && (!src.ownName || shared[set]) {
			set = src.Host + "\x00" + set
		}
		n, known := at[set]
		if !known || src.list || src.Host == "" {
			n = len(joined)
			at[set], joined = n, append(joined, nil)
		}
		joined[n] = append(joined[n], links[i]...)
	}
	for _, some := range joined {
		slices.SortFunc(some, func(a, b history.Link) int { return cmp.Compare(a.Entry.Height, b.Entry.Height) })
	}
	return joined
}

// sharedPaths returns the sets of paths that several machines back up in the same period, each under its own host name.
func sharedPaths(all []Source, links [][]history.Link) map[string]bool {
	shared, times := map[string]bool{}, map[string]map[string][]time.Time{} // by paths and host
	for i, src := range all {
		if !src.ownName || len(links[i]) <= rhythmLeast {
			continue
		}
		mine, set := make([]time.Time, len(links[i])), strings.Join(src.folded(), "\x00")
		for j, l := range links[i] {
			mine[j] = about(l)
		}
		for host, others := range times[set] {
			shared[set] = shared[set] || host != src.Host && sideBySide(mine, others)
		}
		if times[set] == nil {
			times[set] = map[string][]time.Time{}
		}
		times[set][src.Host] = mine
	}
	return shared
}

// sideBySide reports whether two series of backup times come from two machines. That is so if at least half of the
// last backups in one series lie close to a backup in the other: within a quarter of the pause between backups.
//
// For example, nightly backups at 03:30 and at 03:35 come from two machines. A single machine whose name keeps
// changing still backs up once a night, so its backups under the two names are a whole day apart.
// The series that ends first is the one examined, so the answer does not change as the other goes on.
func sideBySide(a, b []time.Time) bool {
	if a[len(a)-1].After(b[len(b)-1]) {
		a, b = b, a
	}
	a = a[max(0, len(a)-rhythmMany-1):]
	near := 0
	for i := 1; i < len(a); i++ {
		next, _ := slices.BinarySearchFunc(b, a[i], time.Time.Compare)
		if next == 0 || next == len(b) {
			continue
		}
		before, after := a[i].Sub(b[next-1]), b[next].Sub(a[i])
		if 4*min(before, after) < min(before+after, a[i].Sub(a[i-1])) {
			near++
		}
	}
	return near >= rhythmLeast && 2*near >= len(a)
}
