package volume

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/disk"
)

// ChangeOffline changes a volume of a node that does not run.
func ChangeOffline(ctx context.Context, dir string, ch nodeconfig.VolumeChange) (all []Status, err error) {
	config, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return nil, err
	}
	unlock, err := nodeconfig.LockFolder(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	keys, err := identity.ReadKeys(dir)
	if err != nil {
		return nil, err
	}
	b := builder{dir: dir, keys: keys, now: time.Now, empty: func(v nodeconfig.VolumeConfig) (bool, error) { return emptyOffline(ctx, v) }}
	list := nodeconfig.NewVolumeList(dir, config)
	if err := b.change(list, ch); err != nil {
		return nil, err
	}
	return Configured(dir)
}

// emptyOffline looks whether a volume that nobody has open is empty.
func emptyOffline(ctx context.Context, v nodeconfig.VolumeConfig) (empty bool, err error) {
	id, err := v.MarkerID()
	if err != nil {
		return false, err
	}
	d, err := disk.Open(ctx, disk.Config{Dir: v.Path, Capacity: v.Capacity, Volume: id})
	if errors.Is(err, store.ErrPaused) {
		return false, fmt.Errorf("%w (%w)", nodeconfig.ErrVolumeAway, err)
	}
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	u, err := d.Usage(ctx)
	if err == nil && !d.Stale() && u.Shards == 0 { // the index may be an old copy
		if err = d.Survey(ctx); err == nil {
			u, err = d.Usage(ctx)
		}
	}
	return err == nil && !d.Stale() && u.Shards == 0 && u.Trashed == 0, err
}

// Configured returns what node.toml says of the volumes of the node in dir.
func Configured(dir string) ([]Status, error) {
	c, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return nil, err
	}
	all := []Status{}
	for _, v := range c.AllVolumes() {
		if v.Name == nodeconfig.MainVolume {
			v.Path = filepath.Join(dir, nodeconfig.VolumeName)
		}
		state := string(v.State)
		if v.State == nodeconfig.VolumeServing {
			state = StateServing
		}
		all = append(all, Status{Name: v.Name, Path: v.Path, ID: v.ID, State: state, Capacity: v.Capacity})
	}
	return all, nil
}

// builder carries out changes of volumes.
type builder struct {
	dir   string
	keys  identity.Keyring
	now   func() time.Time
	empty func(v nodeconfig.VolumeConfig) (bool, error) // ErrVolumeAway if that cannot be seen
}

// change carries out one change. For one that cannot be, nothing is changed.
func (b builder) change(list *nodeconfig.VolumeList, ch nodeconfig.VolumeChange) error {
	v, err := list.Get(ch.Name)
	switch {
	case ch.Do == nodeconfig.VolumeAdd:
		return b.add(list, ch)
	case err != nil:
		return err
	case ch.Do == nodeconfig.VolumeRemove:
		return b.remove(list, v, ch.Lost)
	}
	return list.Change(func(c *nodeconfig.Config) error { return c.ChangeVolume(ch) })
}

// add makes a volume, or takes one of this node's as it is. The marker is made before
// node.toml names it: whoever is interrupted in between adds it again.
func (b builder) add(list *nodeconfig.VolumeList, ch nodeconfig.VolumeChange) error {
	if err := errors.Join(nodeconfig.CheckCapacity(ch.Capacity), nodeconfig.CheckNotMain(ch.Name)); err != nil {
		return err
	}
	v := nodeconfig.VolumeConfig{Name: ch.Name, Path: filepath.Clean(ch.Path), Capacity: ch.Capacity, ID: disk.VolumeID{}.String()}
	for _, o := range list.All() {
		if v.Clashes(o) {
			return fmt.Errorf("%w: %s at %s", nodeconfig.ErrVolumeTaken, o.Name, o.Path)
		}
	}
	if err := v.Check(); err != nil {
		return fmt.Errorf("%w: %w", nodeconfig.ErrConfig, err)
	}
	id, err := b.makeDisk(v.Path)
	if err != nil {
		return err
	}
	if main, err := disk.ReadMarker(filepath.Join(b.dir, nodeconfig.VolumeName)); err == nil && main.Volume == id {
		return fmt.Errorf("%w: %s is the main volume", nodeconfig.ErrVolumeTaken, v.Path)
	}
	v.ID = id.String()
	return list.Change(func(c *nodeconfig.Config) error {
		c.SetVolume(v)
		return nil
	})
}

func (b builder) makeDisk(path string) (disk.VolumeID, error) {
	m, err := disk.ReadMarker(path)
	switch {
	case err == nil && m.Node == b.keys.Cert.Node:
		return m.Volume, nil
	case err == nil:
		return m.Volume, fmt.Errorf("%w: %s belongs to another node", disk.ErrVolumeExists, path)
	case !errors.Is(err, fs.ErrNotExist):
		return m.Volume, err
	}
	if err := identity.CheckVacant(path); errors.Is(err, identity.ErrVolumeInUse) {
		return m.Volume, fmt.Errorf("%w: %s", nodeconfig.ErrNotEmpty, path)
	} else if err != nil {
		return m.Volume, err
	}
	m = disk.Marker{Node: b.keys.Cert.Node, Vote: b.keys.Cert.Vote, Created: b.now().Unix()}
	if _, err := rand.Read(m.Volume[:]); err != nil {
		return m.Volume, err
	}
	err = disk.Create(path, m)
	if linkguard.IsDenied(err) {
		return m.Volume, fmt.Errorf("the user that the node runs as may not write there: give %s to that user (chown): %w", path, err)
	}
	if err == nil {
		err = owner.Hand(path, b.dir) // the mount point of a new disk is root's
	}
	return m.Volume, err
}

// remove ends a volume's part in the node: one that is drained, or one that is lost with
// what was on it. Its folder is left alone.
func (b builder) remove(list *nodeconfig.VolumeList, v nodeconfig.VolumeConfig, lost bool) error {
	if err := nodeconfig.CheckNotMain(v.Name); err != nil {
		return err
	}
	// A volume that takes new shards is not known to be empty a moment later.
	empty, err := false, error(nil)
	if v.State == nodeconfig.VolumeDraining || lost {
		empty, err = b.empty(v)
	}
	switch {
	case lost && err == nil:
		return nodeconfig.ErrVolumeThere
	case lost && !errors.Is(err, nodeconfig.ErrVolumeAway) && err != nil:
		return err
	case !lost && err != nil:
		return err
	case !lost && !empty:
		return nodeconfig.ErrVolumeHolds
	}
	return list.Change(func(c *nodeconfig.Config) error {
		if now, err := c.Volume(v.Name); err != nil || now.State != v.State {
			return errors.Join(err, nodeconfig.ErrVolumeHolds) // its operator wants something else by now
		}
		c.DropVolume(v.Name)
		return nil
	})
}

// emptyVolume looks whether a volume of the node that runs is empty.
func (v *Volume) emptyVolume(ctx context.Context, one nodeconfig.VolumeConfig) (empty bool, err error) {
	err = v.Use(ctx, func(p *Stores) (err error) {
		empty, err = p.Shelf.Empty(ctx, one.Name)
		return err
	})
	if errors.Is(err, store.ErrPaused) {
		if _, there := disk.ReadMarker(one.Path); there == nil && (one.State == nodeconfig.VolumePaused || v.Paused() != nil) {
			return false, nil // closed by its operator or with the main volume, and not away
		}
		err = fmt.Errorf("%w (%w)", nodeconfig.ErrVolumeAway, err)
	}
	return empty, err
}

// Change changes a volume of the running node: first in node.toml, then among the open disks.
func (v *Volume) Change(ctx context.Context, ch nodeconfig.VolumeChange) error {
	b := builder{dir: v.Dir, keys: v.Keys, now: v.Now, empty: func(one nodeconfig.VolumeConfig) (bool, error) { return v.emptyVolume(ctx, one) }}
	if err := b.change(v.Volumes, ch); err != nil {
		return err
	}
	v.Log.Info("volume changed by its operator", "what", string(ch.Do), "volume", ch.Name)
	return IgnorePaused(v.Use(ctx, func(p *Stores) error { return p.followSettings(ctx) }))
}
