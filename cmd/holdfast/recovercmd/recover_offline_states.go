package recovercmd

import (
	"context"
	"time"

	"holdfast/cmd/holdfast/cli"
)

// diskStateMessage is printed by recover --list for each held state of the buckets on the disks.
type diskStateMessage struct {
	ID   string   `json:"id"`            // of the state
	Time cli.Time `json:"time,omitzero"` // that --at takes
}

func (diskStateMessage) MessageType() string { return "disk_state" }

func (d *deadDisks) listHeldStates(ctx context.Context) {
	states, err := d.HeldStates(ctx)
	if err != nil {
		d.Warn("held states of the buckets may be missing from this list: %v", err)
	}
	for _, s := range states {
		d.Reportf(diskStateMessage{s.Entry.Hex(), cli.Time(s.At)}, "held state %.8s of the buckets: --at %s\n", s.Entry.Hex(), s.At.UTC().Format(time.RFC3339Nano))
	}
}
