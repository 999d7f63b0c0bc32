package situation

import (
	"cmp"
	"slices"
	"strings"

	"holdfast/internal/prose"
)

// Cause says what is wrong with the folders. Where nothing shows, it is what remains to be said of a store that has
// not answered.
func (s Store) Cause() string {
	if s.IsBehindCopy() {
		return causeSetBack
	}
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
			causes = append(causes, f.failure())
		case Missing:
		}
	}
	if len(causes) == 0 && s.IsExhausted() {
		return diskIsFull(s.exhausted()...)
	}
	if len(causes) == 0 {
		return "the store in " + prose.Some(s.Paths()) + " does not answer"
	}
	return strings.Join(causes, "; ")
}

func (f Folder) failure() string {
	if f.IsFull && f.lacksInodes {
		return diskLacksInodes(f.Path)
	}
	if f.IsFull {
		return diskIsFull(f.Path)
	}
	if f.hasUsersLink {
		return "the path " + f.Path + " has another user's link, which root does not follow"
	}
	return f.Path + " cannot be used: " + prose.Cut(prose.OneLine(f.Why), 200)
}

func diskIsFull(paths ...string) string { return "the disk with " + prose.Some(paths) + " is full" }

func diskLacksInodes(paths ...string) string {
	return "the disk with " + prose.Some(paths) + " " + NoInodesLeft
}

// NoInodesLeft is what is said of a disk on which no further file fits.
const NoInodesLeft = "has no inodes left"

// WhyNoRoom says why the folders at some paths take no more data.
func (s Store) WhyNoRoom(paths []string) string {
	s.Folders = slices.DeleteFunc(slices.Clone(s.Folders), func(f Folder) bool { return !slices.Contains(paths, f.Path) })
	if s.HasBrokenDisk() {
		return s.Cause()
	}
	if lacking := s.withoutInodes(); len(lacking) > 0 {
		return diskLacksInodes(lacking...)
	}
	return diskIsFull(paths...)
}

func (s Store) withoutInodes() []string {
	return pathsOf(slices.DeleteFunc(slices.Clone(s.Folders), func(f Folder) bool { return !f.lacksInodes }))
}

func (s Store) with(fault Fault) []Folder {
	return slices.DeleteFunc(s.Faulty(), func(f Folder) bool { return f.Fault != fault })
}

// Full says that the store has no room, with the folder that has the least.
func (s Store) Full() string {
	if lacking := s.withoutInodes(); len(lacking) > 0 {
		return diskLacksInodes(lacking...)
	}
	working := slices.DeleteFunc(slices.Clone(s.Folders), func(f Folder) bool { return f.Fault != "" })
	if len(working) == 0 {
		return "the store is full"
	}
	least := slices.MinFunc(working, func(a, b Folder) int { return cmp.Compare(a.Free, b.Free) })
	return "the store is full: " + least.Path + " has " + prose.FormatSize(least.Free) + " free" +
		prose.Mark(least.Reserved > 0, ", and "+prose.FormatSize(least.Reserved)+" must stay free for deletions")
}
