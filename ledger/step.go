package ledger

import (
	"fmt"

	"holdfast/internal/ident"
)

// StepKind says what the members change.
type StepKind string

// The kinds of steps. None changes more than one vote.
const (
	StepAdmit   StepKind = "admit"   // Servers become holders and candidates; a stranger's joins the base
	StepMove    StepKind = "move"    // the one of Servers gets its operator's vote
	StepExpel   StepKind = "expel"   // Out may neither vote nor hold; In may get its vote
	StepReplace StepKind = "replace" // In gets the vote of Out, who stays a holder
	StepDrop    StepKind = "drop"    // Out loses its vote, and stays a holder
	StepSeat    StepKind = "seat"    // In gets a vote
	StepRenew   StepKind = "renew"   // only the vote keys change
)

// Step is one change that the members of a following vault make without its owner.
type Step struct {
	Kind    StepKind        `cbor:"kind"`
	Servers []Server        `cbor:"servers,omitempty"` // sorted by operator
	Out     ident.PublicKey `cbor:"out,omitzero"`      // an operator
	In      ident.PublicKey `cbor:"in,omitzero"`       // a candidate's operator

	// Stranger says that Out loses a vote which the owner's key alone has given it. It becomes no
	// candidate: it would get a vote again, without anybody having admitted it.
	Stranger bool `cbor:"stranger,omitempty"`
}

func refuseStep(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrStep, fmt.Sprintf(format, args...))
}

// stepForm says which fields a step has.
type stepForm struct{ servers, out, in bool }

// wellFormed reports whether s has exactly the fields of its kind.
func (s Step) wellFormed() bool {
	has := stepForm{servers: len(s.Servers) > 0, out: !s.Out.IsZero(), in: !s.In.IsZero()}
	misplaced := s.Stranger && !s.demotes()
	if misplaced || !validServers(s.Servers) {
		return false
	}
	switch s.Kind {
	case StepAdmit:
		return has == stepForm{servers: true}
	case StepMove:
		return has == stepForm{servers: true} && len(s.Servers) == 1
	case StepExpel:
		return has.out && !has.servers
	case StepReplace:
		return has == stepForm{out: true, in: true}
	case StepDrop:
		return has == stepForm{out: true}
	case StepSeat:
		return has == stepForm{in: true}
	case StepRenew:
		return has == stepForm{}
	}
	return false
}

// demotes reports whether a member loses its vote and stays a holder.
func (s Step) demotes() bool { return s.Kind == StepReplace || s.Kind == StepDrop }

// gains returns the operator whose server gets a vote; zero for none.
func (s Step) gains() ident.PublicKey {
	if s.Kind == StepMove {
		return s.Servers[0].Operator
	}
	return s.In
}

// take returns c with the members, holders and candidates after a step. A server that gets a
// vote has no vote key yet.
func (c Charter) take(s Step) (Charter, error) {
	switch {
	case !c.Follows():
		return Charter{}, refuseStep("the vault does not follow its operators")
	case !s.wellFormed():
		return Charter{}, refuseStep("a step of kind %.20q with other fields", string(s.Kind))
	case s.In == s.Out && !s.In.IsZero():
		return Charter{}, refuseStep("an operator cannot take its own vote")
	}
	next := c
	for _, change := range []func(Step) error{next.takeServers, next.takeOut, next.takeIn} {
		if err := change(s); err != nil {
			return Charter{}, err
		}
	}
	// SPEC: A step does not change f.
	if next.Faults() != c.Faults() {
		err := refuseStep("%d members would tolerate %d dishonest ones instead of %d", len(next.Members), next.Faults(), c.Faults())
		if next.Faults() < c.Faults() {
			err = &Obstacle{Kind: AwaitsNewcomer, Err: err}
		}
		return Charter{}, err
	}
	return next, nil
}

func (c *Charter) takeServers(s Step) error {
	change := c.admit
	if s.Kind == StepMove {
		change = c.move
	}
	for _, server := range s.Servers {
		// SPEC: A step names no server of a declined operator.
		if c.Declines(server.Operator) {
			return refuseStep("the owner has declined %s", server.Name)
		}
		if err := change(server); err != nil {
			return err
		}
	}
	return nil
}

func (c *Charter) admit(s Server) error {
	if m, votes := c.Member(s.Operator); votes {
		if !m.Server().Same(s) {
			return refuseStep("%s votes with another server", s.Name)
		}
		return nil
	}
	if was, ok := c.Candidate(s.Operator); ok && was.Same(s) {
		return refuseStep("%s is a candidate already", s.Name)
	}
	c.Admitted = listWith(c.Admitted, s.Operator, itself)
	c.Candidates = listWith(c.Candidates, s, Server.operator)
	return nil
}

func (c *Charter) move(s Server) error {
	if _, votes := c.Member(s.Operator); !votes {
		return refuseStep("%s has no vote", s.Name)
	}
	c.Members = listWith(c.Members, s.asMember(), Member.operator)
	return nil
}

func (c *Charter) takeOut(s Step) error {
	if s.Out.IsZero() {
		return nil
	}
	m, votes := c.Member(s.Out)
	needsVote := s.demotes() || !s.In.IsZero()
	switch {
	case !c.Admits(s.Out):
		return refuseStep("operator %s is no holder", s.Out.Short())
	case needsVote && !votes:
		return refuseStep("operator %s has no vote", s.Out.Short())
	}
	c.Members = listWithout(c.Members, s.Out, Member.operator)
	if s.Kind == StepExpel {
		c.Admitted = listWithout(c.Admitted, s.Out, itself)
		c.Candidates = listWithout(c.Candidates, s.Out, Server.operator)
		return nil
	}
	// SPEC: A member that is replaced or dropped stays a holder.
	c.Admitted = listWith(c.Admitted, s.Out, itself)
	if !s.Stranger && !c.Declines(s.Out) {
		c.Candidates = listWith(c.Candidates, m.Server(), Server.operator)
	}
	return nil
}

func (c *Charter) takeIn(s Step) error {
	if s.In.IsZero() {
		return nil
	}
	server, ok := c.Candidate(s.In)
	if !ok {
		return refuseStep("operator %s is no candidate", s.In.Short())
	}
	c.Candidates = listWithout(c.Candidates, s.In, Server.operator)
	c.Members = listWith(c.Members, server.asMember(), Member.operator)
	return nil
}
