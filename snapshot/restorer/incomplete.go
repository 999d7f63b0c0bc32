package restorer

import (
	"errors"
	"slices"
	"strings"

	"holdfast/snapshot"
)

// ErrExclusionsUnknown says that a snapshot does not record what its backup left out, as one from restic.
var ErrExclusionsUnknown = errors.New("it does not record what its backup excluded, so such files would be deleted")

// CheckExclusions returns ErrExclusionsUnknown if Delete cannot tell the files that the backup excluded from new ones,
// and the options do not supply that.
//
// SPEC: `--delete` refuses a snapshot whose exclusions are unknown, until the user gives them or says that there were none.
func CheckExclusions(s snapshot.Snapshot, o Options) error {
	isKnown := s.Omitted != nil || len(s.Paths) == 0 // a bucket has no paths, and leaves nothing out
	isSupplied := o.NothingExcluded || !o.Exclude.Empty()
	if isKnown || isSupplied {
		return nil
	}
	return ErrExclusionsUnknown
}

// UnreadIn counts the items at or below sub that the backup could not read and the patterns of o
// select, and returns the first. Items whose names were not recorded count only in a restore of
// everything.
func UnreadIn(s snapshot.Snapshot, sub string, o Options) (count int64, first snapshot.Unread) {
	wanted := UnreadWanted(s, sub, o)
	if count = int64(len(wanted)); count == 0 {
		return 0, first
	}
	if strings.TrimSuffix(sub, "/") == "" && o.Include.Empty() && o.Exclude.Empty() {
		count = max(count, s.Stats.Unread-s.Stats.Attributes)
	}
	return count, wanted[0]
}

// UnreadWanted returns those items of UnreadIn that the snapshot names.
func UnreadWanted(s snapshot.Snapshot, sub string, o Options) []snapshot.Unread {
	return slices.DeleteFunc(slices.Clone(s.Unread), func(u snapshot.Unread) bool {
		rel, in := strings.CutPrefix(string(u.Path), strings.TrimSuffix(sub, "/"))
		return !in || rel != "" && rel[0] != '/' || u.Attributes || !o.Include.Empty() && !o.Include.Match(rel) && !o.Include.Enters(rel) || o.Exclude.Excludes(rel)
	})
}

// MayLack reports whether the backup is known to have missed something that a restore of sub with the
// patterns of o wants, or does not name all that it missed.
func MayLack(s snapshot.Snapshot, sub string, o Options) bool {
	_, more := s.Missing()
	_, around := UnreadAround(s, sub, o)
	return more || around || s.Partial || len(UnreadWanted(s, sub, o)) > 0 || emptiedIn(s, sub, o, o.Include.Below)
}

// UnreadAround returns the first item below sub that the backup could not read and that, if it was a
// folder, may have held what the patterns of o select: one such as *.pdf matches anywhere.
func UnreadAround(s snapshot.Snapshot, sub string, o Options) (first snapshot.Unread, found bool) {
	for _, u := range s.Unread {
		rel, in := strings.CutPrefix(string(u.Path), strings.TrimSuffix(sub, "/"))
		if in && strings.HasPrefix(rel, "/") && !u.Attributes && o.Include.Below(rel) && !o.Exclude.Excludes(rel) {
			return u, true
		}
	}
	return snapshot.Unread{}, false
}

// EmptiedIn reports whether a restore of sub with the patterns of o touches a source that was empty
// during the backup and held files before, or may do so.
func EmptiedIn(s snapshot.Snapshot, sub string, o Options) bool {
	return emptiedIn(s, sub, o, o.Include.Enters)
}

func emptiedIn(s snapshot.Snapshot, sub string, o Options, selectsIn func(folder string) bool) bool {
	return s.EmptiedMore() || slices.ContainsFunc(s.Emptied, func(p []byte) bool {
		at := snapshot.PathIn(string(p))
		rel, in := strings.CutPrefix(at, strings.TrimSuffix(sub, "/"))
		if !in || !strings.HasPrefix(rel, "/") {
			return at == sub || strings.HasPrefix(sub, at+"/")
		}
		return (o.Include.Empty() || o.Include.Match(rel) || selectsIn(rel)) && !o.Exclude.Excludes(rel)
	})
}

// Limit returns options that tell a restore what the backup covered, so that Delete spares the rest.
// With them a Restorer also applies CheckDelete and CheckLayout.
func Limit(s snapshot.Snapshot, o Options) Options {
	o.Paths, o.Unread, o.Omitted = nil, nil, s.Unseen()
	o.of = &s
	for _, p := range s.Paths {
		o.Paths = append(o.Paths, string(p))
	}
	for _, u := range s.Unread {
		o.Unread = append(o.Unread, string(u.Path))
	}
	return o
}
