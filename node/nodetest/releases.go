package nodetest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
)

// Voter is what one member says of releases.
type Voter struct {
	state   ledger.ReleaseState
	Charter ident.CID        // in force, as it says
	Clock   time.Duration    // its clock less the test's
	Until   time.Time        // when it stops taking the release back
	Vote    ident.PrivateKey // signs its answers
	silent  bool
	Nonce   *[16]byte // instead of the one asked with
	Takes   ident.CID // a release that it takes back, whatever it says of others

	Certifies ident.CID // a release that it confirms, likewise, unless it takes it back
}

// Quorum is a vault's members, who have certified releases.
type Quorum struct {
	B      *Bench
	Voters map[ident.PublicKey]*Voter // by node
	Serves [][]byte                   // encoded ledger.Released, what every member has to show
	During func()                     // called before each answer about a release; may be nil
	one    sync.Mutex                 // they answer one after another
}

// Quorum returns the vault's members, who know of no release yet.
func (b *Bench) Quorum() *Quorum {
	c := &Quorum{B: b, Voters: map[ident.PublicKey]*Voter{}}
	for _, m := range b.Vault.Members {
		c.Voters[m.Node.Public()] = &Voter{Charter: b.Vault.ID(), Vote: m.Vote, state: ledger.ReleaseUnknown}
	}
	return c
}

// Say sets what the members say, in their order; who is not named is silent.
func (c *Quorum) Say(states ...ledger.ReleaseState) {
	for i, m := range c.B.Vault.Members {
		j := c.Voters[m.Node.Public()]
		j.silent = i >= len(states)
		if !j.silent {
			j.state = states[i]
		}
	}
}

// At implements members.Witnesses.
func (c *Quorum) At(node ident.PublicKey) members.Witness {
	return quorumWitness{c, c.Voters[node], node}
}

type quorumWitness struct {
	*Quorum
	*Voter
	node ident.PublicKey
}

// ErrNoAnswer is the error of a silent member.
var ErrNoAnswer = errors.New("no answer")

// Segments implements members.Witness.
func (w quorumWitness) Segments(context.Context, ident.CID, [16]byte, []ident.CID) (ident.Signed, error) {
	return ident.Signed{}, ErrNoAnswer
}

// Successions implements members.Witness.
func (w quorumWitness) Successions(context.Context, ident.CID, int64) ([][]byte, error) {
	w.one.Lock()
	defer w.one.Unlock()
	if w.silent {
		return nil, ErrNoAnswer
	}
	return nil, nil
}

// Released implements members.Witness.
func (w quorumWitness) Released(_ context.Context, _ ident.CID, from int64, limit int) ([][]byte, error) {
	w.one.Lock()
	defer w.one.Unlock()
	if w.silent {
		return nil, ErrNoAnswer
	}
	var out [][]byte
	for _, p := range w.Serves {
		if r, err := ledger.ParseReleased(p); err == nil && r.Seq >= from && len(out) < limit {
			out = append(out, p)
		}
	}
	return out, nil
}

// Standing implements members.Witness.
func (w quorumWitness) Standing(_ context.Context, vault ident.CID, nonce [16]byte, releases []ident.CID) (ident.Signed, error) {
	w.one.Lock()
	defer w.one.Unlock()
	if w.silent {
		return ident.Signed{}, ErrNoAnswer
	}
	if w.During != nil {
		w.During()
	}
	if w.Voter.Nonce != nil {
		nonce = *w.Voter.Nonce
	}
	m, _ := w.B.Vault.Charter.MemberByNode(w.node)
	a := ledger.Standing{
		Vault: vault, Charter: w.Charter, Nonce: nonce, Operator: m.Operator, Clock: ledger.Millis(w.B.Clock.Now().Add(w.Clock)),
	}
	for _, r := range releases {
		st := ledger.ReleaseStanding{Release: r, State: w.state}
		if r == w.Certifies {
			st.State = ledger.ReleaseCertified
		}
		if r == w.Takes {
			st.State = ledger.ReleaseUndone
		}
		if st.State == ledger.ReleaseCertified {
			st.Until = ledger.Millis(w.Until)
		}
		a.States = append(a.States, st)
	}
	return ledger.SignStanding(w.Vote, a)
}

// ReleaseOf certifies the release of segments for a request. All members confirm it from then on.
func (c *Quorum) ReleaseOf(request ident.CID, segments ...ident.CID) ledger.Release {
	c.B.T.Helper()
	r := ledger.Release{Vault: c.B.Vault.ID(), Charter: c.B.Vault.Charter.CID(), Request: request, Segments: segments}
	p, err := r.Encode()
	must(c.B.T, err)
	r, err = ledger.ParseRelease(p)
	must(c.B.T, err)
	var consents []ident.Signed
	for _, m := range c.B.Vault.Members[:c.B.Vault.Charter.Quorum()] {
		s, err := ledger.SignConsent(m.Vote, ledger.Consent{
			Vault: r.Vault, Charter: r.Charter, Release: r.CID(), Operator: m.Operator.Public(), Clock: ledger.Millis(c.B.Clock.Now()),
		})
		must(c.B.T, err)
		consents = append(consents, s)
	}
	cert, _, err := ledger.NewReleaseCertificate(p, consents, c.B.Vault.Charter)
	must(c.B.T, err)
	c.Serve(ledger.Released{Cert: cert})
	c.Say(slices.Repeat([]ledger.ReleaseState{ledger.ReleaseCertified}, len(c.B.Vault.Members))...)
	for _, j := range c.Voters {
		j.Until = c.B.Clock.Now().Add(c.B.Vault.Charter.Terms().Trash)
	}
	return r
}

// Serve appends a release to those that the members show.
func (c *Quorum) Serve(r ledger.Released) {
	c.B.T.Helper()
	r.Seq = int64(len(c.Serves) + 1)
	p, err := r.Encode()
	must(c.B.T, err)
	c.Serves = append(c.Serves, p)
}

// Undo certifies that a release is taken back.
func (c *Quorum) Undo(r ledger.Release) {
	c.B.T.Helper()
	var words []ident.Signed
	for _, m := range c.B.Vault.Members[:c.B.Vault.Charter.Quorum()] {
		s, err := ledger.SignUndone(m.Vote, ledger.Undone{
			Vault: r.Vault, Charter: r.Charter, Release: r.CID(), Operator: m.Operator.Public(), Clock: ledger.Millis(c.B.Clock.Now()),
		})
		must(c.B.T, err)
		words = append(words, s)
	}
	cert, _, err := ledger.NewUndoCertificate(r.CID(), words, c.B.Vault.Charter)
	must(c.B.T, err)
	first, err := ledger.ParseReleased(c.Serves[0])
	must(c.B.T, err)
	c.Serve(ledger.Released{Cert: first.Cert, Undo: cert})
	c.Say(slices.Repeat([]ledger.ReleaseState{ledger.ReleaseUndone}, len(c.B.Vault.Members))...)
}
