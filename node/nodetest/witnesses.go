package nodetest

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/members"
	"holdfast/p2p/shardrpc"
)

// CharterWitnesses are a vault's members of whom all but one are silent about charters.
type CharterWitnesses struct {
	Node  ident.PublicKey
	Links func(from int64) [][]byte
	Asked int

	mu sync.Mutex
}

// At implements members.Witnesses.
func (c *CharterWitnesses) At(node ident.PublicKey) members.Witness { return charterWitness{c, node} }

type charterWitness struct {
	*CharterWitnesses
	node ident.PublicKey
}

// Successions implements members.Witness.
func (c charterWitness) Successions(_ context.Context, _ ident.CID, from int64) ([][]byte, error) {
	if c.node != c.CharterWitnesses.Node {
		return nil, ErrNoAnswer
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Asked++
	return c.Links(from), nil
}

// Segments implements members.Witness.
func (c charterWitness) Segments(context.Context, ident.CID, [16]byte, []ident.CID) (ident.Signed, error) {
	return ident.Signed{}, ErrNoAnswer
}

// Released implements members.Witness.
func (c charterWitness) Released(context.Context, ident.CID, int64, int) ([][]byte, error) {
	return nil, ErrNoAnswer
}

// Standing implements members.Witness.
func (c charterWitness) Standing(context.Context, ident.CID, [16]byte, []ident.CID) (ident.Signed, error) {
	return ident.Signed{}, ErrNoAnswer
}

// Prover is a new holder that proves all, or answers as it is told.
type Prover struct {
	Outcomes func(n int) []shardrpc.Outcome
	Err      error
	Asked    *[]shardrpc.Challenge
}

// Audit records the challenges and answers as configured.
func (t Prover) Audit(_ context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	*t.Asked = append(*t.Asked, challenges...)
	if t.Err != nil {
		return nil, t.Err
	}
	if t.Outcomes != nil {
		return t.Outcomes(len(challenges)), nil
	}
	return make([]shardrpc.Outcome, len(challenges)), nil // shardrpc.Proved
}

// Answers returns fixed outcomes for a Prover.
func Answers(list ...shardrpc.Outcome) func(int) []shardrpc.Outcome {
	return func(int) []shardrpc.Outcome { return list }
}

// Opinions are what each member says of every segment; a member that is not in it
// does not answer.
type Opinions map[ident.PublicKey]Opinion

// Opinion is one member's answer about every segment.
type Opinion struct {
	state   ledger.State
	Clock   time.Time
	Vote    ident.PrivateKey // signs the answer
	Nonce   *[16]byte        // instead of the one asked with
	Charter ident.CID        // instead of the first one
}

// FakeWitnesses answers for the members of a vault.
type FakeWitnesses struct {
	Vault *ledgertest.Vault
	Says  Opinions
}

// At implements members.Witnesses.
func (w *FakeWitnesses) At(node ident.PublicKey) members.Witness { return FakeWitness{w, node} }

// FakeWitness is one member, which knows of no other charter and no release.
type FakeWitness struct {
	*FakeWitnesses
	Node ident.PublicKey
}

// Segments implements members.Witness.
func (w FakeWitness) Segments(_ context.Context, vault ident.CID, nonce [16]byte, segments []ident.CID) (ident.Signed, error) {
	o, ok := w.Says[w.Node]
	if !ok || vault != w.Vault.ID() {
		return ident.Signed{}, errors.New("no answer")
	}
	m, _ := w.Vault.Charter.MemberByNode(w.Node)
	if o.Nonce != nil {
		nonce = *o.Nonce
	}
	a := ledger.Segments{Vault: vault, Charter: cmp.Or(o.Charter, vault), Nonce: nonce, Operator: m.Operator, Clock: ledger.Millis(o.Clock)}
	for _, s := range segments {
		a.States = append(a.States, ledger.SegmentState{Segment: s, State: o.state})
	}
	return ledger.SignSegments(o.Vote, a)
}

// Successions implements members.Witness.
func (w FakeWitness) Successions(context.Context, ident.CID, int64) ([][]byte, error) {
	return nil, nil
}

// Released implements members.Witness.
func (w FakeWitness) Released(context.Context, ident.CID, int64, int) ([][]byte, error) {
	return nil, nil
}

// Standing implements members.Witness.
func (w FakeWitness) Standing(context.Context, ident.CID, [16]byte, []ident.CID) (ident.Signed, error) {
	return ident.Signed{}, ledger.ErrUnknownRequest
}

// Say makes everybody's opinion, which a test then changes.
func (b *Bench) Say(states ...ledger.State) Opinions {
	says := Opinions{}
	for i, s := range states {
		m := b.Vault.Members[i]
		says[m.Node.Public()] = Opinion{state: s, Clock: b.Clock.Now(), Vote: m.Vote}
	}
	return says
}
