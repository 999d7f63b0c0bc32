package snapshot

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/seal"
)

// Label is what a snapshot's signature is for.
const Label ident.Label = "snapshot"

const snapshotVersion = 1

// Limits of a snapshot. MaxSnapshot is the largest one, signature included.
const (
	MaxSnapshot = 8 << 20
	// MaxUnread is how many of the sources that could not be read are named.
	MaxUnread = 1000
	// MaxEmptied is how many of those that were emptied are named. They are not counted.
	MaxEmptied = 1000
	maxPaths   = 1 << 16
	// MaxObjects is how many objects one snapshot holds, and MaxNames how many bytes their
	// names have together.
	MaxObjects = 1 << 15
	MaxNames   = 4 << 20
	maxTags    = 1000
	maxText    = 1024
	MaxUnreads = 1 << 20 // bytes of the paths that are named
)

// Stats counts what is in a snapshot.
type Stats struct {
	Files  int64 `cbor:"files"`
	Dirs   int64 `cbor:"dirs"`
	Others int64 `cbor:"others"`
	Bytes  int64 `cbor:"bytes"`  // of all files
	Added  int64 `cbor:"added"`  // plaintext bytes of new chunks
	Stored int64 `cbor:"stored"` // their stored bytes
	Unread int64 `cbor:"unread"` // sources that could not be read, or not with all attributes

	// Attributes counts those of Unread that are stored and only lack extended attributes.
	Attributes int64 `cbor:"attributes,omitempty"`
	// Changed counts files that changed while they were read, and are stored as they were
	// read; Vanished what was removed before it could be. Neither is in Unread.
	Changed  int64 `cbor:"changed,omitempty"`
	Vanished int64 `cbor:"vanished,omitempty"`
	// Torn counts the folders that have Node.Changed.
	Torn int64 `cbor:"torn,omitempty"`
}

// Unread is one source that could not be read, or not as it was.
type Unread struct {
	Path  []byte `cbor:"path"`
	Error string `cbor:"error"`
	// Attributes says that the source is stored, and lacks some of its extended attributes.
	Attributes bool `cbor:"attributes,omitempty"`
}

// Snapshot says what was backed up, when, from where, and what it became.
type Snapshot struct {
	V       uint64          `cbor:"v"`
	Vault   ident.CID       `cbor:"vault"`
	Lane    ident.PublicKey `cbor:"lane"`
	Host    string          `cbor:"host"`
	OwnName bool            `cbor:"own_name,omitempty"` // Host is what the machine called itself, and was not given
	User    string          `cbor:"user,omitempty"`
	Paths   [][]byte        `cbor:"paths"`            // absolute, as they were given
	Within  bool            `cbor:"within,omitempty"` // Paths are folders that hold what was given; see Named
	Tags    []string        `cbor:"tags,omitempty"`
	Time    Time            `cbor:"time"`
	Read    [2]Time         `cbor:"read,omitzero"` // see Span
	End     Time            `cbor:"end"`
	Root    seal.ChunkID    `cbor:"root"`
	Parent  ident.CID       `cbor:"parent,omitzero"` // the lane's last entry when it was made
	Refs    ident.CID       `cbor:"refs"`
	Object  ident.CID       `cbor:"object,omitzero"`   // for put: the plaintext's CID
	Objects []ident.CID     `cbor:"objects,omitempty"` // where put has stored several: those of Paths, in order; Object is the first
	Partial bool            `cbor:"partial,omitempty"`
	// Emptied are those of Paths that held files in the last snapshot of this source and hold
	// none here, and folders below them at which another file system was mounted then: disks
	// that were not mounted, most likely. If there are any (len > 0), the snapshot must not
	// stand in for an earlier one when it is chosen what to keep, and its source needs
	// somebody's attention. What was emptied on purpose is not listed.
	Emptied [][]byte `cbor:"emptied,omitempty"`
	// TornDatabases may be stored in a state that they never had. Keep rules spare an earlier copy.
	TornDatabases []Torn `cbor:"torn_databases,omitempty"`
	// Losses are the sudden losses of this source that were not accepted when it was made, oldest first.
	Losses []Loss `cbor:"losses,omitempty"`
	// Returned are its recent losses whose files are back, oldest first.
	Returned []Loss `cbor:"returned,omitempty"`
	// PastLosses mark it, and raise no alarm. They were open in another source or vault when it was made.
	PastLosses []Loss `cbor:"past_losses,omitempty"`
	// Regained are the losses of other sources whose data this source has had since Loss.Back.
	Regained []Loss   `cbor:"regained,omitempty"`
	Omitted  *Omitted `cbor:"omitted,omitempty"` // nil if the writer kept no record
	Stats    Stats    `cbor:"stats"`
	Changes  *Changes `cbor:"changes,omitempty"` // nil if the writer did not count them
	Unread   []Unread `cbor:"unread,omitempty"`
	Program  string   `cbor:"program"`
	Carried  *Carried `cbor:"carried,omitempty"` // nil for an ordinary backup
	Retag    []Retag  `cbor:"retag,omitempty"`   // counts only in a tag record
	// Manifest describes the table under the vault's buckets. It counts only in a bucket commit, and is opaque here.
	Manifest []byte `cbor:"manifest,omitempty"`
	// Private says that a link was followed into a folder that keeps users out, and that the tree lacks.
	Private bool `cbor:"private,omitempty"`
	// Settings are absent from most snapshots, since they are carried only when they are due.
	Settings Settings `cbor:"settings,omitzero"`
}

// Span returns from when to when files were read for this snapshot, on the device's clock:
// from start to end, or longer if the clock was changed meanwhile.
func (s Snapshot) Span() Span {
	span := Span{s.Time, s.Time}.Including(s.End)
	if s.Read != ([2]Time{}) {
		span = span.Including(s.Read[0]).Including(s.Read[1])
	}
	return span
}

// Missing returns the paths in the snapshot that were emptied or could not be read, and reports
// whether there may be more than it names.
func (s Snapshot) Missing() (paths []string, more bool) {
	for _, u := range s.Unread {
		if !u.Attributes {
			paths = append(paths, PathIn(string(u.Path)))
		}
	}
	more = s.Stats.Unread-s.Stats.Attributes > int64(len(paths)) || s.EmptiedMore()
	for _, p := range s.Emptied {
		paths = append(paths, PathIn(string(p)))
	}
	return paths, more
}

// EmptiedMore reports whether any path may have been emptied, since Emptied is full.
func (s Snapshot) EmptiedMore() bool { return len(s.Emptied) >= MaxEmptied }

// Started returns the start on the device's clock.
func (s Snapshot) Started() time.Time { return s.Time.Time() }

// SignSnapshot encodes and signs s with the lane's key; V is filled in, and Lane
// must be the key's.
func SignSnapshot(lane ident.PrivateKey, s Snapshot) (ident.Signed, error) {
	s.V = s.version()
	if s.Lane != lane.Public() {
		return ident.Signed{}, fmt.Errorf("sign snapshot: %w: another lane's key", ErrSnapshot)
	}
	if err := s.validate(); err != nil {
		return ident.Signed{}, fmt.Errorf("sign snapshot: %w", err)
	}
	p, err := wire.Encode(s)
	if err != nil {
		return ident.Signed{}, fmt.Errorf("sign snapshot: %w", err)
	}
	if len(p) > MaxSnapshot {
		return ident.Signed{}, fmt.Errorf("sign snapshot: %w: %d bytes", ErrSnapshot, len(p))
	}
	return lane.Sign(Label, s.Vault, p), nil
}

// VerifySnapshot checks the signature by the lane over the received bytes, and
// that the snapshot belongs to this lane and vault.
func VerifySnapshot(signed ident.Signed, lane ident.PublicKey, vault ident.CID) (Snapshot, error) {
	if len(signed.Object) > MaxSnapshot {
		return Snapshot{}, fmt.Errorf("verify snapshot: %w: %d bytes", ErrSnapshot, len(signed.Object))
	}
	if err := signed.Verify(lane, Label, vault); err != nil {
		return Snapshot{}, fmt.Errorf("verify snapshot: %w", err)
	}
	s, err := ParseSnapshot(signed.Object)
	if err != nil {
		return Snapshot{}, err
	}
	if s.Lane != lane || s.Vault != vault {
		return Snapshot{}, fmt.Errorf("verify snapshot: %w: of another lane or vault", ErrSnapshot)
	}
	return s, nil
}

// ParseSnapshot reads the encoded object alone. Who signed it is for
// VerifySnapshot to say.
func ParseSnapshot(p []byte) (Snapshot, error) {
	if len(p) > MaxSnapshot {
		return Snapshot{}, fmt.Errorf("parse snapshot: %w: %d bytes", ErrSnapshot, len(p))
	}
	var s Snapshot
	err := wire.DecodeVersion(p, snapshotVersion, &s)
	if errors.Is(err, wire.ErrVersion) {
		err = wire.DecodeVersion(p, carriedVersion, &s)
	}
	if err == nil && s.V != s.version() {
		err = fmt.Errorf("%w %d", wire.ErrVersion, s.V)
	}
	if err != nil {
		return Snapshot{}, fmt.Errorf("parse snapshot: %w", err)
	}
	if err := s.validate(); err != nil {
		return Snapshot{}, fmt.Errorf("parse snapshot: %w", err)
	}
	return s, nil
}

func (s *Snapshot) validate() error {
	bad := ""
	switch {
	case len(s.Host) > maxText || len(s.User) > maxText || len(s.Program) > maxText:
		bad = "text too long"
	case len(s.Paths) > maxPaths || len(s.Emptied) > maxPaths || len(s.Tags) > maxTags || len(s.Unread) > MaxUnread:
		bad = "too many paths, tags or unread sources"
	case len(s.TornDatabases) > MaxTorn:
		bad = "too many torn databases"
	case !s.Time.valid() || !s.Read[0].valid() || !s.Read[1].valid() || !s.End.valid():
		bad = "nanoseconds out of range"
	case s.Root == seal.ChunkID{}:
		bad = "no root"
	case s.Object.Defined() && s.Object.Codec() != ident.Raw:
		bad = "object that is not raw"
	case len(s.Objects) > 0 && (len(s.Objects) != len(s.Paths) || s.Object != s.Objects[0]):
		bad = "objects that do not fit its paths"
	case len(s.Objects) > MaxObjects:
		bad = "too many objects"
	case slices.ContainsFunc(s.Objects, func(o ident.CID) bool { return o.Codec() != ident.Raw }):
		bad = "object that is not raw"
	case s.Carried != nil && !s.Carried.valid(s.Partial):
		bad = "invalid origin"
	case slices.ContainsFunc(s.Retag, Retag.invalid):
		bad = "invalid change of tags"
	case max(len(s.Losses), len(s.Returned), len(s.PastLosses), len(s.Regained)) > MaxLosses,
		slices.ContainsFunc(slices.Concat(s.Losses, s.Returned, s.PastLosses, s.Regained), Loss.invalid):
		bad = "invalid loss"
	case !s.Stats.valid() || s.Changes != nil && !s.Changes.valid():
		bad = "negative count"
	}
	for _, t := range s.Tags {
		if t == "" || len(t) > maxText {
			bad = "tag empty or too long"
		}
	}
	if bad != "" {
		return fmt.Errorf("%w: %s", ErrSnapshot, bad)
	}
	return nil
}

func (s Stats) valid() bool {
	return min(s.Files, s.Dirs, s.Others, s.Bytes, s.Added, s.Stored, s.Unread, s.Attributes, s.Changed, s.Vanished, s.Torn) >= 0
}

// AbsolutePaths makes the paths of a command line absolute and clean, in the
// order given and each once: what Archiver.Paths walks and Snapshot.Paths holds.
// On Windows they get the case that they have on disk.
func AbsolutePaths(paths []string) ([]string, error) {
	seen, spelled := make(map[string]bool, len(paths)), spellings{}
	out := make([]string, 0, len(paths))
	for _, p := range paths {
		abs, err := Absolute(p)
		if err != nil {
			return nil, fmt.Errorf("make %q absolute: %w", p, err)
		}
		if abs = spelled.of(abs); !seen[abs] {
			seen[abs] = true
			out = append(out, abs)
		}
	}
	return out, nil
}
