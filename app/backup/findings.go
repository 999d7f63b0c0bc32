package backup

import (
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/visible"
	"holdfast/recovery/keptkit"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault"
	"holdfast/vault/local"
)

// This file words what a backup says once about single paths. None of it changes the backup's outcome.

// Finding is such a warning.
type Finding struct {
	Text    remedy.Remedy
	LeftOut bool // it is about paths that the snapshot lacks
}

// mostNamed is how many paths of one kind get a line each.
const mostNamed = 10

func findingsOf(s *vault.Session, r Result) []Finding {
	return slices.Concat(dropFindings(r), alteredFindings(s, r.Notes), quoteFindings(s, r.Notes))
}

func dropFindings(r Result) (all []Finding) {
	drops := slices.Concat(r.Notes.Dropped.First, r.Notes.Excluded.First)
	more := r.Notes.Dropped.Count + r.Notes.Excluded.Count - len(drops)
	drops = slices.DeleteFunc(drops, func(d archiver.Drop) bool { return slices.Contains(r.NewKeys, d.Path) }) // they have their own warning
	for _, d := range drops[:min(len(drops), mostNamed)] {
		all = append(all, Finding{remedy.Stepf("%s is no longer backed up: %s", visible.Name(d.Path), visible.Text(d.Reason)), true})
	}
	more += len(drops) - len(all)
	if more > 0 {
		all = append(all, Finding{remedy.Stepf("%s dropped out of the backup too; --dry-run -v lists all that is left out", prose.Plural(more, "more path")), true})
	}
	return all
}

// alteredFindings names a file that a program keeps the date of only once. Rot is named each time that it strikes.
func alteredFindings(s *vault.Session, notes archiver.Notes) (all []Finding) {
	var rotten, written []string
	for _, file := range notes.Altered {
		if file.Untouched {
			rotten = append(rotten, file.Path)
		} else {
			written = append(written, file.Path)
		}
	}
	paths := slices.Concat(rotten, notYetNamed(s, namedAltered, written))
	for _, path := range paths[:min(len(paths), mostNamed)] {
		cause := "a program has written it and kept the date"
		if slices.Contains(rotten, path) {
			cause = "no program has written it, so it may be damaged"
		}
		all = append(all, Finding{Text: remedy.Stepf("%s has other bytes under the same size and date: %s; %v lists its earlier versions",
			visible.Name(path), cause, remedy.Command{"history"})})
	}
	if more := len(paths) - len(all) + notes.AlteredMore; more > 0 && len(paths) > 0 {
		all = append(all, Finding{Text: remedy.Stepf("the bytes of %s differ in the same way; %v marks each with M?", prose.Plural(more, "more file"), remedy.Command{"diff"})})
	}
	return all
}

func quoteFindings(s *vault.Session, notes archiver.Notes) (all []Finding) {
	for _, path := range notYetNamed(s, namedQuoting, snapshot.Texts(notes.Quoting)) {
		all = append(all, Finding{Text: remedy.Stepf("%s is backed up, and has the 24 words of this vault's kit, so each machine that may read can take over the vault; take the words out of that file, and get new ones: %v",
			visible.Name(path), remedy.Command{"vault", "move"})})
	}
	return all
}

// The files in a vault's cache with the paths that were named.
const (
	namedKeys    = keptkit.LeftOutName
	namedAltered = "altered-files"
	namedQuoting = "files-with-words"
)

// notYetNamed returns those of the paths that no backup has named before, and remembers them in a file.
func notYetNamed(s *vault.Session, name string, paths []string) (fresh []string) {
	if len(paths) == 0 {
		return nil
	}
	const limit = 1 << 20
	file := filepath.Join(s.Replica.History.Dir, name)
	text, _ := local.ReadLimited(file, limit) // without it, they are named once more
	known := strings.Split(string(text), "\x00")
	for _, path := range paths {
		if !slices.Contains(known, path) {
			fresh = append(fresh, path)
		}
	}
	if len(fresh) > 0 {
		_ = atomicfile.WriteOwned(file, []byte(strings.Join(append(known, fresh...), "\x00")), 0o600) // likewise
	}
	return fresh
}

// SourcesError is the failure of a backup that lacks some of its sources.
type SourcesError struct {
	Err   error
	Paths []string // the first of them
}

func (e SourcesError) Error() string { return e.Err.Error() }
func (e SourcesError) Unwrap() error { return e.Err }
