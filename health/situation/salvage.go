package situation

import (
	"os"
	"slices"
	"strconv"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/owner"
	"holdfast/internal/system/shell"
	"holdfast/placement/holdings"
	"holdfast/store/seats"
)

// This file holds the ways to data that the store cannot serve, although its disks are there.
//
// No hint offers a new start while enough of the store is plugged in to read it.

// TakeUp returns the command that uses a folder under its new path.
func TakeUp(path string) remedy.Command { return remedy.Command{"store", "add", path} }

// ReadOffline returns the remedy that restores from some folders without running them.
func ReadOffline(text string, paths ...string) remedy.Remedy {
	command := remedy.Command{"recover", "--offline"}
	for _, path := range paths {
		command = command.With("--store", path)
	}
	return remedy.Remedy{Kind: ReadDisks, Text: text, Command: command.With("--phrase-file", "KIT", "--target", "DIR"), Names: paths}
}

// GiveAccess returns the step for a folder that this user may not use.
func GiveAccess(path string) remedy.Plan { return only(AllowUser, accessText(path), nil, path) }

func accessText(path string) string {
	dir := seats.Folder{Path: path}.Dir()
	const asOwner = "run the command as the user who made the store, or "
	switch uid, known := owner.Of(dir); {
	case !known:
		return asOwner + "give this one access to " + path + " and all in it, as with chown"
	case uid == os.Geteuid():
		return asOwner + "correct the permissions: sudo chown -R " + strconv.Itoa(uid) + " " + shell.Quote(dir) + " && chmod -R u+rwX " + shell.Quote(dir)
	}
	return asOwner + "give it to this one: sudo chown -R " + strconv.Itoa(os.Geteuid()) + " " + shell.Quote(dir)
}

// Moved returns the missing folders that are mounted under other paths.
func (s Store) Moved() []Folder {
	return slices.DeleteFunc(s.with(Missing), func(f Folder) bool { return len(f.FoundAt) == 0 })
}

// takeUpMoved is the next step for those. Only the owner knows which of several copies is the disk itself.
func (s Store) takeUpMoved() (plan remedy.Plan) {
	text := "if that is the same disk, and not an older copy, use it there"
	for _, f := range s.Moved() {
		if len(f.FoundAt) > 1 {
			return only(UseNewPath, prose.Some(f.FoundAt)+" are copies of one folder; name the one that had the newest backups", TakeUp("DIR"), f.Path)
		}
		plan = append(plan, only(UseNewPath, text, TakeUp(f.FoundAt[0]), f.Path)...)
		text = "then"
	}
	return plan
}

// Salvageable returns the paths from which a store that cannot run may still be read; nil if too few seats are there.
func (s Store) Salvageable() (paths []string) {
	var gone []string
	for _, f := range s.Folders {
		switch {
		case len(f.FoundAt) > 0:
			paths = append(paths, f.FoundAt[0])
		case f.Fault == Missing, f.Fault == Replaced, f.Fault == Hung:
			gone = append(gone, f.homes...)
		default:
			paths, gone = append(paths, f.Path), append(gone, f.emptied...)
		}
	}
	if !(holdings.Seats{Stopped: s.members - len(gone)}).CanBeRead() {
		return nil
	}
	return paths
}
