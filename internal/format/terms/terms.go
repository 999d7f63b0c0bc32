// Package terms lets code that does not print offer a sentence in two wordings: one names the parts of a network, and
// one speaks only of disks and data. It does not know who reads; the command chooses. It depends on nothing.
package terms

// Choice returns one of the two wordings of a sentence. A nil Choice takes that of a network, which JSON and pipes carry.
type Choice func(network, disks string) string

// Of returns the chosen wording.
func (c Choice) Of(network, disks string) string {
	if c == nil {
		return network
	}
	return c(network, disks)
}

// Error is a failure with two wordings. Its text is that of a network.
type Error struct{ Network, Disks string }

func (e Error) Error() string { return e.Network }

// ForDisks returns the other wording.
func (e Error) ForDisks() string { return e.Disks }
