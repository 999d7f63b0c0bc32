package ownstore

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// move takes a seat to another folder, with its votes and shards.
//
// SPEC: A seat is stopped while it is copied, and its old folder learns of the move before the copy may start.
func (e *edit) move(ctx context.Context, seat seats.Seat, to seats.Folder) error {
	e.tell(fmt.Sprintf("moving %s to %s", e.nameOf(seat), to.Path))
	next := e.l
	next.Seats[seat.Number-1].Folder = to.ID
	next.Generation++
	err := e.whileStopped(ctx, e.l, []seats.Seat{seat}, func() error {
		if err := e.copySeat(ctx, seat, next); err != nil {
			return err
		}
		if err := writeLayout(next, e.l.FolderOf(seat)); err != nil {
			return sourceError{err}
		}
		return e.commit(next)
	})
	if isOfBrokenSource(err) {
		return UnmovableError{seat, fmt.Errorf("%s cannot be moved from %s: %w", e.nameOf(seat), e.l.FolderOf(seat).Path, err)}
	}
	if err != nil {
		return fmt.Errorf("move %s: %w", e.nameOf(seat), err)
	}
	e.l = next
	return e.removeMoved()
}

// copySeat makes a stopped seat ready to start in its place in the next layout.
func (e *edit) copySeat(ctx context.Context, seat seats.Seat, next seats.Layout) error {
	moved := next.Seats[seat.Number-1]
	to, dir := next.FolderOf(moved), next.NodeDir(moved)
	c := e.newCopier()
	if err := c.copyTree(ctx, e.l.NodeDir(seat), dir, to); err != nil {
		return err
	}
	if err := e.reviewCopy(ctx, c, map[string]string{mainVolume(e.l, seat): mainVolume(next, moved)}); err != nil {
		return err
	}
	capacity := capacityOf(to)
	if err := errors.Join(nodeconfig.SetCapacity(dir, capacity), noteGiven(dir, nodeconfig.MainVolume, capacity)); err != nil {
		return blame(to, err)
	}
	return blame(to, e.certify(next, moved))
}

// removeMoved deletes the copies that moves have left behind. Only such a copy has the vote key of a seat that is elsewhere.
func (e *edit) removeMoved() (failed error) {
	for _, seat := range Present(e.l) {
		for _, f := range without(e.l, e.l.FolderOf(seat)) {
			if CheckFolder(e.l, f) != nil {
				continue
			}
			if err := e.removeCopy(seat, f); !takesNoWrites(err) { // a broken disk keeps it, and no layout starts it there
				failed = errors.Join(failed, err)
			}
		}
	}
	return failed
}

func (e *edit) removeCopy(seat seats.Seat, f seats.Folder) error {
	left := filepath.Join(f.Dir(), seat.Name())
	if votesAlike(left, e.l.NodeDir(seat)) {
		if err := linkguard.Rename(left, left+".moved"); err != nil {
			return err
		}
	}
	if !exists(left + ".moved") {
		return nil
	}
	return errors.Join(linkguard.RemoveAll(left+".moved"), atomicfile.SyncDir(f.Dir()))
}

func votesAlike(dir, other string) bool {
	a, unread := identity.ReadKeys(dir)
	b, err := identity.ReadKeys(other)
	return unread == nil && err == nil && a.Cert.Vote == b.Cert.Vote
}
