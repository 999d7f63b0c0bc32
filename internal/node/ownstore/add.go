package ownstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"holdfast/internal/format/seats"
)

// Add gives the store one more folder. Seats move there until they are evenly spread; if none has to, the folder adds
// space to a seat. Tell hears of each step. The same call finishes one that was interrupted.
func (s Store) Add(ctx context.Context, path string, tell func(string)) error {
	return s.change(ctx, func(l seats.Layout) error {
		for _, seat := range l.Active() {
			if err := checkSeat(l, seat); err != nil {
				return err
			}
		}
		if len(l.Active()) == 0 {
			return errors.New("all seats of the store are handed over")
		}
		e := &edit{Store: s, l: l, tell: tell}
		f, err := e.admit(path, seats.Folder{})
		if err != nil || f.VolumeOf > 0 {
			return err
		}
		for seat, found := nextToMove(e.l, f); found; seat, found = nextToMove(e.l, f) {
			if err := e.move(ctx, seat, f); err != nil {
				return err
			}
		}
		if len(e.l.In(f)) > 0 {
			return e.removeMoved()
		}
		return e.addVolume(ctx, f)
	})
}

// edit is a change of the folders while it is under way. Each of its steps ends with a layout that works.
type edit struct {
	Store
	l    seats.Layout
	tell func(string)
}

func (e *edit) save() error {
	e.l.Generation++
	return e.commit(e.l)
}

// without returns the folders of a layout but one.
func without(l seats.Layout, f seats.Folder) []seats.Folder {
	return slices.DeleteFunc(slices.Clone(l.Folders), func(other seats.Folder) bool { return other.ID == f.ID })
}

// admit makes a path a folder of the store, unless it is one. It may be the path of a folder that is leaving.
func (e *edit) admit(path string, leaving seats.Folder) (seats.Folder, error) {
	staying := e.l
	staying.Folders = without(e.l, leaving)
	if f, found := FolderAt(staying, path); found {
		return f, CheckFolder(e.l, f)
	}
	if err := e.checkFit(staying, path); err != nil {
		return seats.Folder{}, err
	}
	f := newFolder(e.l, path)
	if e.wasBegun(f) {
		if err := os.RemoveAll(f.Dir()); err != nil {
			return f, err
		}
	}
	if err := checkVacant(path); err != nil {
		return f, err
	}
	if err := e.furnish(e.l, f); err != nil {
		return f, err
	}
	e.l.Folders = append(e.l.Folders, f)
	return f, e.save()
}

// wasBegun reports whether an interrupted admit has left its files at a folder's path. They hold no data.
func (e *edit) wasBegun(f seats.Folder) bool {
	found, err := seats.ReadFile(f.Dir())
	_, wasAdmitted := found.Folder(found.Here)
	holdsData := hasRun(f) || exists(volumePath(f))
	return err == nil && found.Store == e.l.Store && !wasAdmitted && !holdsData
}

// nextToMove returns a seat whose move to a folder spreads the seats more evenly: over the disks, or else over the
// folders of one disk.
func nextToMove(l seats.Layout, to seats.Folder) (seats.Seat, bool) {
	crowded := slices.DeleteFunc(l.Active(), func(seat seats.Seat) bool {
		from := l.FolderOf(seat)
		if from.Disk == to.Disk {
			return len(l.In(from)) <= len(l.In(to))+1
		}
		return len(l.OnDisk(from.Disk)) <= len(l.OnDisk(to.Disk))+1
	})
	if len(crowded) == 0 {
		return seats.Seat{}, false
	}
	return slices.MaxFunc(crowded, func(a, b seats.Seat) int {
		return cmp.Or(compareLoad(l, l.FolderOf(a), l.FolderOf(b)), a.Number-b.Number)
	}), true
}

// usersOf returns the seats that have data on a disk.
func usersOf(l seats.Layout, disk int) []seats.Seat {
	return slices.DeleteFunc(l.Active(), func(seat seats.Seat) bool {
		hasVolume := slices.ContainsFunc(l.Folders, func(f seats.Folder) bool { return f.Disk == disk && f.VolumeOf == seat.Number })
		return l.FolderOf(seat).Disk != disk && !hasVolume
	})
}

// addVolume prefers a seat that uses the disk already, so that the loss of that disk harms no further seat.
func (e *edit) addVolume(ctx context.Context, f seats.Folder) error {
	among := usersOf(e.l, f.Disk)
	if len(among) == 0 {
		among = e.l.Active()
	}
	seat := smallestSeat(e.l, among)
	e.tell(fmt.Sprintf("adding the space of %s to %s", f.Path, seat.Name()))
	return e.whileStopped(ctx, e.l, []seats.Seat{seat}, func() error {
		f.VolumeOf = seat.Number
		e.l.Folders = append(without(e.l, f), f)
		return e.save()
	})
}
