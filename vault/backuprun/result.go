package backuprun

import (
	"context"
	"errors"
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/p2p/straggler"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/replica"
)

// Result describes an acknowledged backup. A
// quorum has the certificate, and the shards are on disk.
type Result struct {
	Final      replica.Final
	Snapshot   snapshot.Snapshot
	Unread     []snapshot.Unread
	Notes      archiver.Notes
	Unmounted  []string // missing disks whose mount points have other files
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

// silentMembers names the members that did not answer at the start, or were passed over since. It leaves out those
// that were only slow, and have answered meanwhile.
func (s session) silentMembers() []string {
	heard := slices.DeleteFunc(slices.Clone(s.Replica.Heard()), s.wasOnlySlow)
	names := s.Replica.StandingOf(heard).Silent
	for _, m := range s.Charter().Members {
		if s.Replica.Stragglers.PassedOver(m.Node) && !slices.Contains(names, m.Name) {
			names = append(names, m.Name)
		}
	}
	return names
}

// wasOnlySlow reports whether a member's answer was not waited for, and its line has since turned out to be slow.
func (s session) wasOnlySlow(a poll.Answer[ledger.Heads]) bool {
	wasEnded := errors.Is(a.Err, context.Canceled) || errors.Is(a.Err, straggler.ErrPassedOver)
	return wasEnded && s.Replica.Stragglers.Lag(a.Member.Node) > 0
}
