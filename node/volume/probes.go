package volume

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/probe"
)

// This file holds the rule of when the disk of a volume is left alone.
//
// SPEC: A volume whose disk takes no writes serves what it has, and gets nothing new. One whose disk hangs is
// paused. On a full disk the node gives up its reserve, so that released shards can still be erased.

// Probes say of each volume, by its folder, whether the disk takes what is written to it. Nil
// knows of no fault.
type Probes struct {
	log *slog.Logger

	mu     sync.Mutex
	probes map[string]*probe.Probe
	said   map[string]string // what the log was told
}

const (
	// ProbeEvery is how often a node calls ProbeDisks, beginning after FirstProbe.
	ProbeEvery = 10 * time.Second
	FirstProbe = 2 * time.Second
	// openPatience is how long a disk may take for a small write before its volume is opened.
	openPatience = 5 * time.Second
	// inodesToStart is enough for the files that a starting node makes.
	inodesToStart = 8
)

// NewProbes returns probes that know of no fault yet.
func NewProbes(log *slog.Logger) *Probes {
	return &Probes{log: log, probes: map[string]*probe.Probe{}, said: map[string]string{}}
}

// of returns the probe of the volume in a folder: it writes where a volume has what is on its
// way, so that nothing is written if the volume is not there.
func (v *Probes) of(dir string) *probe.Probe {
	v.mu.Lock()
	defer v.mu.Unlock()
	p := v.probes[dir]
	if p == nil {
		p = probe.NewProbe(func() error {
			v.relieve(dir)
			return probe.WriteSmall(filepath.Join(dir, "tmp"))
		})
		v.probes[dir] = p
	}
	return p
}

// Fault returns why the disk of a volume takes no writes, nil if it does.
func (v *Probes) Fault(dir string) *probe.Fault {
	if v == nil {
		return nil
	}
	return v.of(dir).Fault()
}

// trouble returns why a volume takes nothing new although it is there: a fault of its disk, or
// too little left on it.
func (v *Probes) trouble(dir string) error {
	if f := v.Fault(dir); f != nil {
		return f
	}
	return lowOnDisk(dir)
}

// still returns store.ErrPaused while the disk of a volume stands still.
func (v *Probes) still(dir string) error {
	if f := v.Fault(dir); f != nil && f.Kind == probe.Still {
		return fmt.Errorf("%w: %w", store.ErrPaused, f)
	}
	return nil
}

// ready returns store.ErrPaused if a volume cannot be opened because of its disk. A full one
// can be.
func (v *Probes) ready(dir string) error {
	if v == nil {
		return nil
	}
	err := v.try(dir, openPatience)
	var f *probe.Fault
	if err == nil || errors.As(err, &f) && f.Kind == probe.Full {
		return nil
	}
	return fmt.Errorf("%w: %w", store.ErrPaused, err)
}

// try writes to the disk of a volume, and once more if it was full and there was a reserve.
func (v *Probes) try(dir string, wait time.Duration) error {
	err := v.of(dir).Try(wait)
	var f *probe.Fault
	if !errors.As(err, &f) || f.Kind != probe.Full {
		return err
	}
	if !v.giveUpReserve(dir) {
		return err
	}
	return v.of(dir).Try(wait)
}

// MakeRoomToStart gives up the main volume's reserve if its disk is full. A node calls it before its first write
// to its folder, which usually lies on that disk.
func (v *Probes) MakeRoomToStart(nodeDir string) {
	v.relieve(filepath.Join(nodeDir, nodeconfig.VolumeName))
}

// relieve gives up the reserve of a volume on which a small write may still fit, but no database can grow.
func (v *Probes) relieve(dir string) {
	if FreeOnDisk(dir) < probe.ReserveSize || InodesOnDisk(dir) < inodesToStart {
		v.giveUpReserve(dir)
	}
}

// giveUpReserve removes the reserve of a volume, and reports whether there was one.
func (v *Probes) giveUpReserve(dir string) bool {
	freed, failed := probe.UseReserve(dir)
	if failed != nil {
		v.log.Warn("cannot free the reserved space of a full disk", "folder", dir, "error", failed)
	}
	if freed {
		v.log.Warn("the disk is full: freed its reserved space so that deleted shards can be erased", "folder", dir)
	}
	return freed
}

// probeAll tries the disks of volumes, all at once, and keeps their reserves.
func (v *Probes) probeAll(ctx context.Context, dirs []string) {
	var all sync.WaitGroup
	for _, dir := range dirs {
		all.Go(func() {
			err := v.try(dir, ProbeEvery)
			if err == nil {
				v.reserve(dir)
			}
			v.tell(ctx, dir, v.Fault(dir))
		})
	}
	all.Wait()
}

// reserve makes the reserve of a volume where there is room for it beside the ledgers. Where the
// volume is not there, as in a mount point without its disk, it makes nothing.
func (v *Probes) reserve(dir string) {
	if _, err := os.Lstat(filepath.Join(dir, disk.MarkerName)); err != nil {
		return
	}
	if v == nil || FreeOnDisk(dir) < ReservedBytes+2*probe.ReserveSize || InodesOnDisk(dir) < 32*ReservedInodes {
		return
	}
	if err := probe.KeepReserve(dir); err != nil {
		v.log.Debug("cannot reserve disk space", "folder", dir, "error", err)
	}
}

// tell tells the log of a new fault, and of its end.
func (v *Probes) tell(ctx context.Context, dir string, f *probe.Fault) {
	text := ""
	if f != nil {
		text = f.Error()
	}
	v.mu.Lock()
	before := v.said[dir]
	v.said[dir] = text
	v.mu.Unlock()
	switch {
	case text == before:
	case f == nil:
		v.log.InfoContext(ctx, "the disk is writable again", "folder", dir)
	default:
		v.log.ErrorContext(ctx, "the disk is not writable", "folder", dir, "error", f, "hint", AdviceOn(f).String())
	}
}

// ProbeDisks tries the disks of all volumes that are not closed by their operator.
func (v *Volume) ProbeDisks(ctx context.Context) error {
	var dirs []string
	for _, one := range v.Volumes.All() {
		switch {
		case one.Name == nodeconfig.MainVolume:
			dirs = append(dirs, filepath.Join(v.Dir, nodeconfig.VolumeName))
		case one.State != nodeconfig.VolumePaused:
			dirs = append(dirs, one.Path)
		}
	}
	v.Probes.probeAll(ctx, dirs)
	return nil
}

// Fault returns why the main volume's disk takes no writes. A full disk has no fault.
func (v *Volume) Fault() error {
	f := v.Probes.Fault(filepath.Join(v.Dir, nodeconfig.VolumeName))
	if f == nil || f.Kind == probe.Full {
		return nil
	}
	return f
}
