package testnet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Ways in which the disk below a node's main volume fails. They need a disk that is the
// node's own: it gets one, for which it is started again.
const (
	ReadOnly   Harm = "a read-only disk"
	Crammed    Harm = "a full disk"
	Standstill Harm = "a disk that stands still"
)

// ErrDisk says that this system, or this user, cannot give a node a disk of its own.
var ErrDisk = errors.New("a disk cannot be made")

const (
	imageName   = "disk.img"
	foreignName = "foreign" // what fills a disk that is full
	besideData  = 4 << 30   // bytes of a disk beyond those that the node offers
)

// CanFailDisks returns nil if the disks of nodes can be made to fail here.
func (n *Network) CanFailDisks() error {
	dir, err := os.MkdirTemp(n.dir, "disk-")
	if err != nil {
		return err
	}
	image, at := filepath.Join(dir, imageName), filepath.Join(dir, "mount")
	err = makeImage(image, 64<<20)
	if err == nil {
		err = errors.Join(os.Mkdir(at, 0o700), mountImage(image, at))
	}
	if err == nil {
		err = errors.Join(canTurnReadOnly(at), unmountImage(at))
	}
	return errors.Join(err, os.RemoveAll(dir))
}

func (n *Network) volumeDir(name string) string { return filepath.Join(n.NodeDir(name), volumeName) }

func (n *Network) image(name string) string { return filepath.Join(n.NodeDir(name), imageName) }

// ownsDisk reports whether a node has a disk of its own. Nothing is done to any other.
func (n *Network) ownsDisk(name string) bool {
	_, err := deviceAt(n.volumeDir(name))
	return err == nil
}

func (n *Network) failDisk(ctx context.Context, how Harm, name string) error {
	if err := n.giveDisk(ctx, name); err != nil {
		return err
	}
	volume := n.volumeDir(name)
	if _, err := deviceAt(volume); err != nil {
		return err
	}
	switch how {
	case ReadOnly:
		return turnReadOnly(volume)
	case Crammed:
		return cram(filepath.Join(volume, foreignName))
	}
	return freezeDisk(volume)
}

// giveDisk moves a node's main volume to a disk of its own, and starts the node again.
func (n *Network) giveDisk(ctx context.Context, name string) error {
	if n.ownsDisk(name) {
		return nil
	}
	if err := makeImage(n.image(name), n.desc.Capacity+besideData); err != nil {
		return errors.Join(err, os.RemoveAll(n.image(name)))
	}
	if err := n.runner.stop(ctx, name, n.NodeDir(name)); err != nil {
		return err
	}
	volume := n.volumeDir(name)
	before := volume + ".before"
	if err := errors.Join(os.Rename(volume, before), os.Mkdir(volume, 0o700)); err != nil {
		return err
	}
	if err := mountImage(n.image(name), volume); err != nil {
		return errors.Join(err, os.Remove(volume), os.Rename(before, volume), os.RemoveAll(n.image(name)))
	}
	if err := copyFiles(before, volume); err != nil {
		return err
	}
	if err := errors.Join(flushDisk(volume), os.RemoveAll(before)); err != nil {
		return err
	}
	if err := n.start(ctx, name); err != nil {
		return err
	}
	return n.awaitReady(ctx, []string{name})
}

// thaw has a node's own disk go on, if it stands still.
func (n *Network) thaw(name string) error {
	if !n.ownsDisk(name) {
		return nil
	}
	return thawDisk(n.volumeDir(name))
}

// mendDisk ends what is wrong with a node's own disk. One that was read-only is mounted
// again, for which the node has to end.
func (n *Network) mendDisk(ctx context.Context, name string) error {
	if !n.ownsDisk(name) {
		return nil
	}
	volume := n.volumeDir(name)
	if err := thawDisk(volume); err != nil {
		return err
	}
	if !isReadOnly(volume) {
		return os.RemoveAll(filepath.Join(volume, foreignName))
	}
	if err := n.runner.kill(ctx, name, n.NodeDir(name)); err != nil {
		return err
	}
	if err := unmountImage(volume); err != nil {
		return err
	}
	// A mount namespace made since has a copy of the mount, which keeps the file system read-only.
	// Removing the mount point ends every copy.
	return errors.Join(os.Remove(volume), os.Mkdir(volume, 0o700), mountImage(n.image(name), volume))
}

// takeDisk moves the volume of a node that has ended back to where it was.
func (n *Network) takeDisk(ctx context.Context, name string) error {
	if !n.ownsDisk(name) {
		return nil
	}
	volume := n.volumeDir(name)
	after := volume + ".after"
	err := errors.Join(n.mendDisk(ctx, name), os.Mkdir(after, 0o700))
	if err == nil {
		err = copyFiles(volume, after)
	}
	if err := errors.Join(err, unmountImage(volume)); err != nil {
		return fmt.Errorf("take the disk of %s away: %w", name, err)
	}
	return errors.Join(os.Remove(volume), os.Rename(after, volume), os.Remove(n.image(name)))
}

// copyFiles copies all that is in a folder into another one, on any disk.
func copyFiles(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() == "lost+found" {
			continue
		}
		if err := copyAll(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return nil
}
