package catalog

import (
	"cmp"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/vault/handover"
)

// This file finds where a loss and a restore overlap. Its paths in snapshots have no slash at the end, so the root is empty.

// lossSite is a file or folder that the snapshot has backed up, that is restored, and that lies in the source of a loss.
type lossSite struct {
	given string   // the path of the backup that holds it, as it was given
	all   []string // the paths of that backup
	below string   // the way from given to it
	rel   string   // the way from the target to it
}

// sitesOf returns the sites of a loss in a restore of one path of its Newest.
func sitesOf(l Loss, path string) (sites []lossSite) {
	lister := *cmp.Or(l.Elsewhere, &l.Newest)
	sources := pathsOf(lister)
	if len(l.Path) > 0 {
		sources = []string{string(l.Path)}
	}
	all, restored := pathsOf(l.Newest), inSnapshot(path)
	for _, given := range all {
		site := lossSite{given: given, all: all}
		wanted, isRestored := narrower(inSnapshot(given), restored)
		if !isRestored {
			continue
		}
		listed := site.pathIn(lister)
		for _, source := range sources {
			if lost, meets := narrower(listed+strings.TrimPrefix(wanted, inSnapshot(given)), inSnapshot(source)); meets {
				site.below = strings.TrimPrefix(lost, listed)
				site.rel = strings.TrimPrefix(inSnapshot(given)+site.below, restored)
				sites = append(sites, site)
			}
		}
	}
	return sites
}

// IsInPaths reports whether Newest has backed up a part of the loss's source.
func (l Loss) IsInPaths() bool { return len(sitesOf(l, "/")) > 0 }

// pathIn returns where a snapshot has the site. After a recovery, a folder may have come back in another place.
func (s lossSite) pathIn(snap Snapshot) string {
	former := handover.FormerPlace(s.given, s.all, pathsOf(snap))
	return inSnapshot(cmp.Or(former, s.given)) + s.below
}

// formerPathOf returns where the snapshot before a loss has a restored path in the site's folder; empty if that is the same.
func (s lossSite) formerPathOf(path string, l Loss) string {
	former := handover.FormerPlace(s.given, s.all, pathsOf(l.Last))
	rest, isInside := strings.CutPrefix(inSnapshot(path), inSnapshot(s.given))
	if former == "" || !isInside {
		return ""
	}
	return inSnapshot(former) + rest
}

// pathsOf returns the paths of a backup. One that names none stands for everything.
func pathsOf(snap Snapshot) []string {
	if len(snap.Info.Paths) == 0 {
		return []string{"/"}
	}
	return Texts(snap.Info.Paths)
}

func inSnapshot(path string) string { return strings.TrimSuffix(snapshot.PathIn(path), "/") }

// narrower returns the one of two paths that lies in the other, if one does.
func narrower(a, b string) (_ string, overlap bool) {
	if len(a) < len(b) {
		a, b = b, a
	}
	return a, strings.HasPrefix(a+"/", b+"/")
}

// Added is a path that a backup has gained after the snapshot that takes its place.
type Added struct {
	Snapshot Snapshot
	Path     string // in the snapshot
}

// AddedSince returns the paths of the newest snapshots that none has of those which a restore has chosen.
func AddedSince(newest, chosen AllHosts) (added []Added) {
	for _, snap := range newest.Snapshots() {
		isChosen := func(other Snapshot) bool { return other.Link.CID == snap.Link.CID }
		if slices.ContainsFunc(chosen.Snapshots(), isChosen) {
			continue
		}
		all := pathsOf(snap)
		for _, given := range all {
			standsIn := func(other Snapshot) bool {
				return chosen.IsNamed(other) && lossSite{given: given, all: all}.isBackedUpBy(other)
			}
			if !slices.ContainsFunc(chosen.Snapshots(), standsIn) {
				added = append(added, Added{snap, snapshot.PathIn(given)})
			}
		}
	}
	return added
}

func (s lossSite) isBackedUpBy(snap Snapshot) bool {
	at := s.pathIn(snap)
	return slices.ContainsFunc(pathsOf(snap), func(given string) bool { return strings.HasPrefix(at+"/", inSnapshot(given)+"/") })
}
