package volume

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/pool"
)

// disks are the volumes of a node besides the main one: shards and nothing else. Each is
// opened and closed by itself, as it comes and goes and as its operator wants it. While
// one is away the others and the node go on, and of its shards nothing is said.
//
// A volume that was emptied does not come back: its marker is gone, and what node.toml
// names is a marker's ID.
type disks struct {
	settings *nodeconfig.VolumeList
	pool     *pool.Pool
	main     *disk.Disk
	node     ident.PublicKey
	vote     ident.PublicKey
	probes   *Probes
	now      func() time.Time
	open     func(ctx context.Context, v nodeconfig.VolumeConfig, id disk.VolumeID) (*disk.Disk, error)
	free     func(dir string, u store.Usage) int64
	changed  func() // called when one is there that was not, or was removed
	log      *slog.Logger

	mu      sync.Mutex // one look at a time
	there   map[string]*disk.Disk
	away    map[string]string // why, as it was logged
	resting map[string]bool   // open, and left alone while their disks stand still
}

// follow makes what is open agree with what is there and with what node.toml says.
func (d *disks) follow(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	wanted := d.settings.All()
	var errs []error
	for _, v := range wanted {
		errs = append(errs, d.followOne(ctx, v))
	}
	for _, name := range slices.Collect(maps.Keys(d.away)) {
		if !slices.ContainsFunc(wanted, func(v nodeconfig.VolumeConfig) bool { return v.Name == name }) {
			errs = append(errs, d.leave(name, errRemoved), d.pool.Forget(name))
			delete(d.away, name)
			d.changed()
		}
	}
	return errors.Join(errs...)
}

var (
	errRemoved  = fmt.Errorf("%w: it was removed", store.ErrPaused)
	errOperator = fmt.Errorf("%w: requested by its operator", store.ErrPaused)
)

func (d *disks) followOne(ctx context.Context, v nodeconfig.VolumeConfig) error {
	draining := v.State == nodeconfig.VolumeDraining
	if v.Name == nodeconfig.MainVolume {
		d.main.Resize(v.Capacity)
		return d.pool.SetDraining(v.Name, draining)
	}
	if _, known := d.away[v.Name]; !known {
		if err := d.pool.Add(pool.Volume{Name: v.Name, Free: func(u store.Usage) int64 { return d.free(v.Path, u) }}); err != nil {
			return err
		}
		d.away[v.Name] = ""
	}
	if err := d.pool.SetDraining(v.Name, draining); err != nil {
		return err
	}
	open := d.there[v.Name]
	switch {
	case v.State == nodeconfig.VolumePaused:
		return d.leave(v.Name, errOperator)
	case open == nil:
		return d.enter(ctx, v)
	}
	if err := d.probes.still(v.Path); err != nil {
		return d.rest(v.Name, err)
	}
	open.Resize(v.Capacity)
	if err := open.Check(ctx); errors.Is(err, store.ErrPaused) {
		return d.leave(v.Name, err)
	}
	return d.wake(v)
}

// rest takes a volume out of use whose disk stands still, and closes nothing: that would wait
// for the disk.
func (d *disks) rest(name string, why error) error {
	if d.resting[name] {
		return nil
	}
	d.resting[name], d.away[name] = true, why.Error()
	d.tell(name, why)
	return d.pool.Detach(name, why)
}

// wake takes such a volume into use again.
func (d *disks) wake(v nodeconfig.VolumeConfig) error {
	if !d.resting[v.Name] {
		return nil
	}
	delete(d.resting, v.Name)
	return d.attach(v, d.there[v.Name])
}

// enter opens a volume. That it cannot be opened is no error: it is away.
func (d *disks) enter(ctx context.Context, v nodeconfig.VolumeConfig) error {
	opened, err := d.openOne(ctx, v)
	if err != nil {
		return d.leave(v.Name, err)
	}
	d.there[v.Name] = opened
	return d.attach(v, opened)
}

func (d *disks) attach(v nodeconfig.VolumeConfig, open *disk.Disk) error {
	if err := d.pool.Attach(v.Name, open); err != nil {
		delete(d.there, v.Name)
		return errors.Join(err, open.Close())
	}
	d.away[v.Name] = ""
	d.log.Info("volume is present", "volume", v.Name, "path", v.Path)
	d.changed()
	return nil
}

func (d *disks) openOne(ctx context.Context, v nodeconfig.VolumeConfig) (*disk.Disk, error) {
	id, err := v.MarkerID()
	if err != nil {
		return nil, err
	}
	marker, err := disk.ReadMarker(v.Path)
	if errors.Is(err, disk.ErrMarker) {
		marker, err = d.mendMarker(v, id)
	}
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", store.ErrPaused, err)
	}
	// The vote key is not compared: no vote is remembered there.
	if marker.Node != d.node {
		return nil, fmt.Errorf("%w: %s belongs to another node", store.ErrPaused, v.Path)
	}
	if err := d.probes.ready(v.Path); err != nil {
		return nil, err
	}
	opened, err := d.open(ctx, v, id)
	if err == nil {
		d.probes.reserve(v.Path)
	}
	return opened, err
}

// leave takes a volume out of use, and closes it if it is open.
func (d *disks) leave(name string, why error) error {
	if err := d.pool.Detach(name, why); err != nil {
		return err
	}
	if d.away[name] != why.Error() {
		d.away[name] = why.Error()
		d.tell(name, why)
	}
	open := d.there[name]
	if open == nil {
		return nil
	}
	delete(d.there, name)
	delete(d.resting, name)
	if err := WithTimeout(closePatience, open.Close); err != nil && !errors.Is(err, store.ErrPaused) {
		d.log.Warn("volume closed", "volume", name, "error", err)
	}
	return nil
}

// closePatience is how long a volume that is closed may keep the others waiting.
const closePatience = 10 * time.Second

// ErrSlow says that WithTimeout gave up waiting.
var ErrSlow = errors.New("the disk does not answer")

// WithTimeout returns what f does, or ErrSlow while that still goes on.
func WithTimeout(limit time.Duration, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C:
		return ErrSlow
	}
}

func (d *disks) tell(name string, why error) {
	if errors.Is(why, errRemoved) || errors.Is(why, errOperator) {
		d.log.Info("volume is closed", "volume", name, "reason", why)
		return
	}
	d.log.Error("volume is unavailable: its shards are not reported on, and nothing is written to its path", "volume", name, "error", why)
}

// all returns what is open, the main one too.
func (d *disks) all() []*disk.Disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	return append([]*disk.Disk{d.main}, slices.Collect(maps.Values(d.there))...)
}

// close closes all but the main one.
func (d *disks) close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var errs []error
	for name, open := range d.there {
		if err := WithTimeout(closePatience, open.Close); err != nil && !errors.Is(err, store.ErrPaused) {
			errs = append(errs, fmt.Errorf("close volume %s: %w", name, err))
		}
	}
	clear(d.there)
	return errors.Join(errs...)
}
