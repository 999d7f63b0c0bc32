package ownstore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/system/linkguard"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/store/seats"
)

// remake gives the lost seats of a folder new nodes in the folders that they name. Their operator and node keys stay, so
// they are the same members. One commit gives all of them up, so a failure before it gives up none.
func (e *edit) remake(ctx context.Context, old seats.Folder, lost []seats.Seat) error {
	next := e.l
	next.Losses = slices.Clone(next.Losses)
	for _, seat := range lost {
		next.Seats[seat.Number-1] = seat
		next.Generation++
		next.Losses = append(next.Losses, randomID(8))
	}
	var fresh []string // places that no earlier run has written to
	stopping := make([]seats.Seat, len(lost))
	for i, seat := range lost {
		stopping[i] = e.l.Seats[seat.Number-1]
		if !exists(next.NodeDir(seat)) {
			fresh = append(fresh, next.NodeDir(seat))
		}
	}
	return e.whileStopped(ctx, e.l, stopping, func() error {
		c := e.newCopier()
		if err := e.prepareSeats(ctx, c, old, next, lost); err != nil {
			return errors.Join(err, discardUnlessLast(c, fresh))
		}
		for _, seat := range lost {
			_ = linkguard.Remove(e.stampFile(seat)) // there may be none
		}
		e.l = next
		return e.commit(next)
	})
}

// prepareSeats makes lost seats in their places in the next layout, copies their data there, and has the gaps reviewed.
func (e *edit) prepareSeats(ctx context.Context, c *copier, old seats.Folder, next seats.Layout, lost []seats.Seat) error {
	list, err := e.participants(e.l)
	if err != nil {
		return err
	}
	isThere := CheckFolder(e.l, old) == nil
	copies := map[string]string{}
	for _, seat := range lost {
		to := next.FolderOf(seat)
		e.tell(fmt.Sprintf("making %s anew in %s", e.nameOf(seat), to.Path))
		if err := e.makeSeat(next, seat, list); err != nil {
			return blame(to, err)
		}
		if !isThere {
			continue
		}
		volume := mainVolume(e.l, e.l.Seats[seat.Number-1])
		copies[volume] = mainVolume(next, seat)
		if err := c.salvage(ctx, volume, copies[volume]); err != nil {
			return blame(to, err)
		}
	}
	if !isThere {
		return e.review(ctx, Gaps{Unknown: true, Logs: true})
	}
	return e.reviewCopy(ctx, c, copies)
}

// makeSeat makes a node that has only the data which an interrupted move or remaking has left in its place. That may be
// the last copy.
func (e *edit) makeSeat(next seats.Layout, seat seats.Seat, list *network.List) error {
	dir := next.NodeDir(seat)
	if err := setAreasAside(dir); err != nil {
		return err
	}
	if err := e.makeNode(next, seat); err != nil {
		return err
	}
	if err := errors.Join(participants.Install(dir, list), copyOrders(next, seat)); err != nil {
		return err
	}
	return putAreasBack(dir)
}

// discardUnlessLast frees the room of unfinished copies, unless their source has shown that it is failing.
func discardUnlessLast(c *copier, dirs []string) (err error) {
	if c.hasGaps() {
		return nil
	}
	for _, dir := range dirs {
		err = errors.Join(err, linkguard.RemoveAll(dir))
	}
	return err
}
