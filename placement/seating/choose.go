package seating

import (
	"iter"
	"slices"

	"holdfast/placement/holdings"
	"holdfast/store/seats"
)

// This file holds which layout follows when a disk is added or replaced.
//
// Among the layouts that keep today's promise, the one with the most free space is chosen.

// Choice is a layout with what it offers.
type Choice struct {
	seats.Layout
	Room    int64 // for more data
	Promise holdings.Promise
}

// Today is the choice to change nothing.
func (s Store) Today() Choice { return s.choiceOf(s.Layout) }

func (s Store) choiceOf(l seats.Layout) Choice { return Choice{l, s.Room(l), holdings.PromiseOf(l)} }

// Add chooses the seats that move to a folder, or else the one to which it adds space.
func (s Store) Add(f seats.Folder) Choice {
	if f.VolumeOf > 0 {
		return s.Today()
	}
	var all []Choice
	for group := range groupsOf(slices.DeleteFunc(s.Active(), func(seat seats.Seat) bool { return seat.Folder == f.ID })) {
		next := s.Layout
		for _, seat := range group {
			next.Seats[seat.Number-1].Folder = f.ID
		}
		if len(next.In(f)) > 0 {
			all = append(all, s.choiceOf(next))
		}
	}
	if len(s.In(f)) == 0 {
		for _, seat := range s.Active() {
			all = append(all, s.choiceOf(withVolume(s.Layout, f, seat.Number)))
		}
	}
	return s.best(all, f)
}

// Replace chooses a folder for each seat of one that leaves. F is the one that the owner has named.
func (s Store) Replace(old, f seats.Folder) Choice {
	rest := s.Layout
	rest.Folders = slices.DeleteFunc(slices.Clone(s.Folders), func(other seats.Folder) bool { return other.ID == old.ID })
	if old.VolumeOf > 0 {
		return s.choiceOf(withVolume(rest, f, old.VolumeOf))
	}
	layouts := []seats.Layout{rest}
	for _, seat := range s.In(old) {
		var further []seats.Layout
		for _, to := range rest.Folders {
			if isOpen := to.VolumeOf == 0 && s.Spaces[to.ID] != (Space{}); !isOpen && to.ID != f.ID {
				continue
			}
			for _, next := range layouts {
				next.Seats[seat.Number-1].Folder = to.ID
				further = append(further, next)
			}
		}
		layouts = further
	}
	var all []Choice
	for _, next := range layouts {
		all = append(all, s.choiceOf(next))
	}
	return s.best(all, f)
}

func withVolume(l seats.Layout, f seats.Folder, seat int) seats.Layout {
	l.Folders = slices.Clone(l.Folders)
	l.Folders[slices.IndexFunc(l.Folders, func(other seats.Folder) bool { return other.ID == f.ID })].VolumeOf = seat
	return l
}

// groupsOf yields every subset, the empty one first.
func groupsOf(all []seats.Seat) iter.Seq[[]seats.Seat] {
	return func(yield func([]seats.Seat) bool) {
		for bits := range 1 << len(all) {
			var group []seats.Seat
			for i, seat := range all {
				if bits>>i&1 == 1 {
					group = append(group, seat)
				}
			}
			if !yield(group) {
				return
			}
		}
	}
}

// best applies its rules in their order. A rule that no choice meets is passed over.
func (s Store) best(all []Choice, named seats.Folder) Choice {
	today := holdings.PromiseOf(s.Layout)
	all = preferring(all, func(c Choice) bool { return c.Promise.Keeps(today) })
	all = preferring(all, func(c Choice) bool { return c.Promise.DisksMayFail >= today.DisksMayFail })
	all = preferring(all, func(c Choice) bool { return c.Promise.DisksMayFail > 0 || today.DisksMayFail == 0 })
	all = preferring(all, func(c Choice) bool { return s.fits(c.Layout) })
	all = preferring(all, func(c Choice) bool { return len(c.In(named)) > 0 || s.moves(c) == 0 })
	// A layout that survives more disks comes first, if it leaves half as much room, or enough for the data to double and at least 1 GiB.
	enough := min(mostRoom(all)/2, max(s.stored(), 1<<30))
	all = preferring(all, func(c Choice) bool { return c.Promise.DisksMayFail > today.DisksMayFail && c.Room >= enough })
	most := mostRoom(all)
	all = preferring(all, func(c Choice) bool { return c.Room >= most-most/20 }) // so little is not worth a move
	return slices.MinFunc(all, func(a, b Choice) int { return slices.Compare(s.costs(a, named), s.costs(b, named)) })
}

func preferring(all []Choice, isGood func(Choice) bool) []Choice {
	if !slices.ContainsFunc(all, isGood) {
		return all
	}
	return slices.DeleteFunc(all, func(c Choice) bool { return !isGood(c) })
}

func mostRoom(all []Choice) (most int64) {
	for _, c := range all {
		most = max(most, c.Room)
	}
	return most
}

// stored returns the size of the data.
func (s Store) stored() int64 { return slices.Max(s.Sizes[:]) * seats.Readable }

func (s Store) moves(c Choice) int { return len(s.Moving(c)) }

// Moving returns the seats that a choice puts into another folder, as they will be.
func (s Store) Moving(c Choice) []seats.Seat {
	return slices.DeleteFunc(c.Active(), func(seat seats.Seat) bool { return seat.Folder == s.Seats[seat.Number-1].Folder })
}

// costs orders the choices that have the same room, by the weightiest figure first.
func (s Store) costs(c Choice, named seats.Folder) []int64 {
	var onDisks, inFolders, strays, exposed, volumeRoom, numbers int64
	for _, seat := range c.Active() {
		own := c.FolderOf(seat)
		onDisks += int64(len(c.OnDisk(own.Disk)))
		inFolders += int64(len(c.In(own)))
	}
	for _, seat := range s.Moving(c) {
		numbers -= int64(seat.Number)
		if seat.Folder != named.ID {
			strays++
		}
	}
	if f, _ := c.Folder(named.ID); f.VolumeOf > 0 {
		seat := s.Seats[f.VolumeOf-1]
		volumeRoom = s.reach(s.Layout, []seats.Seat{seat}, s.free(s.Layout))
		if !slices.ContainsFunc(s.Folders, func(used seats.Folder) bool { return used.Disk == f.Disk && uses(seat, used) }) {
			exposed = 1 // the loss of that disk would harm one more seat
		}
	}
	return []int64{-int64(c.Promise.DisksMayFail), onDisks, strays, inFolders, int64(s.moves(c)), exposed, volumeRoom, numbers}
}
