package situation

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"holdfast/internal/format/prose"
	"holdfast/internal/format/seats"
	"holdfast/internal/system/shell"
)

// Commands that lead out of a situation.
const (
	StartOver = "holdfast setup --store NEW --start-over"
	NoService = "holdfast store stop --remove-service"
	// AwaitRepair is the next step for spare data that is missing from folders which work.
	AwaitRepair = "leave the store running while it rebuilds the data, then: holdfast status"
	// MakeRoom is the next step for a store that is full.
	MakeRoom = "holdfast store free shows what can be deleted today; or delete other files on that disk, or " + AddDisk
	// MakeRoomForBuckets is the next step for a store that takes no more objects.
	MakeRoomForBuckets = "delete objects, and have their space today: holdfast bucket forget --older-than AGE --now --phrase-file KIT; " +
		"or delete other files on that disk, or " + AddDisk
)

// Cause says what is wrong with the folders. Where nothing shows, it is what remains to be said of a store that has
// not answered.
func (s Store) Cause() string {
	if s.Elsewhere {
		return "the machine with the store does not answer, or lacks a disk"
	}
	var causes []string
	for _, f := range s.Moved() {
		causes = append(causes, "the disk with "+f.Path+" seems to be in "+prose.Some(f.FoundAt)+" now")
	}
	if gone := slices.DeleteFunc(s.with(Missing), func(f Folder) bool { return len(f.FoundAt) > 0 }); len(gone) == 1 {
		causes = append(causes, "the disk with "+gone[0].Path+" is missing")
	} else if len(gone) > 1 {
		causes = append(causes, "the disks with "+prose.Some(pathsOf(gone))+" are missing")
	}
	for _, f := range s.Folders {
		switch f.Fault {
		case Replaced:
			causes = append(causes, "the disk with "+f.Path+" is one that was replaced")
		case Denied:
			causes = append(causes, "this user has no permission to use "+f.Path)
		case Hidden:
			causes = append(causes, "the store's service cannot reach "+f.Path)
		case Hung:
			causes = append(causes, "the disk with "+f.Path+" does not answer")
		case Failing:
			causes = append(causes, f.Path+" cannot be used: "+prose.Cut(prose.OneLine(f.Why), 200))
		case Missing:
		}
	}
	if len(causes) == 0 {
		return "the store in " + prose.Some(s.Paths()) + " does not answer"
	}
	return strings.Join(causes, "; ")
}

func (s Store) with(fault Fault) []Folder {
	return slices.DeleteFunc(s.Faulty(), func(f Folder) bool { return f.Fault != fault })
}

// Next returns the step that answers Cause. The harmless cure comes first, since a loose cable looks like a dead disk.
func (s Store) Next() string {
	if s.Elsewhere {
		return "switch that machine on, in the same network as this one, and run holdfast status there"
	}
	faulty := s.Faulty()
	if len(faulty) == 0 {
		return "restart it with holdfast store stop, and try again; the log is " + filepath.Join(seats.HomeDir(s.home), "log") + ", or that of its service"
	}
	if len(s.Moved()) > 0 {
		return s.takeUpMoved()
	}
	switch f := faulty[0]; f.Fault {
	case Denied:
		return GiveAccess(f.Path)
	case Hidden:
		return "give the service access to that disk; or let commands run the store themselves: " + NoService
	case Replaced:
		return "plug in the disk that has replaced it; if that is dead" + s.ifDead()
	case Hung:
		return "check the cable or the server of " + f.Path + "; if the disk is broken" + s.ifDead()
	case Failing:
		if strings.Contains(f.Why, syscall.ENOSPC.Error()) {
			return "free space there by deleting other files, but none of the store's, and try again"
		}
		if paths := s.Salvageable(); paths != nil && !s.Readable() {
			return "correct that, and try again; the backups can be read as they are: " + ReadOffline(paths...)
		}
		return "correct that, and try again; if the disk is broken" + s.ifDead()
	}
	elsewhere := prose.Mark(!s.Readable(), "; if it has another path now: holdfast store add DIR")
	return "plug in the disk with " + prose.Some(pathsOf(s.with(Missing))) + elsewhere + "; if it is dead" + s.ifDead()
}

func (s Store) ifDead() string {
	if s.Readable() {
		return ": " + s.WayOut()[0]
	}
	if paths := s.Salvageable(); paths != nil {
		return ", read what is there: " + ReadOffline(paths...)
	}
	isPluggedIn := len(s.with(Missing)) < len(s.Faulty())
	return ", " + prose.Mark(isPluggedIn, "unplug it, and ") + "start over on a new one: " + s.WayOut()[0]
}

// WayOut returns the commands that get backups going again if the faulty folders are gone for good. While their data is
// within reach, it returns those that lead to the data.
func (s Store) WayOut() (commands []string) {
	for _, f := range s.Moved() {
		commands = append(commands, TakeUp(f.FoundAt[0]))
	}
	if len(commands) > 0 {
		return commands
	}
	if !s.Readable() {
		if paths := s.Salvageable(); paths != nil {
			return []string{ReadOffline(paths...)}
		}
		if address := s.Offsite(); address != "" {
			return []string{StartOver + " --from-offsite " + shell.Quote(address)}
		}
		return []string{StartOver}
	}
	for _, f := range s.Faulty() {
		commands = append(commands, Replace(f.Path, "NEW"))
	}
	return commands
}

// Replace returns the command that replaces a folder. With the folder's own path, it finishes a replacement.
func Replace(path, with string) string {
	return "holdfast store replace " + shell.Quote(path) + " " + shell.Quote(with) + " --phrase-file KIT"
}

// Full says that the store has no room, with the folder that has the least.
func (s Store) Full() string {
	working := slices.DeleteFunc(slices.Clone(s.Folders), func(f Folder) bool { return f.Fault != "" })
	if len(working) == 0 {
		return "the store is full"
	}
	least := slices.MinFunc(working, func(a, b Folder) int { return cmp.Compare(a.Free, b.Free) })
	return "the store is full: " + least.Path + " has " + prose.FormatSize(least.Free) + " free" +
		prose.Mark(least.Reserved > 0, ", and "+prose.FormatSize(least.Reserved)+" must stay free for deletions")
}
