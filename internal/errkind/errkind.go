// Package errkind lets an error carry its kind from where it is declared. The kind decides the command's exit code,
// and the error that the library documents. The package knows no error of holdfast and no hint. It stands on
// diskfault.
package errkind

import (
	"errors"
	"io/fs"

	"holdfast/internal/system/diskfault"
)

// Kind is a class of failures. Mark makes it a target for errors.Is.
type Kind struct {
	Code int // the command's exit code
	text string
}

func (k Kind) Error() string { return k.text }

// None is the kind of an error that carries none.
var None Kind

// The root package exports these kinds.
var (
	NotFound   = Kind{1, "not found"}
	Incomplete = Kind{3, "some files are missing"}
	LowMargin  = Kind{4, "stored, but with less than a safe margin"}
	NoVault    = Kind{10, "no such vault"}
	Busy       = Kind{11, "another process is writing to the vault"}
	NoRight    = Kind{13, "this device has no right to do that"}
	Full       = Kind{15, "a quota or disk is full"}
	Network    = Kind{20, "too few operators answer"}
	OutOfReach = Kind{21, "the data is out of reach"}
	Lost       = Kind{22, "the data is lost"}
	Integrity  = Kind{23, "bytes were rejected"}
	Invalid    = Kind{64, "invalid argument"}
)

// Only the command tells these apart.
var (
	NodeRuns    = Kind{11, "the node is running"}
	WrongPhrase = Kind{12, "wrong recovery words, passphrase or share"}
	Outsider    = Kind{13, "not a participant of the network"}
	Forbidden   = Kind{14, "the vault's rules forbid that"}
	NodeFull    = Kind{15, "one node is full"}
	Clock       = Kind{24, "the clock is unusable"}
	Config      = Kind{65, "wrong configuration"}
)

// All lists the kinds. Of several that one error wraps, the first decides. What waiting cannot mend comes before
// Network, and the answer of a single node comes after it.
func All() []Kind {
	return []Kind{
		NoVault, Busy, NoRight, Lost, OutOfReach, Full, Integrity, Network, Invalid, Incomplete, NotFound, LowMargin,
		NodeRuns, WrongPhrase, Outsider, Forbidden, NodeFull, Clock, Config,
	}
}

// New is errors.New for an error of a kind.
func New(kind Kind, text string) error { return &carrier{kind, text} }

// With returns an error that carries a kind, has the text of err, and wraps it.
func With(kind Kind, err error) error { return &wrapper{carrier{kind, err.Error()}, err} }

type carrier struct {
	kind Kind
	text string
}

func (c *carrier) Error() string { return c.text }

func (c *carrier) Is(target error) bool { return target == carried(c.kind) }

type wrapper struct {
	carrier
	err error
}

func (w *wrapper) Unwrap() error { return w.err }

// carried is the target by which Of searches for a kind. Callers cannot name it, so errors.Is shows them only the one
// kind that Mark has chosen.
type carried Kind

func (c carried) Error() string { return c.text }

// Of returns the kind of an error, or None.
func Of(err error) Kind {
	ofSystem := map[Kind]bool{Full: diskfault.Of(err).LacksRoom(), Invalid: errors.Is(err, fs.ErrInvalid)}
	for _, kind := range All() {
		if errors.Is(err, carried(kind)) || ofSystem[kind] {
			return kind
		}
	}
	return None
}

// Mark returns an error with the same text that also wraps the kind of err, if it has one.
func Mark(err error) error {
	if kind := Of(err); kind != None {
		return marked{err, kind}
	}
	return err
}

type marked struct{ err, kind error }

func (m marked) Error() string { return m.err.Error() }

func (m marked) Unwrap() []error { return []error{m.err, m.kind} }
