package powercut

import (
	"math/rand/v2"
	"slices"
)

// Keep says which of the unflushed changes reach the disk anyway.
type Keep int

const (
	Nothing    Keep = iota // finds a flush that is missing before an acknowledgement
	Newest                 // only the last change: finds a flush that is missing between two changes
	Names                  // all names and no data, as a journaling file system may
	Everything             // as if only the process was killed
	Some                   // a seeded part, with writes torn between sectors
)

func (k Keep) String() string {
	return [...]string{"nothing unflushed", "only the newest change", "all names", "everything", "a random part"}[k]
}

const sectorSize = 512

// survivors returns the unflushed changes that a cut keeps, in their order. A rename is kept whole, and
// a change of a name is kept together with the earlier changes of that name.
func (s *state) survivors(cut Cut, seed uint64) []change {
	type name struct {
		folder *file
		name   string
	}
	random := rand.New(rand.NewPCG(seed, uint64(cut.Step)))
	needed := map[name]bool{}
	var kept []change
	for rest := s.unflushed; len(rest) > 0; {
		first := len(rest) - 1
		for first > 0 && rest[first-1].step == rest[first].step {
			first--
		}
		group := rest[first:]
		keep := cut.Keep.chooses(group[0], len(rest) == len(s.unflushed), random)
		rest = rest[:first]
		if !keep && !slices.ContainsFunc(group, func(c change) bool { return needed[name{c.of, c.name}] }) {
			continue
		}
		for _, c := range slices.Backward(group) {
			needed[name{c.of, c.name}] = c.name != ""
			if cut.Keep == Some && c.data != nil {
				c = tear(c, random)
			}
			kept = append(kept, c)
		}
	}
	slices.Reverse(kept)
	return kept
}

func (k Keep) chooses(c change, newest bool, random *rand.Rand) bool {
	switch k {
	case Newest:
		return newest
	case Names:
		return c.name != ""
	case Some:
		return random.IntN(2) == 0
	default:
		return k == Everything
	}
}

// tear returns all of a write, or the sectors before a random one, or those from it on.
func tear(write change, random *rand.Rand) change {
	at := (write.offset+random.Int64N(int64(len(write.data))))/sectorSize*sectorSize - write.offset
	if at <= 0 {
		return write
	}
	switch random.IntN(3) {
	case 0:
		write.data = write.data[:at]
	case 1:
		write.offset, write.data = write.offset+at, write.data[at:]
	}
	return write
}
