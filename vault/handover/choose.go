package handover

import (
	"path/filepath"
	"slices"
	"strings"
)

// Next describes a path of a backup that has nothing of its own to be compared with.
type Next struct {
	Host string
	Path string
	All  []string // the paths of that backup
}

// Before returns the backup that a path continues.
//
// SPEC: Of those that have the path, a part of it or a folder above it, the newest of the same host counts, or else the newest of any host.
func (r Record) Before(next Next) (best Backup, found bool) {
	hasPath := func(b Backup) bool { return overlapsAny(next.Path, b.paths()) }
	hadElsewhere := func(b Backup) bool { return FormerPlace(next.Path, next.All, b.paths()) != "" }
	for _, fits := range []func(Backup) bool{hasPath, hadElsewhere} {
		for _, b := range r.Backups {
			if !fits(b) {
				continue
			}
			if !found || b.isBetter(best, next.Host) {
				best, found = b, true
			}
		}
		if found {
			break
		}
	}
	return best, found
}

func (b Backup) isBetter(other Backup, host string) bool {
	if (b.Host == host) != (other.Host == host) {
		return b.Host == host
	}
	return b.Time > other.Time
}

func (b Backup) paths() (all []string) {
	for _, p := range b.Paths {
		all = append(all, string(p))
	}
	return all
}

// FormerPlace returns where an earlier backup had a folder that has come back in another place; empty if it has not.
// For example, /mnt/new/shop was /srv/shop, unless the new backup has /srv/shop too.
//
// SPEC: A path that none of them has continues a path of the same last name, if neither backup has a second one of that name.
func FormerPlace(path string, now, before []string) string {
	old := namesakes(path, before)
	isClear := len(old) == 1 && len(namesakes(path, now)) == 1
	if !isClear || overlapsAny(path, before) || overlapsAny(old[0], now) {
		return ""
	}
	return old[0]
}

func namesakes(path string, among []string) []string {
	return slices.DeleteFunc(slices.Clone(among), func(other string) bool { return filepath.Base(other) != filepath.Base(path) })
}

func overlapsAny(path string, others []string) bool {
	return slices.ContainsFunc(others, func(other string) bool { return holds(path, other) || holds(other, path) })
}

func holds(folder, path string) bool {
	const separator = string(filepath.Separator)
	return strings.HasPrefix(path+separator, strings.TrimSuffix(folder, separator)+separator)
}
