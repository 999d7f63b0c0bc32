package ownstore

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/node/participants"
	"holdfast/store/seats"
)

// Replacement says which folder is to take another's place.
type Replacement struct {
	Old  seats.Folder
	Path string       // of the new folder; that of the old one if it is gone
	Lost []seats.Seat // those of Old that are remade, without their votes; the others are moved

	To map[int]seats.Folder // by number, the seats that go to a folder which the store has, and not to Path
}

// targetOf returns where a seat goes, given the folder at Path.
func (r Replacement) targetOf(seat seats.Seat, successor seats.Folder) seats.Folder {
	if f, found := r.To[seat.Number]; found {
		return f
	}
	return successor
}

// Replace takes a folder out of the store for good. It leaves what a lost seat has there untouched. A remade seat votes
// once a charter has its new key. The same call finishes one that was interrupted.
func (s Store) Replace(ctx context.Context, r Replacement, tell func(string)) error {
	return s.change(ctx, func(l seats.Layout) error {
		if _, isCurrent := l.Folder(r.Old.ID); !isCurrent {
			return nil
		}
		e := &edit{Store: s, l: l, tell: tell}
		f, err := e.admit(r.Path, r.Old)
		if err != nil {
			return err
		}
		for _, seat := range l.In(r.Old) {
			step := e.move
			if slices.ContainsFunc(r.Lost, func(lost seats.Seat) bool { return lost.Number == seat.Number }) {
				step = e.remake
			}
			to := r.targetOf(seat, f)
			if _, isCurrent := e.l.Folder(to.ID); !isCurrent {
				return fmt.Errorf("the folder in %s %w", to.Path, ErrSuperseded)
			}
			if err := CheckFolder(e.l, to); err != nil {
				return err
			}
			if err := step(ctx, seat, to); err != nil {
				return err
			}
		}
		if r.Old.VolumeOf > 0 {
			return e.replaceVolume(ctx, r.Old, f)
		}
		if len(r.Lost) == 0 {
			if err := e.removeKeys(r.Old); err != nil {
				return err
			}
		}
		return e.drop(r.Old, f)
	})
}

// remake gives a seat a new node in another folder. Its operator and node keys stay, so it is the same member.
func (e *edit) remake(ctx context.Context, seat seats.Seat, to seats.Folder) error {
	e.tell(fmt.Sprintf("making %s anew in %s", e.nameOf(seat), to.Path))
	list, err := e.participants(e.l)
	if err != nil {
		return err
	}
	old, oldDir := e.l.FolderOf(seat), e.l.NodeDir(seat)
	return e.whileStopped(ctx, e.l, []seats.Seat{seat}, func() error {
		seat.Folder = to.ID
		e.l.Seats[seat.Number-1] = seat
		e.l.Generation++
		e.l.Losses = append(e.l.Losses, randomID(8))
		dir := e.l.NodeDir(seat)
		if exists(dir) { // from an interrupted move; it may have the last copy of some shards
			if err := linkguard.Rename(dir, dir+".unused-"+randomID(4)); err != nil {
				return err
			}
		}
		_ = linkguard.Remove(e.stampFile(seat)) // there may be none
		if err := e.makeNode(e.l, seat); err != nil {
			return err
		}
		if err := errors.Join(participants.Install(dir, list), copyOrders(e.l, seat)); err != nil {
			return err
		}
		if dir != oldDir && CheckFolder(e.l, old) == nil {
			if err := e.salvageShards(ctx, oldDir, dir); err != nil {
				return errors.Join(err, linkguard.RemoveAll(dir)) // the next run begins anew
			}
		}
		return e.commit(e.l)
	})
}

// replaceVolume carries the shards over if they are there. Otherwise the seat reports them as lost, and they are rebuilt.
func (e *edit) replaceVolume(ctx context.Context, old, f seats.Folder) error {
	seat := e.l.Seats[old.VolumeOf-1]
	e.tell(fmt.Sprintf("giving %s the space of %s", e.nameOf(seat), f.Path))
	return e.whileStopped(ctx, e.l, []seats.Seat{seat}, func() error {
		if CheckFolder(e.l, old) == nil && exists(volumePath(old)) {
			if err := e.copyTree(ctx, volumePath(old), volumePath(f)); err != nil {
				return err
			}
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
