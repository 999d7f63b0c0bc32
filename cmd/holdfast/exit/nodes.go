package exit

import (
	"holdfast/internal/prose"
)

// NodesError is a command's own verdict whose text speaks of nodes or shards. The owner of a store reads about his
// disks in its place: of the one that is at fault, or else the wording for disks.
type NodesError prose.TermsError

func (e NodesError) Error() string { return e.Network }

// ForDisks returns the wording for the owner of a store.
func (e NodesError) ForDisks() string { return e.Disks }
