package handover

import (
	"fmt"
	"time"

	"holdfast/internal/wire"
	"holdfast/snapshot/loss"
	"holdfast/vault/local/statefile"
)

// Backup is the last one of a source. It is enough for a comparison of sizes, also where the vault lacks its snapshot.
type Backup struct {
	// Original is the ID that the snapshot has in common with all that were carried from it.
	Original string     `cbor:"original"`
	Host     string     `cbor:"host"`
	Paths    [][]byte   `cbor:"paths"`
	Size     loss.Tally `cbor:"size"` // of all paths together
	Time     int64      `cbor:"time"` // in milliseconds

	// Parts are there if the first backup is expected to precede the snapshot's copy.
	Parts []Part `cbor:"parts,omitempty"`
}

// Record is what a machine was handed. It is zero if there was nothing.
type Record struct {
	Time    int64    `cbor:"time"` // of the handover, in milliseconds
	Backups []Backup `cbor:"backups,omitempty"`
}

// Load reads the record in a vault's folder.
func Load(dir string) (r Record, err error) {
	p, found, err := statefile.Handover.In(dir).Load()
	if found && err == nil {
		err = wire.Decode(p, &r)
	}
	if err != nil {
		return Record{}, fmt.Errorf("read the last backups from before the move or the recovery: %w", err)
	}
	return r, nil
}

// Save replaces the record in a vault's folder, unless there are no backups. It survives a power cut.
func Save(dir string, backups []Backup, now time.Time) error {
	if len(backups) == 0 {
		return nil
	}
	p, err := wire.Encode(Record{Time: now.UnixMilli(), Backups: backups})
	if err == nil {
		err = statefile.Handover.In(dir).Save(p)
	}
	if err != nil {
		return fmt.Errorf("note the last backups from before the move or the recovery: %w", err)
	}
	return nil
}
