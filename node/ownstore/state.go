package ownstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"holdfast/internal/fan"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/linkguard"
	"holdfast/node"
	"holdfast/store/probe"
	"holdfast/store/seats"
)

// errStarting is the state of a seat that is expected to answer soon.
var errStarting = errors.New("is not running")

// noteFailure tells other processes why a seat does not start, or why its disk takes no writes. Nil takes that back.
func (s Store) noteFailure(seat seats.Seat, err error) {
	if err == nil {
		_ = seats.NoteFailure(s.Home, seat, nil) // there is usually none
		return
	}
	if s.failureOf(seat) != err.Error() {
		s.log().Error("a seat does not work", "seat", seat.Name(), "error", err)
		unwritten := seats.NoteFailure(s.Home, seat, err) // without it, commands wait longer
		if unwritten != nil && diskfault.Of(err).LacksRoom() {
			_ = linkguard.WriteFile(seats.FailureFile(s.Home, seat), nil, 0o600) // an empty file needs no block
		}
	}
}

// failureOf returns why a seat does not start. An empty note means that the disk had no room for the reason.
func (s Store) failureOf(seat seats.Seat) string {
	if note, err := os.Lstat(seats.FailureFile(s.Home, seat)); err == nil && note.Size() == 0 {
		return "the disk is full"
	}
	return seats.Failure(s.Home, seat)
}

// Check returns nil if a seat's node runs and serves, and else why not.
func (s Store) Check(ctx context.Context, l seats.Layout, seat seats.Seat) error {
	if err := checkSeat(l, seat); err != nil {
		return err
	}
	who := seat.Name() + " in " + l.FolderOf(seat).Path
	switch err := node.Ready(ctx, l.NodeDir(seat)); {
	case err == nil:
		return nil
	case errors.Is(err, node.ErrNotReady) && strings.Contains(err.Error(), probe.ErrWaits.Error()): // its disk is spinning up
		return fmt.Errorf("%s %w", who, errStarting)
	case errors.Is(err, node.ErrNotReady):
		return fmt.Errorf("%s: %w", who, err)
	case isHeld(s.file(pauseLock(seat))):
		return fmt.Errorf("%s is stopped while the store is being changed", who)
	case s.failureOf(seat) != "":
		return fmt.Errorf("%s does not work: %s", who, s.failureOf(seat))
	}
	return fmt.Errorf("%s %w", who, errStarting)
}

// troubles returns what is wrong with the seats and with the folders that add space.
func (s Store) troubles(ctx context.Context, l seats.Layout) []error {
	all := fan.Map(l.Active(), fan.All, func(seat seats.Seat) error { return s.Check(ctx, l, seat) })
	for _, f := range l.Folders {
		if f.VolumeOf > 0 && !l.Seats[f.VolumeOf-1].Retired {
			all = append(all, CheckFolder(l, f))
		}
	}
	return slices.DeleteFunc(all, func(err error) bool { return err == nil })
}

// Runs reports whether a process runs the nodes, or is about to.
func (s Store) Runs() bool { return isHeld(s.file(hostLock)) || isHeld(s.file(serviceLock)) }
