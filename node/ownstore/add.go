package ownstore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/system/linkguard"
	"holdfast/store/seats"
)

// Addition says what one more folder is to hold.
type Addition struct {
	Path     string
	Seats    []int // the numbers of those that move there
	VolumeOf int   // the seat to which it adds space, if none moves; else 0
}

// Add gives the store one more folder. Tell hears of each step. The same call finishes one that was interrupted.
func (s Store) Add(ctx context.Context, a Addition, tell func(string)) error {
	return s.change(ctx, func(l seats.Layout) error {
		if err := CheckExtensible(l); err != nil {
			return err
		}
		e := &edit{Store: s, l: l, tell: tell}
		f, err := e.admit(a.Path, seats.Folder{})
		if err != nil || f.VolumeOf > 0 {
			return err
		}
		for _, seat := range slices.Backward(e.l.Active()) {
			if !slices.Contains(a.Seats, seat.Number) || seat.Folder == f.ID {
				continue
			}
			if err := e.move(ctx, seat, f); err != nil {
				return err
			}
		}
		if len(e.l.In(f)) > 0 || a.VolumeOf == 0 {
			return e.removeMoved()
		}
		return e.addVolume(ctx, f, e.l.Seats[a.VolumeOf-1])
	})
}

// CheckExtensible returns nil if a store has seats, and all are there.
func CheckExtensible(l seats.Layout) error {
	if len(l.Active()) == 0 {
		return errors.New("all seats of the store are handed over")
	}
	return CheckPresent(l)
}

// edit is a change of the folders while it is under way. Each of its steps ends with a layout that works.
type edit struct {
	Store
	l    seats.Layout
	tell func(string)

	reviewer func(context.Context, Gaps) error // see Replacement.Review
	files    files                             // nil for those of the system
}

func (e *edit) save() error {
	e.l.Generation++
	return e.commit(e.l)
}

// without returns the folders of a layout but one.
func without(l seats.Layout, f seats.Folder) []seats.Folder {
	return slices.DeleteFunc(slices.Clone(l.Folders), func(other seats.Folder) bool { return other.ID == f.ID })
}

// Candidate returns the folder that a path is or would become, or why it cannot. The path may be that of a folder
// which is leaving. It leaves nothing there.
func (s Store) Candidate(l seats.Layout, path string, leaving seats.Folder) (seats.Folder, error) {
	staying := l
	staying.Folders = without(l, leaving)
	if f, found := FolderAt(staying, path); found {
		isTaken := f.VolumeOf > 0 && leaving.ID != "" || leaving.VolumeOf > 0 && len(l.In(f)) > 0
		if isTaken {
			return f, fmt.Errorf("%s %w: the store uses it already", f.Path, ErrUnfit)
		}
		return f, CheckFolder(l, f)
	}
	if err := checkVacant(path); err != nil && !wasBegun(l, seats.Folder{Path: path}) {
		return seats.Folder{}, err
	}
	if err := s.checkFit(staying, path); err != nil {
		return seats.Folder{}, err
	}
	return newFolder(l, path), nil
}

// admit makes a path a folder of the store, unless it is one.
func (e *edit) admit(path string, leaving seats.Folder) (seats.Folder, error) {
	f, err := e.Candidate(e.l, path, leaving)
	if _, isKnown := e.l.Folder(f.ID); err != nil || isKnown {
		return f, err
	}
	if wasBegun(e.l, f) {
		if err := linkguard.RemoveAll(f.Dir()); err != nil {
			return f, err
		}
	}
	if err := e.furnish(e.l, f); err != nil {
		return f, blame(f, err)
	}
	e.l.Folders = append(e.l.Folders, f)
	return f, e.save()
}

// wasBegun reports whether an interrupted admit has left its files at a folder's path. They hold no data.
func wasBegun(l seats.Layout, f seats.Folder) bool {
	found, err := seats.ReadFile(f.Dir())
	_, wasAdmitted := found.Folder(found.Here)
	holdsData := hasRun(f) || exists(volumePath(f))
	return err == nil && found.Store == l.Store && !wasAdmitted && !holdsData
}

func (e *edit) addVolume(ctx context.Context, f seats.Folder, seat seats.Seat) error {
	e.tell(fmt.Sprintf("adding the space of %s to %s", f.Path, e.nameOf(seat)))
	return e.whileStopped(ctx, e.l, []seats.Seat{seat}, func() error {
		f.VolumeOf = seat.Number
		e.l.Folders = append(without(e.l, f), f)
		return e.save()
	})
}

// nameOf is what the owner is told that a seat is.
func (e *edit) nameOf(seat seats.Seat) string {
	return e.Terms.Of(seat.Name(), fmt.Sprintf("part %d of the store", seat.Number))
}
