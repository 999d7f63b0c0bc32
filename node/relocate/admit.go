package relocate

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/internal/system/atomicfile"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
)

// This file holds which folders a move may write to: those that were empty when it began, until the node can run there.

// ErrArrived says that the move is over, so the old folder has nothing more to give.
var ErrArrived = errors.New("the node has already moved")

// admit returns the arrival that a sender may fill. It changes nothing.
func admit(dir string, h hello) (*arrival, error) {
	if h.Version != version || len(h.Volumes) > nodeconfig.MaxVolumes {
		return nil, fmt.Errorf("%w: install the same version on both machines", ErrStream)
	}
	a, err := readArrival(dir)
	if err != nil {
		return nil, err
	}
	cert, _, _ := identity.ReadCertificate(dir) // it only chooses between two refusals
	isSameNode := h.Folder != "" && cert.Node.String() == h.Node
	switch {
	case a.hasKeys() && isSameNode && !identity.IsSealed(dir):
		return nil, fmt.Errorf("%w to %s", ErrArrived, dir)
	case a.hasKeys():
		return nil, fmt.Errorf("%w: %s holds a node", ErrOccupied, dir)
	case h.Folder != "" && h.Folder != a.ID:
		return nil, fmt.Errorf("%w than %s", ErrReleased, dir)
	case a.ID != "" && a.Node != h.Node:
		return nil, fmt.Errorf("%w: another node is moving to %s", ErrOccupied, dir)
	case a.ID == "":
		if err := checkEmpty(dir, nodeconfig.VolumeName, filepath.Dir(nodeconfig.LockName)); err != nil {
			return nil, err
		}
		if err := checkEmpty(a.pathOf(nodeconfig.MainVolume)); err != nil {
			return nil, err
		}
		a.ID, a.Node = rand.Text(), h.Node
	}
	return a, a.place(h.Volumes)
}

// place chooses the paths of the extra volumes. One for which no path is wanted stays where an earlier copy has put it.
func (a *arrival) place(wanted map[string]string) error {
	before := a.Volumes
	a.Volumes = map[string]string{}
	for name, path := range wanted {
		a.Volumes[name] = cmp.Or(path, before[name])
	}
	if err := a.checkVolumes(); err != nil {
		return err
	}
	for name, path := range a.Volumes {
		if old, known := before[name]; known && path == old {
			refused := a.checkNoted(name)
			if refused == nil {
				continue
			}
			if wanted[name] == "" {
				return refused
			}
		}
		if err := checkEmpty(a.pathOf(name)); err != nil {
			return err
		}
		a.fresh = append(a.fresh, name)
	}
	for name := range a.Volumes {
		for _, other := range a.volumes() {
			if other != name && within(a.pathOf(other), a.pathOf(name)) {
				return fmt.Errorf("%w: volume %s needs a folder of its own, not %s", ErrOccupied, name, a.pathOf(name))
			}
		}
	}
	return nil
}

// checkNoted refuses a volume for which only move.json vouches, unless the node's user owns it.
func (a *arrival) checkNoted(volume string) error {
	if a.Volumes[volume] == "" {
		return nil
	}
	return a.user.checkVolume(a.Volumes[volume])
}

// isContent reports whether an entry keeps a folder from counting as empty.
func isContent(e fs.DirEntry) bool { return e.Name() != "lost+found" && !atomicfile.IsTemp(e) }

func checkEmpty(dir string, allowed ...string) error {
	entries, err := readFolder(openGuarded, dir)
	for _, e := range entries {
		if isContent(e) && !slices.Contains(allowed, e.Name()) {
			return fmt.Errorf("%w: %s is in the way", ErrOccupied, filepath.Join(dir, e.Name()))
		}
	}
	return unlessMissing(err)
}

// begin makes the folder ready for a copy. The caller holds its lock.
func (a *arrival) begin(ctx context.Context) error {
	return steps(ctx,
		func() error { return atomicfile.SyncAbove(a.dir) }, // the lock may have made the folder and its parents
		a.save, a.makeVolumes, func() error { return a.restage(ctx) }, a.openRoots)
}
