package ownstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/p2p/network/pass"
	"holdfast/placement/holdings"
	"holdfast/store/seats"
)

// ErrWorks refuses to give up a store whose data can still be read.
var ErrWorks = errors.New("the store's data can still be read")

// formerName is the folder with one home for each store that was given up. It lies in the home's folder for the store,
// which no backup takes.
const formerName = "former"

// FormerHome returns where GiveUp keeps what this machine knew of a store. It can be used as a HOLDFAST_HOME.
func (s Store) FormerHome(l seats.Layout) string { return filepath.Join(s.file(formerName), l.Store) }

// FormerHomes lists those of all stores that were given up.
func (s Store) FormerHomes() (homes []string) {
	entries, _ := os.ReadDir(s.file(formerName)) // there is usually none
	for _, e := range entries {
		homes = append(homes, filepath.Join(s.file(formerName), e.Name()))
	}
	return homes
}

// CheckGone returns nil if too few seats are left to read anything. The error may be ErrWorks.
//
// SPEC: A store is given up only while fewer than two of its seats are left, and nothing of it is deleted.
func CheckGone(l seats.Layout) error {
	present := Present(l)
	switch handedOver := seats.Count - len(l.Active()); {
	case holdings.Seats{Stopped: len(present)}.CanBeRead():
		return fmt.Errorf("%w from %s", ErrWorks, l.FolderOf(present[0]).Path)
	case holdings.Seats{Stopped: len(present), Elsewhere: handedOver}.CanBeRead():
		return fmt.Errorf("%w from the machines that have taken over its seats", ErrWorks)
	}
	return nil
}

// PlanAnew is Plan for the time after GiveUp.
func (s Store) PlanAnew(paths []string) (Plan, error) { return s.planNew(paths) }

// GiveUp stops a store whose disks are gone, and moves its layout, its keys and the pass of its network to FormerHome.
// The home can then make a new store. Before is called while no node runs, and may be nil. GiveUp can be repeated after
// a crash.
func (s Store) GiveUp(ctx context.Context, before func(formerHome string) error) error {
	return s.change(ctx, func(l seats.Layout) error {
		if err := CheckGone(l); err != nil {
			return err
		}
		if err := s.Stop(ctx); err != nil {
			return err
		}
		former := s.FormerHome(l)
		kept := seats.HomeDir(former)
		if err := atomicfile.MkdirAll(kept, 0o700); err != nil {
			return err
		}
		if before != nil {
			if err := before(former); err != nil {
				return err
			}
		}
		for _, move := range [][2]string{
			{filepath.Join(s.Home, pass.Folder), filepath.Join(former, pass.Folder)},
			{s.file(keysName), filepath.Join(kept, keysName)},
			{s.file(seats.FileName), filepath.Join(kept, seats.FileName)}, // last: with it, the home still has the store
		} {
			if err := moveIfThere(move[0], move[1]); err != nil {
				return fmt.Errorf("set the store aside: %w", err)
			}
		}
		return nil
	})
}

func moveIfThere(from, to string) error {
	if err := linkguard.Rename(from, to); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(atomicfile.SyncDir(filepath.Dir(to)), atomicfile.SyncDir(filepath.Dir(from)))
}
