package volume

import (
	"context"
	"errors"
	"path/filepath"

	"holdfast/node/nodeconfig"
	"holdfast/store"
	"holdfast/store/pool"
)

// The states that Status reports.
const (
	StateServing  = "serving"
	StatePaused   = "paused"   // absent, or closed by the operator
	StateDraining = "draining" // its shards move to the other volumes
	StateDrained  = "drained"  // empty after draining: it can be removed
)

// Status says how the volumes are, the main one first.
func (v *Volume) Status(ctx context.Context) []Status {
	states := map[string]pool.State{}
	why := v.Use(ctx, func(p *Stores) error {
		for _, s := range p.Shelf.States(ctx) {
			if s.Name == nodeconfig.MainVolume {
				s.Usage.Used += p.logged.Load()
			}
			states[s.Name] = s
		}
		return nil
	})
	all := []Status{}
	for _, one := range v.Volumes.All() {
		if one.Name == nodeconfig.MainVolume {
			one.Path = filepath.Join(v.Dir, nodeconfig.VolumeName)
		}
		s, known := states[one.Name]
		if !known {
			s.Away = why
		}
		status := statusOf(one, s)
		if status.State != StatePaused {
			status.Used += besideShards(one.Path)
			status.DiskFree = FreeOnDisk(one.Path)
			if status.Err = v.Probes.trouble(one.Path); status.Err != nil {
				status.Fault = status.Err.Error()
			}
		}
		if why := v.whyStuck(one.Name); why != nil && status.State == StateDraining {
			status.Stuck = why.Error()
			status.LacksRoom = errors.Is(why, store.ErrFull)
		}
		all = append(all, status)
	}
	return all
}

func statusOf(v nodeconfig.VolumeConfig, s pool.State) Status {
	out := Status{
		Name: v.Name, Path: v.Path, ID: v.ID, State: StateServing, Capacity: v.Capacity,
		Used: s.Usage.Used, Trash: s.Usage.Trashed, Damaged: s.Usage.Damaged, Free: s.Free, Shards: s.Usage.Shards,
	}
	switch {
	case v.State == nodeconfig.VolumePaused:
		out.State, out.Reason = StatePaused, "requested by its operator"
	case s.Away != nil:
		out.State, out.Reason, out.Err = StatePaused, ReasonOf(s.Away), s.Away
	case v.State == nodeconfig.VolumeDraining && s.Usage.Shards == 0 && s.Usage.Trashed == 0 && !s.Stale:
		out.State = StateDrained
	case v.State == nodeconfig.VolumeDraining:
		out.State = StateDraining
	}
	return out
}

// Status is how one volume is. Sizes are in bytes, and 0 while it is paused.
type Status struct {
	Name     string `json:"name"`             // of the volume
	Path     string `json:"path"`             // of its folder
	ID       string `json:"id,omitempty"`     // of the volume
	State    string `json:"state"`            // serving, paused, draining, or drained: it can be removed
	Reason   string `json:"reason,omitempty"` // why it is paused
	Capacity int64  `json:"capacity"`         // that it offers
	Used     int64  `json:"used"`             // trash, quarantine, logs and databases included
	Free     int64  `json:"free"`             // on its disk
	Shards   int64  `json:"shards"`           // that it holds
	Trash    int64  `json:"trash"`            // deleted shards that are not erased yet
	Damaged  int64  `json:"damaged"`          // in quarantine
	Fault    string `json:"fault,omitempty"`  // why its disk takes no writes

	Stuck     string `json:"stuck,omitempty"`      // why its drain has left shards
	LacksRoom bool   `json:"lacks_room,omitempty"` // the reason is that they do not fit on the other volumes

	Err      error `json:"-"` // behind Reason or Fault
	DiskFree int64 `json:"-"` // what its file system has free
}
