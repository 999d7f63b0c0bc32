package admission

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/followrpc"
)

// What keeps a server from being admitted, or an admission from being withdrawn.
var (
	ErrNotAdmitted = errkind.New(errkind.NotFound, "this node has not admitted that operator")
	ErrAmbiguous   = errkind.New(errkind.Invalid, "several admitted operators have that name")
	ErrNoServer    = errkind.New(errkind.Network, "no node of that operator answers")
	ErrSeveral     = errkind.New(errkind.Invalid, "that operator has several servers, and none waits for admission")
	ErrOwn         = errkind.New(errkind.Invalid, "an operator does not admit its own node")
)

// maxFormer is how many former servers a book remembers.
const maxFormer = 1024

// Book is what an operator has decided. The zero value admits no server. Methods never change a list in place.
type Book struct {
	Admitted []Admitted      `cbor:"admitted,omitempty"` // one for each operator
	Former   []ledger.Server `cbor:"former,omitempty"`   // withdrawn or replaced, the oldest first
	Expelled []Expelled      `cbor:"expelled,omitempty"`
}

// Admitted is a server that the operator has admitted by hand.
type Admitted struct {
	ledger.Server
	Since int64 `cbor:"since"` // ms
}

// Expelled is an operator whose removal this one has typed.
type Expelled struct {
	Operator ident.PublicKey `cbor:"operator"`
	Since    int64           `cbor:"since"` // ms
}

// Admits reports whether a server's keys are admitted, and since when.
func (b Book) Admits(s ledger.Server) (since time.Time, ok bool) {
	i := slices.IndexFunc(b.Admitted, func(a Admitted) bool { return a.Same(s) })
	if _, expelled := b.Expels(s.Operator); i < 0 || expelled {
		return time.Time{}, false
	}
	return ledger.Time(b.Admitted[i].Since), true
}

// Expels reports whether an operator is to be expelled, and since when.
func (b Book) Expels(operator ident.PublicKey) (since time.Time, ok bool) {
	i := slices.IndexFunc(b.Expelled, func(e Expelled) bool { return e.Operator == operator })
	if i < 0 {
		return time.Time{}, false
	}
	return ledger.Time(b.Expelled[i].Since), true
}

// Rejects reports whether a server's admission was withdrawn or replaced, or its operator is to be expelled.
func (b Book) Rejects(s ledger.Server) bool {
	_, expelled := b.Expels(s.Operator)
	return expelled || slices.ContainsFunc(b.Former, s.Same)
}

// Servers returns all servers that are admitted or once were.
func (b Book) Servers() []ledger.Server {
	all := slices.Clone(b.Former)
	for _, a := range b.Admitted {
		all = append(all, a.Server)
	}
	return all
}

// Find returns the admitted server that a person means by a key, a fingerprint or a name.
func (b Book) Find(ref string) (ledger.Server, error) {
	var named []ledger.Server
	for _, a := range b.Admitted {
		if slices.Contains([]string{a.Operator.String(), a.Operator.Short(), a.Node.String(), a.Fingerprint()}, ref) {
			return a.Server, nil
		}
		if strings.EqualFold(a.Name, ref) {
			named = append(named, a.Server)
		}
	}
	switch len(named) {
	case 0:
		return ledger.Server{}, fmt.Errorf("%q: %w", ref, ErrNotAdmitted)
	case 1:
		return named[0], nil
	}
	return ledger.Server{}, fmt.Errorf("%q: %w; name one by its key", ref, ErrAmbiguous)
}

// Told returns what other nodes are told of the book.
func (b Book) Told() (told followrpc.Admissions) {
	for _, a := range b.Admitted {
		if !b.Rejects(a.Server) {
			told.Admitted = append(told.Admitted, a.Server)
		}
	}
	for _, e := range b.Expelled {
		told.Expelled = append(told.Expelled, e.Operator)
	}
	return told
}

// With returns the book with a server in the place of its operator's earlier one. An admission with the same keys,
// name and zone keeps its time.
func (b Book) With(s ledger.Server, now time.Time) Book {
	b = b.pardoning(s.Operator)
	if !slices.Contains(b.Told().Admitted, s) {
		b = b.without(s.Operator)
		b.Admitted = append(b.Admitted, Admitted{Server: s, Since: ledger.Millis(now)})
	}
	b.Former = slices.DeleteFunc(slices.Clone(b.Former), s.Same)
	return b
}

func (b Book) without(operator ident.PublicKey) Book {
	var kept []Admitted
	for _, a := range b.Admitted {
		if a.Operator != operator {
			kept = append(kept, a)
			continue
		}
		newest := b.Former[max(len(b.Former)-maxFormer+1, 0):]
		b.Former = append(slices.Clone(newest), a.Server)
	}
	b.Admitted = kept
	return b
}

// Expelling returns the book with an expulsion. An admission of that operator rests while it stands.
func (b Book) Expelling(operator ident.PublicKey, now time.Time) Book {
	if _, ok := b.Expels(operator); !ok {
		b.Expelled = append(slices.Clone(b.Expelled), Expelled{Operator: operator, Since: ledger.Millis(now)})
	}
	return b
}

func (b Book) pardoning(operator ident.PublicKey) Book {
	b.Expelled = slices.DeleteFunc(slices.Clone(b.Expelled), func(e Expelled) bool { return e.Operator == operator })
	return b
}
