package nodeconfig

import "fmt"

// VolumeVerb is what can be done with a volume.
type VolumeVerb string

// What can be done with a volume.
const (
	VolumeAdd    VolumeVerb = "add"
	VolumeResize VolumeVerb = "resize"
	VolumeDrain  VolumeVerb = "drain"
	VolumePause  VolumeVerb = "pause"
	VolumeResume VolumeVerb = "resume" // ends a pause or a drain
	VolumeRemove VolumeVerb = "remove"
)

// VolumeChange is what an operator wants done with one volume.
type VolumeChange struct {
	Do       VolumeVerb `json:"do"`
	Name     string     `json:"name"`
	Path     string     `json:"path,omitempty"`     // to add: absolute
	Capacity int64      `json:"capacity,omitempty"` // to add and to resize
	Lost     bool       `json:"lost,omitempty"`     // to remove: the disk is gone for good, with what is on it
}

// ChangeVolume is for the changes that are words in node.toml alone.
func (c *Config) ChangeVolume(ch VolumeChange) error {
	v, err := c.Volume(ch.Name)
	if err != nil {
		return err
	}
	switch ch.Do {
	case VolumeResize:
		v.Capacity = ch.Capacity
		err = CheckCapacity(ch.Capacity)
	case VolumeDrain:
		v.State = VolumeDraining
		err = hasOther(c.AllVolumes(), ch.Name)
	case VolumePause:
		v.State = VolumePaused
		err = CheckNotMain(ch.Name)
	case VolumeResume:
		v.State = VolumeServing
	default:
		err = fmt.Errorf("%w: %q is not a volume operation", ErrConfig, ch.Do)
	}
	if err == nil {
		c.SetVolume(v)
	}
	return err
}

// CheckCapacity returns ErrConfig for a capacity below MinCapacity.
func CheckCapacity(capacity int64) error {
	if capacity < MinCapacity {
		return fmt.Errorf("%w: capacity %d is below %d bytes", ErrConfig, capacity, int64(MinCapacity))
	}
	return nil
}

// CheckNotMain returns ErrMainVolume for the name of the main volume.
func CheckNotMain(name string) error {
	if name == MainVolume {
		return ErrMainVolume
	}
	return nil
}

// hasOther refuses to drain a volume whose shards have nowhere to go.
func hasOther(all []VolumeConfig, name string) error {
	for _, v := range all {
		if v.Name != name && v.State == VolumeServing {
			return nil
		}
	}
	return ErrNowhereToMove
}
