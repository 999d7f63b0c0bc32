package ownstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// Apply makes a store on some folders, or lets the home use the one that they hold. It starts no node.
// It can be repeated, also after a crash.
func (s Store) Apply(ctx context.Context, paths []string) (Plan, error) {
	if err := atomicfile.MkdirAll(seats.HomeDir(s.Home), 0o700); err != nil {
		return Plan{}, err
	}
	unlock, err := s.lock(ctx, changeLock, patience)
	if err != nil {
		return Plan{}, err
	}
	defer unlock()
	p, err := s.Plan(paths)
	switch {
	case err != nil:
	case p.New:
		p.Layout, err = s.create(p.Layout)
	case p.Adopted:
		err = s.fetchKeys(p.Layout)
	}
	if err == nil {
		err = s.commit(p.Layout)
	}
	if err != nil {
		return p, err
	}
	return p, s.enter(p.Layout)
}

// unfinished returns the folders that a creation was filling when it was cut off. No node has run there.
func (s Store) unfinished() seats.Layout {
	f, err := seats.ReadFile(seats.HomeDir(s.Home))
	if err != nil || f.Generation > 0 {
		return seats.Layout{}
	}
	f.Folders = slices.DeleteFunc(f.Folders, func(one seats.Folder) bool { return !exists(one.Mark()) || hasRun(one) })
	return f.Layout
}

func hasRun(f seats.Folder) bool {
	marks, _ := fs.Glob(os.DirFS(f.Dir()), "*/"+nodeconfig.VolumeName+"/"+nodeconfig.LedgerMark) // the pattern is valid
	return len(marks) > 0
}

// create returns the layout whose commit finishes the store.
func (s Store) create(l seats.Layout) (_ seats.Layout, err error) {
	for _, f := range s.unfinished().Folders {
		if err := linkguard.RemoveAll(f.Dir()); err != nil {
			return l, err
		}
	}
	for i := range l.Seats {
		if l.Seats[i].Port, err = freePort(l); err != nil {
			return l, err
		}
	}
	if err := errors.Join(s.makeKeys(), seats.File{Layout: l}.Write(seats.HomeDir(s.Home))); err != nil {
		return l, err
	}
	if err := errors.Join(fan.Map(l.Folders, fan.All, func(f seats.Folder) error { return s.furnish(l, f) })...); err != nil {
		return l, err
	}
	if err := errors.Join(fan.Map(l.Active(), fan.All, func(seat seats.Seat) error { return s.makeNode(l, seat) })...); err != nil {
		return l, err
	}
	l.Generation = 1
	return l, s.found(l)
}

// fetchKeys takes the keys from the first folder that has them intact.
func (s Store) fetchKeys(l seats.Layout) (failed error) {
	for _, f := range l.Folders {
		err := CheckFolder(l, f)
		if err == nil {
			err = s.keysFrom(f)
		}
		if err == nil {
			return nil
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

func (s Store) keysFrom(f seats.Folder) error {
	for _, k := range allKeys() {
		if _, _, err := identity.ReadKeyFile(k.in(f.Dir()), k.kind); err != nil {
			return ObstacleError{f.Path, fmt.Errorf("%s %w: %w", f.Path, ErrDamaged, err)}
		}
	}
	return copyKeys(f.Dir(), seats.HomeDir(s.Home))
}
