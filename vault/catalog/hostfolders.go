package catalog

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/typed"
)

// HostFolders gives each snapshot a folder that is called as its host. Where several devices of all
// say that they are the same host, each has its key in the name, and so has a source whose path
// differs in case alone from another's, and a host whose name contains a device's key: none writes
// into another's folder, on any disk. The same sources get the same folders in every run, whichever
// was backed up last. What was carried from another device has that one's key after the carrier's.
func HostFolders(snaps, all []Snapshot) []string {
	devices := map[string]map[author]bool{} // by the folder's folded name
	keys := map[string]bool{}               // as they appear in such names
	for _, snap := range slices.Concat(snaps, all) {
		name := foldName(hostFolder(snap.Info.Host))
		if devices[name] == nil {
			devices[name] = map[author]bool{}
		}
		devices[name][snap.author()] = true
		keys["-"+foldName(snap.Maker().Short())] = true
	}
	taken := map[string]takenFolder{} // by the folded name
	out := make([]string, len(snaps))
	for rank, i := range bySource(snaps) {
		lane, host := snaps[i].author().short(), hostFolder(snaps[i].Info.Host)
		folded := foldName(host)
		if out[i] = host; len(devices[folded]) == 1 && !containsAny(folded, keys) && takeFolder(taken, host, snaps[i]) {
			continue
		}
		out[i] = host + "-" + lane
		for n := rank; !takeFolder(taken, out[i], snaps[i]); n++ {
			out[i] = fmt.Sprintf("%s-%s-%d", host, lane, n)
		}
	}
	return out
}

// short is the author's part of a folder's name.
func (a author) short() string {
	if a.other.IsZero() {
		return a.maker.Short()
	}
	return a.maker.Short() + "-" + a.other.Short()
}

func containsAny(s string, parts map[string]bool) bool {
	for part := range parts {
		if strings.Contains(s, part) {
			return true
		}
	}
	return false
}

// bySource returns the places of snapshots in an order that does not depend on when they were made.
func bySource(snaps []Snapshot) []int {
	order := make([]int, len(snaps))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int {
		a, b := snaps[i], snaps[j]
		return cmp.Or(a.Maker().Compare(b.Maker()), cmp.Compare(a.Info.Host, b.Info.Host),
			slices.Compare(Texts(a.Info.Paths), Texts(b.Info.Paths)), cmp.Compare(a.author().behind(), b.author().behind()))
	})
	return order
}

// takenFolder is whose a folder is, and what is restored into it.
type takenFolder struct {
	owner hostOf
	paths []spelling // sorted
}

// spelling is a path, and its folded form with a slash at the end.
type spelling struct{ path, folded string }

func byFolded(a, b spelling) int { return cmp.Compare(a.folded, b.folded) }

// takeFolder reports whether a snapshot can be restored into a folder beside what is there. A path is
// compared only with its neighbours in the order, which share most with it, and nothing is kept of the
// folders above it: a stolen device can name one with millions of them.
func takeFolder(taken map[string]takenFolder, name string, snap Snapshot) bool {
	there, used := taken[foldName(name)]
	if used && there.owner != ownerOf(snap) {
		return false
	}
	var more []spelling
	for _, p := range Texts(snap.Info.Paths) {
		p = path.Clean(p)
		next := spelling{p, foldName(p) + "/"}
		i, known := slices.BinarySearchFunc(there.paths, next, byFolded)
		for _, other := range there.paths[max(i-1, 0):min(i+1, len(there.paths))] {
			if partInCase(p, other.path) {
				return false
			}
		}
		if !known {
			more = append(more, next)
		}
	}
	taken[foldName(name)] = takenFolder{ownerOf(snap), merged(there.paths, more)}
	return true
}

// merged adds paths to sorted ones, without sorting these again: nightly lists make many.
func merged(sorted, more []spelling) []spelling {
	slices.SortStableFunc(more, byFolded)
	out := make([]spelling, 0, len(sorted)+len(more))
	for _, next := range more {
		i, _ := slices.BinarySearchFunc(sorted, next, byFolded)
		out, sorted = append(append(out, sorted[:i]...), next), sorted[i:]
	}
	return append(out, sorted...)
}

// partInCase reports whether the first elements in which two paths differ are one name to some disk.
func partInCase(a, b string) bool {
	for a != "" && b != "" {
		var x, y string
		x, a, _ = strings.Cut(a, "/")
		if y, b, _ = strings.Cut(b, "/"); x != y {
			return foldName(x) == foldName(y)
		}
	}
	return false
}

// foldName is the same for names that some disk takes for one. Lower case is not enough: exFAT
// confuses the two small sigmas, and full case folding also ß with ss, and drops invisible marks.
func foldName(name string) string {
	return strings.ReplaceAll(strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point) {
			return -1
		}
		return unicode.ToLower(unicode.ToUpper(r))
	}, norm.NFKD.String(name)), "ß", "ss")
}

// hostFolder makes one path element of what a device calls its host. It has no ~, as the short
// names that FAT and NTFS give other folders have, and no dot or space at its end, which they drop.
func hostFolder(host string) string {
	name := strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || strings.ContainsRune(`"*/:<>?\|~`, r) {
			return '_'
		}
		return r
	}, typed.Name(host))
	r := []rune(strings.TrimLeft(name, ". "))
	return cmp.Or(strings.TrimRight(string(r[:min(len(r), 60)]), ". "), "unnamed")
}
