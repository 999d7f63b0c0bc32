package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
)

// HostFolders gives each snapshot a folder that is called as its host. Where several devices of all
// say that they are the same host, each has its key in the name, and so has a source whose path
// differs in case alone from another's, and a host whose name contains a device's key: none writes
// into another's folder, on any disk. The same sources get the same folders in every run, whichever
// was backed up last.
func HostFolders(snaps, all []Snapshot) []string {
	devices := map[string]map[ident.PublicKey]bool{} // by the folder's folded name
	keys := map[string]bool{}                        // as they appear in such names
	for _, snap := range slices.Concat(snaps, all) {
		name := foldName(hostFolder(snap.Info.Host))
		if devices[name] == nil {
			devices[name] = map[ident.PublicKey]bool{}
		}
		devices[name][snap.Link.Entry.Lane] = true
		keys["-"+foldName(snap.Link.Entry.Lane.Short())] = true
	}
	taken := map[string]string{} // folders, and paths in them, folded: by whom, and as what
	out := make([]string, len(snaps))
	for rank, i := range bySource(snaps) {
		lane, host := snaps[i].Link.Entry.Lane, hostFolder(snaps[i].Info.Host)
		folded := foldName(host)
		if out[i] = host; len(devices[folded]) == 1 && !containsAny(folded, keys) && takeFolder(taken, host, snaps[i]) {
			continue
		}
		out[i] = host + "-" + lane.Short()
		for n := rank; !takeFolder(taken, out[i], snaps[i]); n++ {
			out[i] = fmt.Sprintf("%s-%s-%d", host, lane.Short(), n)
		}
	}
	return out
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
		return cmp.Or(a.Link.Entry.Lane.Compare(b.Link.Entry.Lane), cmp.Compare(a.Info.Host, b.Info.Host),
			slices.Compare(Texts(a.Info.Paths), Texts(b.Info.Paths)))
	})
	return order
}

// takeFolder reports whether a snapshot can be restored into a folder beside what is there.
func takeFolder(taken map[string]string, name string, snap Snapshot) bool {
	claims := map[string]string{foldName(name): snap.Link.Entry.Lane.String() + "\x00" + snap.Info.Host}
	for _, p := range Texts(snap.Info.Paths) {
		for at := p; at != "/" && at != "."; at = path.Dir(at) {
			claims[foldName(name+"\x00"+at)] = at
		}
	}
	for key, claim := range claims {
		if first, ok := taken[key]; ok && first != claim {
			return false
		}
	}
	maps.Copy(taken, claims)
	return true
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
