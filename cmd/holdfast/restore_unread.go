package main

import (
	"path"
	"slices"
	"strings"

	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// tellUnread says what a snapshot lacks of what was wanted from it, for the backup could not read
// it: the last backup before a disk has failed lacks most, and earlier ones have it.
func (a *app) tellUnread(snap catalog.Snapshot, sub string, o snapshot.RestoreOptions) {
	if snap.Info.Partial {
		a.warn("snapshot %.8s is partial: it lacks what its backup had not finished yet; holdfast snapshots lists the others", snap.ID())
	}
	if snap.Omits(sub) {
		a.warn("snapshot %.8s lacks the content of %s: it was excluded from the backup", snap.ID(), sub)
	}
	if count, first := unreadIn(snap.Info, sub, o); count > 0 {
		a.warn("snapshot %.8s lacks %s that the backup could not read, such as %s: %s; earlier ones may have them: holdfast snapshots", snap.ID(), plural(int(count), "item"), first.Path, first.Error)
	} else if _, more := snap.Info.Missing(); more {
		a.warn("snapshot %.8s may lack files here: the backup could not read more items than it names; earlier ones may have them: holdfast snapshots", snap.ID())
	}
}

// unreadIn counts what could not be read at sub or below, and is not left out by patterns. Where
// more is missing than the snapshot names, that counts if everything is wanted.
func unreadIn(info snapshot.Snapshot, sub string, o snapshot.RestoreOptions) (count int64, first snapshot.Unread) {
	base := strings.TrimSuffix(sub, "/")
	for _, u := range info.Unread {
		rel, in := strings.CutPrefix(string(u.Path), base)
		if !in || rel != "" && rel[0] != '/' || u.Attributes || !o.Include.Empty() && !o.Include.Match(rel) && !o.Include.Enters(rel) || o.Exclude.Excludes(rel) {
			continue
		}
		if count++; count == 1 {
			first = u
		}
	}
	if all := info.Stats.Unread - info.Stats.Attributes; count > 0 && base == "" && o.Include.Empty() && o.Exclude.Empty() {
		count = max(count, all)
	}
	return count, first
}

// lacksWanted reports whether a folder was empty when the snapshot was made, and held files before,
// that is wanted, or has in it what is.
func lacksWanted(snap catalog.Snapshot, sub string, o snapshot.RestoreOptions) bool {
	return slices.ContainsFunc(snap.Info.Emptied, func(p []byte) bool {
		at := snapshot.PathIn(string(p))
		rel, in := strings.CutPrefix(at, strings.TrimSuffix(sub, "/"))
		if !in || !strings.HasPrefix(rel, "/") {
			return at == sub || strings.HasPrefix(sub, at+"/")
		}
		return (o.Include.Empty() || o.Include.Match(rel) || o.Include.Enters(rel)) && !o.Exclude.Excludes(rel)
	})
}

// tellLink says that what was named is a link in the snapshot, and where its files are.
func (a *app) tellLink(snap catalog.Snapshot, sub, target string) {
	if target == "" {
		return
	}
	if !path.IsAbs(target) {
		target = path.Join(path.Dir(sub), target)
	}
	a.warn("%s is a link in the snapshot, and only the link was restored; its target, if it was backed up, is %.8s:%s", sub, snap.ID(), target)
}
