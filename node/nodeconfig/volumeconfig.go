package nodeconfig

import (
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/ledger"
	"holdfast/store/disk"
)

// VolumeConfig is one more disk of a node: [[volume]] in node.toml. The one of the name
// MainVolume is the volume in the node's own folder: of it only the state stands here.
type VolumeConfig struct {
	// Small letters, digits and dashes. A table with the name [MainVolume] has only a state.
	Name string `toml:"name"`
	// The volume's folder, as an absolute path.
	Path string `toml:"path,omitempty"`
	// The space that shards may take.
	Capacity int64 `toml:"capacity,omitzero"`
	// The 32 hexadecimal digits of the volume's marker, which `node volume add` writes.
	ID string `toml:"id,omitempty"`
	// [VolumePaused] or [VolumeDraining]. Default: the volume serves.
	State VolumeState `toml:"state,omitempty"`
}

// VolumeState is what an operator wants of a volume.
type VolumeState string

// What an operator can want of a volume.
const (
	VolumeServing  VolumeState = ""
	VolumePaused   VolumeState = "paused"   // closed: its disk can be taken out
	VolumeDraining VolumeState = "draining" // takes nothing new, and its shards go to the others
)

// MainVolume is the name of the volume in the node's own folder, which has the book and
// the ledgers besides shards.
const MainVolume = "main"

// MaxVolumes bounds how many a node may have: each is asked for every shard.
const MaxVolumes = 64

// What can stand in the way of a change of volumes.
var (
	ErrNoVolume      = errkind.New(errkind.Invalid, "the node has no such volume")
	ErrVolumeTaken   = errkind.New(errkind.Invalid, "the node has a volume of that name, path or ID")
	ErrMainVolume    = errkind.New(errkind.Invalid, "the main volume holds the ledgers and cannot be paused or removed")
	ErrVolumeHolds   = errkind.New(errkind.Forbidden, "the volume still holds or accepts shards")
	ErrVolumeAway    = errkind.New(errkind.Forbidden, "the volume is missing")
	ErrVolumeThere   = errkind.New(errkind.Forbidden, "the volume is present")
	ErrNotEmpty      = errkind.New(errkind.Invalid, "the folder for a volume is not empty")
	ErrNowhereToMove = errkind.New(errkind.NodeFull, "there is no other volume that accepts shards")
)

// AllVolumes returns all volumes, the main one first.
func (c Config) AllVolumes() []VolumeConfig {
	main := VolumeConfig{Name: MainVolume, Capacity: c.Capacity}
	var rest []VolumeConfig
	for _, v := range c.Volumes {
		if v.Name == MainVolume {
			main.State = v.State
			continue
		}
		rest = append(rest, v)
	}
	return append([]VolumeConfig{main}, rest...)
}

// total is what all volumes offer.
func (c Config) total() (n int64) {
	for _, v := range c.AllVolumes() {
		n += v.Capacity
	}
	return n
}

// checkVolumes is a part of Validate.
func (c Config) checkVolumes() error {
	if len(c.Volumes) > MaxVolumes {
		return fmt.Errorf("%w: more than %d volumes", ErrConfig, MaxVolumes)
	}
	for i, v := range c.Volumes {
		if err := v.Check(); err != nil {
			return fmt.Errorf("%w: volume %q: %w", ErrConfig, v.Name, err)
		}
		for _, o := range c.Volumes[:i] {
			if v.Clashes(o) {
				return fmt.Errorf("%w: %w: %q", ErrConfig, ErrVolumeTaken, v.Name)
			}
		}
	}
	for _, v := range c.AllVolumes() {
		if v.Capacity > MaxCapacity {
			return fmt.Errorf("%w: volume %q: capacity is above %d bytes", ErrConfig, v.Name, int64(MaxCapacity))
		}
	}
	return nil
}

// MaxCapacity is the most that a volume may offer: more than any disk has, and so little
// that the sum of all volumes is a number.
const MaxCapacity = 1 << 56

// Clashes reports whether two volumes share a name, a path or an ID.
func (v VolumeConfig) Clashes(o VolumeConfig) bool {
	return v.Name == o.Name || v.Path != "" && v.Path == o.Path || v.ID != "" && v.ID == o.ID
}

// Check validates one volume's entry without opening the volume.
func (v VolumeConfig) Check() error {
	const alphabet = "abcdefghijklmnopqrstuvwxyz0123456789-"
	if v.Name == "" || len(v.Name) > ledger.MaxName || strings.Trim(v.Name, alphabet) != "" {
		return fmt.Errorf("name must have 1 to %d of a-z, 0-9 and -", ledger.MaxName)
	}
	if v.Name == MainVolume {
		if v.Path != "" || v.ID != "" || v.Capacity != 0 {
			return errors.New("the main volume uses the node's folder and capacity; remove path, id and capacity")
		}
		if v.State == VolumePaused {
			return ErrMainVolume
		}
	} else if _, err := v.MarkerID(); err != nil || !filepath.IsAbs(v.Path) || v.Capacity < 1 {
		return errors.New("path must be absolute, capacity a number of bytes, and id what holdfast node volume add has written")
	}
	if !slices.Contains([]VolumeState{VolumeServing, VolumePaused, VolumeDraining}, v.State) {
		return fmt.Errorf("state must be %q, %q or empty", VolumePaused, VolumeDraining)
	}
	return nil
}

// MarkerID parses the ID that the volume's marker must carry.
func (v VolumeConfig) MarkerID() (id disk.VolumeID, err error) {
	p, err := hex.DecodeString(v.ID)
	if err != nil || len(p) != len(id) {
		return id, fmt.Errorf("%q is not a volume ID", v.ID)
	}
	return disk.VolumeID(p), nil
}

// SetVolume replaces what is said of a volume, or adds it.
func (c *Config) SetVolume(v VolumeConfig) {
	c.Volumes = slices.Clone(c.Volumes)
	if v.Name == MainVolume {
		c.Capacity, v.Capacity = v.Capacity, 0
	}
	i := slices.IndexFunc(c.Volumes, func(o VolumeConfig) bool { return o.Name == v.Name })
	switch {
	case v.Name == MainVolume && v.State == VolumeServing:
		c.DropVolume(MainVolume)
	case i < 0:
		c.Volumes = append(c.Volumes, v)
	default:
		c.Volumes[i] = v
	}
}

// DropVolume removes a volume's entry, if there is one.
func (c *Config) DropVolume(name string) {
	c.Volumes = slices.DeleteFunc(slices.Clone(c.Volumes), func(v VolumeConfig) bool { return v.Name == name })
}

// Volume returns what is said of a volume.
func (c Config) Volume(name string) (VolumeConfig, error) {
	for _, v := range c.AllVolumes() {
		if v.Name == name {
			return v, nil
		}
	}
	return VolumeConfig{}, fmt.Errorf("%w: %q", ErrNoVolume, name)
}
