package ownstore

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/store/seats"
)

// Replacement says which folder is to take another's place.
type Replacement struct {
	Old  seats.Folder
	Path string       // of the new folder; that of the old one if it is gone
	Lost []seats.Seat // those of Old that are remade, without their votes; the others are moved

	To map[int]seats.Folder // by number, the seats that go to a folder which the store has, and not to Path

	// Review returns nil if the replacement may go on with gaps in its copy. It is called while the copied seats are
	// stopped, and before they leave Old. If it is nil, any gap is ErrGaps.
	Review func(context.Context, Gaps) error
}

// targetOf returns where a seat goes, given the folder at Path.
func (r Replacement) targetOf(seat seats.Seat, successor seats.Folder) seats.Folder {
	if f, found := r.To[seat.Number]; found {
		return f
	}
	return successor
}

// Replace takes a folder out of the store for good. It leaves what a lost seat has there untouched. A remade seat votes
// once a charter has its new key. The same call finishes one that was interrupted. The error may be a NewDiskError or
// an UnmovableError.
func (s Store) Replace(ctx context.Context, r Replacement, tell func(string)) error {
	return s.change(ctx, func(l seats.Layout) error {
		return (&edit{Store: s, l: l, tell: tell, reviewer: r.Review}).replace(ctx, r)
	})
}

func (e *edit) replace(ctx context.Context, r Replacement) error {
	if _, isCurrent := e.l.Folder(r.Old.ID); !isCurrent {
		return nil
	}
	f, err := e.admit(r.Path, r.Old)
	if err != nil {
		return err
	}
	if r.Old.VolumeOf > 0 {
		return e.replaceVolume(ctx, r.Old, f)
	}
	if err := e.vacate(ctx, r, f); err != nil {
		return err
	}
	if err := e.removeMoved(); err != nil { // an interrupted move may have left its original
		return err
	}
	if len(r.Lost) == 0 {
		if err := e.removeKeys(r.Old); err != nil {
			return err
		}
	}
	return e.drop(r.Old, f)
}

// vacate takes all seats out of a folder. The moves come first, since they give nothing up.
func (e *edit) vacate(ctx context.Context, r Replacement, successor seats.Folder) error {
	var lost []seats.Seat // in their new folders
	for _, seat := range e.l.In(r.Old) {
		to := r.targetOf(seat, successor)
		if _, isCurrent := e.l.Folder(to.ID); !isCurrent {
			return fmt.Errorf("the folder in %s %w", to.Path, ErrSuperseded)
		}
		if err := CheckFolder(e.l, to); err != nil {
			return err
		}
		if slices.ContainsFunc(r.Lost, func(one seats.Seat) bool { return one.Number == seat.Number }) {
			seat.Folder = to.ID
			lost = append(lost, seat)
		} else if err := e.move(ctx, seat, to); err != nil {
			return err
		}
	}
	if len(lost) == 0 {
		return nil
	}
	return e.remake(ctx, r.Old, lost)
}

// replaceVolume carries the shards over if they are there. Otherwise the seat reports them as lost, and they are rebuilt.
func (e *edit) replaceVolume(ctx context.Context, old, f seats.Folder) error {
	seat := e.l.Seats[old.VolumeOf-1]
	e.tell(fmt.Sprintf("giving %s the space of %s", e.nameOf(seat), f.Path))
	return e.whileStopped(ctx, e.l, []seats.Seat{seat}, func() error {
		if err := e.carryVolume(ctx, seat, old, f); err != nil {
			return err
		}
		if err := e.removeKeys(old); err != nil {
			return err
		}
		f.VolumeOf = seat.Number
		e.l.Folders = append(without(e.l, f), f)
		return e.drop(old, f)
	})
}

// removeKeys takes the seats' keys off a working disk that leaves the store, and may be given away.
func (e *edit) removeKeys(old seats.Folder) error {
	if CheckFolder(e.l, old) != nil {
		return nil
	}
	err := errors.Join(linkguard.RemoveAll(filepath.Join(old.Dir(), keysName)), atomicfile.SyncDir(old.Dir()))
	if takesNoWrites(err) { // it leaves as a dead disk
		return nil
	}
	return err
}

// drop takes a folder without active seats out of the layout.
func (e *edit) drop(old, successor seats.Folder) error {
	for i, retired := range e.l.Seats {
		if retired.Folder == old.ID {
			e.l.Seats[i].Folder = successor.ID
		}
	}
	e.l.Folders = without(e.l, old)
	e.l.Replaced = append(e.l.Replaced, old.Path)
	return e.save()
}
