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
	moved := next.Seats[seat.Number-1]
	err := e.whileStopped(ctx, e.l, []seats.Seat{seat}, func() error {
		if err := e.copyTree(ctx, e.l.NodeDir(seat), next.NodeDir(moved)); err != nil {
			return err
		}
		dir, capacity := next.NodeDir(moved), capacityOf(to)
		if err := errors.Join(nodeconfig.SetCapacity(dir, capacity), noteGiven(dir, nodeconfig.MainVolume, capacity)); err != nil {
			return err
		}
		if err := e.certify(next, moved); err != nil {
			return err
		}
		if err := writeLayout(next, e.l.FolderOf(seat)); err != nil {
			return err
		}
		return e.commit(next)
	})
	if err != nil {
		return fmt.Errorf("move %s: %w", seat.Name(), err)
	}
	e.l = next
	return e.removeMoved()
}

// removeMoved deletes the copies that moves have left behind. Only such a copy has the vote key of a seat that is elsewhere.
func (e *edit) removeMoved() (err error) {
	for _, seat := range Present(e.l) {
		for _, f := range without(e.l, e.l.FolderOf(seat)) {
			if CheckFolder(e.l, f) != nil {
				continue
			}
			left := filepath.Join(f.Dir(), seat.Name())
			if votesAlike(left, e.l.NodeDir(seat)) {
				err = errors.Join(err, linkguard.Rename(left, left+".moved"))
			}
			if exists(left + ".moved") {
				err = errors.Join(err, linkguard.RemoveAll(left+".moved"), atomicfile.SyncDir(f.Dir()))
			}
		}
	}
	return err
}

func votesAlike(dir, other string) bool {
	a, unread := identity.ReadKeys(dir)
	b, err := identity.ReadKeys(other)
	return unread == nil && err == nil && a.Cert.Vote == b.Cert.Vote
}
