package snapshot

import "holdfast/internal/ident"

// carriedVersion keeps a carried snapshot closed to programs that would take it for a new backup.
const carriedVersion = 2

// Reason says which command has carried a snapshot. Readers accept other values too.
type Reason string

// The reasons of docs/spec/format.md, section 5.
const (
	Imported  Reason = "import"
	Copied    Reason = "copy"
	Rewritten Reason = "rewrite"
	Compacted Reason = "compact"
)

// Carried marks a snapshot that was made of another snapshot, and stands for that one's time. Where
// it was carried several times, the original is the first of the chain.
type Carried struct {
	Why   Reason `cbor:"why"`
	From  string `cbor:"from"`            // the ID of the snapshot that it was made of
	Time  Time   `cbor:"time"`            // that it stands for
	First string `cbor:"first,omitempty"` // the original's ID, unless that is From

	Lane     ident.PublicKey `cbor:"lane,omitzero"`      // of the original; zero if this device stands for it
	Height   int64           `cbor:"height,omitempty"`   // of the original; 0 if that is not in this vault
	Rewrites int64           `cbor:"rewrites,omitempty"` // how often files were taken out since

	// Via tells apart the devices for which Lane had carried snapshots itself; empty for Lane's own.
	Via string `cbor:"via,omitempty"`

	// Unfinished marks a checkpoint of the carrying itself. Its tree is empty.
	Unfinished bool `cbor:"unfinished,omitempty"`
}

// maxCarried bounds the numbers of a Carried: as seconds it is the end of the year 9999.
const maxCarried = 253402214400

func (c *Carried) valid(partial bool) bool {
	return c.Why != "" && c.From != "" && max(len(c.Why), len(c.From), len(c.First), len(c.Via)) <= maxText && c.Time.valid() &&
		min(c.Time[0], c.Height, c.Rewrites) >= 0 && max(c.Time[0], c.Height, c.Rewrites) < maxCarried && (partial || !c.Unfinished)
}

// SameDevice reports whether two snapshots of one carrier come from the same device.
func (c *Carried) SameDevice(o *Carried) bool { return c.Lane == o.Lane && c.Via == o.Via }

func (s *Snapshot) version() uint64 {
	if s.Carried != nil {
		return carriedVersion
	}
	return snapshotVersion
}

// CarriedFrom returns the ID of the snapshot that this one was made of. It is empty for an ordinary
// snapshot, and for a checkpoint of the carrying.
func (s Snapshot) CarriedFrom() string {
	if s.Carried == nil || s.Carried.Unfinished {
		return ""
	}
	return s.Carried.From
}
