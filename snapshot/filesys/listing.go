package filesys

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"holdfast/internal/system/stall"
)

// Entry is one name in a folder.
type Entry struct {
	name  string
	inode uint64 // 0 if the system does not say
}

// Inode returns the number that the listing gave for the name.
func (e Entry) Inode() uint64 { return e.inode }

// EntryList is what a folder holds, sorted bytewise and each name once.
type EntryList []Entry

// Names returns the names in order.
func (l EntryList) Names() []string {
	names := make([]string, len(l))
	for i, e := range l {
		names[i] = e.name
	}
	return names
}

// Find looks up a name.
func (l EntryList) Find(name string) (Entry, bool) {
	i, found := slices.BinarySearchFunc(l, name, func(e Entry, name string) int { return strings.Compare(e.name, name) })
	if !found {
		return Entry{}, false
	}
	return l[i], true
}

// Has reports whether the name is listed.
func (l EntryList) Has(name string) bool {
	_, found := l.Find(name)
	return found
}

// sorted keeps each name once: the system may list a file twice that is replaced meanwhile.
func (l EntryList) sorted() EntryList {
	slices.SortFunc(l, func(a, b Entry) int { return strings.Compare(a.name, b.name) })
	return slices.CompactFunc(l, func(a, b Entry) bool { return a.name == b.name })
}

// list lists the folder. Entries that were read before an error are returned with it.
func (f *Folder) list() (all EntryList, _ error) {
	if f.self == nil {
		return nil, fmt.Errorf("list %q: not opened", f.path)
	}
	for {
		some, err := stall.Call(f.Mount(), func() (EntryList, error) { return readEntries(f.self) })
		all = append(all, some...)
		if err == io.EOF {
			return all.sorted(), nil
		}
		if err != nil {
			return all.sorted(), err
		}
	}
}

// Names is list without the inodes.
func (f *Folder) Names() ([]string, error) {
	all, err := f.list()
	return all.Names(), err
}

// Again lists the folder once more.
func (f *Folder) Again() (EntryList, error) {
	if f.self != nil {
		if _, err := stall.Call(f.Mount(), func() (int64, error) { return f.self.Seek(0, io.SeekStart) }); err != nil {
			return nil, err
		}
	}
	return f.list()
}

// noteStamps sets f.listed, and reports whether the folder is known to be as it was opened.
func (f *Folder) noteStamps() (unchanged bool) {
	f.Refresh("")
	info, err := f.Stat()
	if err != nil {
		f.listed = Stamps{}
		return false
	}
	f.listed = StampsOf(info)
	return f.listed.SettledAt(f.opened)
}

// SteadyList returns what is in a folder. btrfs leaves out a file that is replaced between the opening
// of its folder and the end of the listing. So a folder that may have changed is listed a second time,
// and the names of both listings count, as do those that arrive during the second.
func (f *Folder) SteadyList() (EntryList, error) {
	all, err := f.list()
	if err != nil || f.noteStamps() {
		return all, err
	}
	arrived := func() []string { return nil }
	if stall.Ask(f.Mount(), func() bool { return hidesReplaced(f.self) }) {
		arrived = watchRenames(f)
	}
	more, err := f.Again()
	all = append(all, more...).sorted()
	known := all
	defer f.noteStamps()
	for _, name := range arrived() {
		if !known.Has(name) {
			all = append(all, Entry{name: name})
		}
	}
	return all.sorted(), err
}
