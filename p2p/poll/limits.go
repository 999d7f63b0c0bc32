package poll

import (
	"time"

	"holdfast/internal/errkind"
)

// How long members are waited for.
const (
	AskLimit   = 10 * time.Second // for a small answer
	AskGrace   = 300 * time.Millisecond
	WriteLimit = 60 * time.Second // for a vote or an ack
	WriteGrace = 5 * time.Second  // exit 0 wants all members; this long the late ones may take
)

// What can go wrong between a device and the members.
var (
	ErrNetwork  = errkind.New(errkind.Network, "network out of reach")
	ErrNoQuorum = errkind.New(errkind.Network, "too few of the vault's operators answered")
	ErrFork     = errkind.New(errkind.Integrity, "an operator sent data that contradicts the vault's history")
)

// ErrTooFewNodes says that a commit cannot be placed: more operators are needed.
var ErrTooFewNodes = errkind.New(errkind.Network, "too few nodes")
