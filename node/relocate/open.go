package relocate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/zeebo/blake3"

	"holdfast/internal/system/atomicfile"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

// This file holds when the new folder can run.
//
// SPEC: The new folder gets its keys' name last, after it was compared with the list of the sealed folder.

// What keeps a new folder from being opened.
var (
	ErrIncomplete = errors.New("the node has not arrived completely")
	ErrNoMove     = errors.New("no move has brought this node here")
	ErrDiffers    = errors.New("the copy differs from the sealed folder")
	ErrOtherKeys  = errors.New("these keys are not from the move")
)

// Open lets the node that has arrived in dir run there. Adjust fits its settings to this machine, and may
// give the folder to the user that will run the node.
// Open can be repeated, and does nothing to a node that it has opened before.
func Open(ctx context.Context, dir string, adjust func(*nodeconfig.Config) error) (err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if !exists(dir, arrivalName) {
		return checkOpened(dir)
	}
	unlock, err := nodeconfig.LockFolder(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	a, err := readArrival(dir)
	switch {
	case err != nil:
		return err
	case identity.IsSealed(dir):
		return fmt.Errorf("%w: %s", identity.ErrMoved, dir)
	case !a.Complete:
		return fmt.Errorf("%w in %s", ErrIncomplete, dir)
	case !a.hasKeys():
		err = a.open(ctx, adjust)
	case exists(dir, identity.KeysName+stagedSuffix):
		err = fmt.Errorf("%w: %w: %s", ErrDiffers, ErrOtherKeys, filepath.Join(dir, identity.KeysName))
	}
	if err != nil {
		return err
	}
	return steps(ctx,
		func() error { return remove(dir, nodeconfig.ConfigName+stagedSuffix) },
		func() error { return remove(dir, manifestName) },
		func() error { return rename(dir, arrivalName, arrivedName) })
}

// checkOpened returns nil if a move to dir has ended, and the node can still run there.
func checkOpened(dir string) error {
	if !exists(dir, nodeconfig.ConfigName) {
		return fmt.Errorf("%w: nothing was copied to %s", ErrIncomplete, dir)
	}
	if _, err := identity.ReadKeys(dir); err != nil {
		return err
	}
	if !exists(dir, arrivedName) {
		return fmt.Errorf("%w: %s", ErrNoMove, dir)
	}
	return syncDir(dir) // the last step may have ended before its flush
}

func (a *arrival) open(ctx context.Context, adjust func(*nodeconfig.Config) error) error {
	defer a.closeRoots()
	main := a.pathOf(nodeconfig.MainVolume)
	return steps(ctx,
		func() error { return a.restage(ctx) },
		func() error { return a.compare(ctx) },
		func() error { return a.configure(ctx, adjust) },
		a.handToOwner,
		func() error { return rename(main, nodeconfig.LedgerName+stagedSuffix, nodeconfig.LedgerName) },
		func() error { return rename(main, disk.MarkerName+stagedSuffix, disk.MarkerName) },
		func() error { return rename(a.dir, identity.KeysName+stagedSuffix, identity.KeysName) })
}

// compare reads all but the shards, of which it checks the names, sizes and times. It leaves the roots open.
func (a *arrival) compare(ctx context.Context) error {
	entries, err := a.readManifest()
	if err != nil {
		return fmt.Errorf("%w: %s is missing or damaged", ErrDiffers, filepath.Join(a.dir, manifestName))
	}
	if err := a.openRoots(); err != nil {
		return fmt.Errorf("%w: %w", ErrDiffers, err)
	}
	differs := func(e entry) error {
		return fmt.Errorf("%w: %s", ErrDiffers, filepath.Join(a.pathOf(e.Volume), e.stored()))
	}
	for _, e := range entries {
		if root := a.roots[e.Volume]; root == nil || !e.isAt(ctx, root) {
			return steps(ctx, func() error { return differs(e) })
		}
	}
	return a.eachUnlisted(true, keysOf(entries), differs)
}

// configure writes node.toml with this machine's paths, and keeps the operator's comments.
func (a *arrival) configure(ctx context.Context, adjust func(*nodeconfig.Config) error) error {
	path := filepath.Join(a.dir, nodeconfig.ConfigName)
	text, err := a.stagedConfig()
	if err != nil {
		return err
	}
	if err := atomicfile.WriteOwned(path, text, 0o600); err != nil {
		return err
	}
	c, err := nodeconfig.ReadConfig(a.dir)
	if err != nil {
		return err
	}
	for i, v := range c.Volumes {
		if v.Name != nodeconfig.MainVolume {
			c.Volumes[i].Path = a.pathOf(v.Name)
		}
	}
	return steps(ctx,
		func() error { return adjust(&c) },
		func() error { return c.Validate() },
		func() error { return nodeconfig.WriteConfig(a.dir, c) })
}

// stagedConfig returns the node.toml that has arrived, and no other file that was put in its place.
func (a *arrival) stagedConfig() ([]byte, error) {
	path := filepath.Join(a.dir, nodeconfig.ConfigName+stagedSuffix)
	entries, err := a.readManifest()
	if err != nil {
		return nil, err
	}
	text, err := readGuarded(path, maxChunk)
	if err != nil {
		return nil, err
	}
	digest := blake3.Sum256(text)
	if !slices.ContainsFunc(entries, func(e entry) bool { return bytes.Equal(e.Digest, digest[:]) }) {
		return nil, fmt.Errorf("%w: %s", ErrDiffers, path)
	}
	return text, nil
}

// handToOwner gives what root has received to the user that owns the folder now, in the volumes as compare has opened them.
// A user who owned it before could choose the volumes and the list, so he gets each file as it is received, and none here.
func (a *arrival) handToOwner() error {
	if a.user != nil {
		return a.checkHanded()
	}
	user, err := userOf(a.dir)
	if err != nil {
		return err
	}
	for _, volume := range a.volumes() {
		if err := user.takeAll(a.roots[volume]); err != nil {
			return err
		}
	}
	return nil
}

// checkHanded refuses a node that could not read its files, as when its folder has changed hands during the move.
func (a *arrival) checkHanded() error {
	entries, err := a.readManifest()
	if err != nil {
		return err
	}
	for _, e := range entries {
		root := a.roots[e.Volume]
		if root == nil {
			return fmt.Errorf("%w: %s", ErrDiffers, filepath.Join(a.dir, manifestName))
		}
		info, err := root.Lstat(e.stored())
		if err != nil {
			return err
		}
		if !a.user.mayRead(info) {
			return fmt.Errorf("the node's user may not read %s; if %s holds only this node's files, give it to that user with chown -R, and run the same command again",
				filepath.Join(a.pathOf(e.Volume), e.stored()), a.pathOf(e.Volume))
		}
	}
	return nil
}
