package backuprun

import (
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/replica"
	"holdfast/vault/replica/denial"
)

// Result describes an acknowledged backup. A
// quorum has the certificate, and the shards are on disk.
type Result struct {
	Final      replica.Final
	Snapshot   snapshot.Snapshot
	Unread     []snapshot.Unread
	Notes      archiver.Notes
	Durability Durability
	Law        []string    // who holds more of its last entry than may be lost together, a line each
	Segments   int         // that this run introduced, those of its checkpoints included
	Silent     []string    // names of the members that did not answer before it began, or were passed over
	Refused    denial.List // those of Silent that answered and refused
	Full       []string    // names of the operators that announced no space when its last entry began

	// SmallChunksUnused says that it has stored a database whole, because SmallChunks is off in a network unless it is set.
	SmallChunksUnused bool
}

// ID is the snapshot's name.
func (r Result) ID() string { return r.Final.Link.CID.Hex() }

// Complete reports whether all shards are placed and all members have the
// certificate.
func (r Result) Complete() bool { return r.Durability.Missing == 0 && r.Final.OnAll() }

// silentMembers names the members that did not answer at the start, or were passed over since.
func (s session) silentMembers() []string {
	names := s.Replica.StandingOf(s.Replica.Heard()).Silent
	for _, m := range s.Charter().Members {
		if s.Replica.Stragglers.PassedOver(m.Node) && !slices.Contains(names, m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}
