package holdings

import "holdfast/store/seats"

// Seats counts the members of a vault in a person's own store, as their folders show them. No node is asked.
type Seats struct {
	Working   int // can run on this machine
	Stopped   int // have their files, but cannot run
	Elsewhere int // are on other machines, and are taken to work
}

// CanServe reports whether enough seats can run to read the vault, and so to rebuild the others.
func (s Seats) CanServe() bool { return s.Working+s.Elsewhere >= seats.Readable }

// CanBeRead reports whether the data can be read at least from the seats' files. Only a store that cannot may be given up.
func (s Seats) CanBeRead() bool { return s.Working+s.Stopped+s.Elsewhere >= seats.Readable }
