package ownstore

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/internal/system/linkguard"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// ErrNeeded refuses to free a seat that some vault still needs.
var ErrNeeded = errors.New("the seat is still needed")

// Free retires a seat and deletes its shards. Its keys and the drain's receipt stay. It can be repeated.
//
// SPEC: Space is freed only by a finished drain of every vault on that seat.
func (s Store) Free(ctx context.Context, l seats.Layout, seat seats.Seat) error {
	if err := CheckFolder(l, l.FolderOf(seat)); err != nil {
		return err
	}
	if !seat.Retired {
		if err := checkDrained(ctx, l.NodeDir(seat)); err != nil {
			return err
		}
		if err := s.Retire(ctx, seat.Number); err != nil {
			return err
		}
	}
	err := linkguard.RemoveAll(filepath.Join(l.NodeDir(seat), nodeconfig.VolumeName))
	for _, f := range volumeFolders(l, seat) {
		err = errors.Join(err, linkguard.RemoveAll(volumePath(f)))
	}
	return err
}

func checkDrained(ctx context.Context, dir string) error {
	now, err := node.Ask(ctx, dir)
	switch {
	case err != nil:
		return err
	case now.Drain == nil || !now.Drain.Left():
		return fmt.Errorf("%w: its drain has not finished", ErrNeeded)
	case len(now.Drain.Without) > 0:
		return fmt.Errorf("%w: its drain has left out vault %s", ErrNeeded, now.Drain.Without[0])
	}
	return nil
}
