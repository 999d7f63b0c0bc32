package snapshot

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"holdfast/internal/system/stall"
)

// entry is one name in a folder.
type entry struct {
	name  string
	inode uint64 // 0 if the system does not say
}

// entryList is what a folder holds, sorted bytewise and each name once.
type entryList []entry

func (l entryList) names() []string {
	names := make([]string, len(l))
	for i, e := range l {
		names[i] = e.name
	}
	return names
}

func (l entryList) find(name string) (entry, bool) {
	i, found := slices.BinarySearchFunc(l, name, func(e entry, name string) int { return strings.Compare(e.name, name) })
	if !found {
		return entry{}, false
	}
	return l[i], true
}

func (l entryList) has(name string) bool {
	_, found := l.find(name)
	return found
}

// sorted keeps each name once: the system may list a file twice that is replaced meanwhile.
func (l entryList) sorted() entryList {
	slices.SortFunc(l, func(a, b entry) int { return strings.Compare(a.name, b.name) })
	return slices.CompactFunc(l, func(a, b entry) bool { return a.name == b.name })
}

// list lists the folder. Entries that were read before an error are returned with it.
func (f *folder) list() (all entryList, _ error) {
	if f.self == nil {
		return nil, fmt.Errorf("list %q: not opened", f.path)
	}
	for {
		some, err := stall.Call(f.mount(), func() (entryList, error) { return readEntries(f.self) })
		all = append(all, some...)
		if err == io.EOF {
			return all.sorted(), nil
		}
		if err != nil {
			return all.sorted(), err
		}
	}
}

// names is list without the inodes.
func (f *folder) names() ([]string, error) {
	all, err := f.list()
	return all.names(), err
}

// again lists the folder once more.
func (f *folder) again() (entryList, error) {
	if f.self != nil {
		if _, err := stall.Call(f.mount(), func() (int64, error) { return f.self.Seek(0, io.SeekStart) }); err != nil {
			return nil, err
		}
	}
	return f.list()
}

// noteStamps sets f.listed, and reports whether the folder is known to be as it was opened.
func (f *folder) noteStamps() (unchanged bool) {
	f.refresh("")
	info, err := f.stat()
	if err != nil {
		f.listed = stamps{}
		return false
	}
	f.listed = stampsOf(info)
	return f.listed.settledAt(f.opened)
}

// steadyList returns what is in a folder. btrfs leaves out a file that is replaced between the opening
// of its folder and the end of the listing. So a folder that may have changed is listed a second time,
// and the names of both listings count, as do those that arrive during the second.
func (f *folder) steadyList() (entryList, error) {
	all, err := f.list()
	if err != nil || f.noteStamps() {
		return all, err
	}
	arrived := func() []string { return nil }
	if stall.Ask(f.mount(), func() bool { return hidesReplaced(f.self) }) {
		arrived = watchRenames(f)
	}
	more, err := f.again()
	all = append(all, more...).sorted()
	known := all
	defer f.noteStamps()
	for _, name := range arrived() {
		if !known.has(name) {
			all = append(all, entry{name: name})
		}
	}
	return all.sorted(), err
}
