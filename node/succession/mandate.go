package succession

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/followrpc"
	"holdfast/p2p/poll"
)

// This file holds how a driver gets a mandate. No member freezes before that, so a failure here stops no backup.

// mandate returns the signed successor of a step.
func (d *drive) mandate(ctx context.Context, p planned, leaves map[ident.PublicKey]ident.Signed) (ident.Signed, error) {
	if s, ok := gainer(d.charter, p.Step); ok {
		if err := d.prepare(ctx, s); err != nil {
			return ident.Signed{}, &ledger.Obstacle{Kind: ledger.AwaitsCandidate, By: s.Operator, Err: fmt.Errorf("prepare %s: %w", s.Name, err)}
		}
	}
	if raisesQuorum(d.charter, p.Step) {
		if err := d.confirmLargerQuorum(ctx, d.chain, p.Step.In, d.prepareAny); err != nil {
			return ident.Signed{}, err
		}
	}
	var motion ledger.Motion
	if p.unseats() {
		motion.Leave = leaves[p.Step.Out]
	}
	return d.endorsed(ctx, p.Step, motion)
}

// prepare has a server pull the ledger. One that does not keep it yet takes it as a new member does from the owner.
func (d *drive) prepare(ctx context.Context, s ledger.Server) error {
	err := d.askToPrepare(ctx, d.chain, s)
	if !errors.Is(err, followrpc.ErrNoLedger) {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, poll.AskLimit)
	defer cancel()
	// Without a key that waits, it accepts no vault whose first charter does not name it.
	if _, err := d.At(s.Node).Key(limited, d.chain.ID(), ledger.KeyNonce(d.charter.CID())); err != nil {
		return err
	}
	if _, err := d.At(s.Node).Accept(limited, d.chain.Charters()[0]); err != nil {
		return err
	}
	return d.askToPrepare(ctx, d.chain, s)
}

// endorsed completes a motion with the draft of a step, and returns the successor if a quorum endorses it.
func (d *drive) endorsed(ctx context.Context, step ledger.Step, motion ledger.Motion) (successor ident.Signed, err error) {
	keys, created := d.askKeys(ctx, step), d.Now()
	if !created.Before(d.turn.End) { // a drive may outlast its turn, and members endorse only a draft of its own
		created = d.turn.End.Add(-time.Millisecond)
	}
	motion.Draft, err = d.chain.Draft(step, keys, created)
	if err != nil {
		return ident.Signed{}, err
	}
	quorum := d.charter.Quorum()
	answers := poll.Gather(ctx, d.signing, poll.Wait{Enough: quorum, Limit: poll.WriteLimit}, func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		signed, err := d.At(m.Node).Endorse(ctx, d.chain.ID(), motion)
		if err != nil {
			return signed, err
		}
		signer, err := d.chain.VerifyEndorsement(signed, motion.Draft)
		if err == nil && signer.Operator != m.Operator {
			err = poll.ErrFork
		}
		return signed, err
	})
	var endorsements []ident.Signed
	for _, a := range answers {
		if a.Err == nil {
			endorsements = append(endorsements, a.Value)
		}
	}
	if len(endorsements) < quorum {
		return ident.Signed{}, &ledger.Obstacle{Kind: ledger.AwaitsOperators, Err: poll.TooFew(answers, len(endorsements), quorum)}
	}
	if err := d.claim(ctx); err != nil {
		return ident.Signed{}, err
	}
	return d.chain.SignMandate(d.key, motion.Draft, endorsements)
}

// offeredKey is a server's verified word for its next vote key.
type offeredKey struct {
	vote  ident.PublicKey
	proof ledger.KeyProof
}

// askKeys returns the words of those members after a step that answer.
func (d *drive) askKeys(ctx context.Context, step ledger.Step) []ledger.KeyProof {
	in, gains := gainer(d.charter, step)
	asked := slices.DeleteFunc(slices.Clone(d.signing), func(m ledger.Member) bool { return m.Operator == step.Out || m.Operator == in.Operator })
	if gains {
		asked = append(asked, ledger.Member{Operator: in.Operator, Name: in.Name, Node: in.Node, Certified: in.Certified})
	}
	var offered []offeredKey
	for _, a := range poll.Gather(ctx, asked, poll.Wait{Enough: len(asked), Limit: poll.AskLimit}, d.askKey) {
		if a.Err != nil {
			d.Log.Debug("a member gives no new vote key", "vault", d.chain.ID().String(), "member", a.Member.Name, "reason", a.Err)
			continue
		}
		offered = append(offered, a.Value)
	}
	return distinctKeys(offered, d.charter, in)
}

func (d *drive) askKey(ctx context.Context, m ledger.Member) (offeredKey, error) {
	cert, err := d.Directory.Certificate(ctx, m.Server())
	if err != nil {
		return offeredKey{}, err
	}
	word, err := d.At(m.Node).Key(ctx, d.chain.ID(), ledger.KeyNonce(d.charter.CID()))
	if err != nil {
		return offeredKey{}, err
	}
	proof := ledger.KeyProof{Word: word, Cert: cert}
	k, err := ledger.VerifyFreshKeyProof(proof, d.charter, d.Now())
	return offeredKey{vote: k.Vote, proof: proof}, err
}

// distinctKeys leaves out the words for a key that is taken, which would make the draft invalid. A liar can give
// another's new key as its own, and the words do not show who is honest: the lot decides, anew in each turn.
func distinctKeys(offered []offeredKey, ch ledger.Charter, in ledger.Server) (words []ledger.KeyProof) {
	taken := map[ident.PublicKey]bool{ch.Owner: true}
	for _, s := range append(ch.Servers(), in) {
		seat, _ := ch.Member(s.Operator)
		for _, key := range []ident.PublicKey{s.Operator, s.Node, s.Certified, seat.Vote} {
			taken[key] = true
		}
	}
	for _, i := range rand.Perm(len(offered)) {
		if !taken[offered[i].vote] {
			taken[offered[i].vote] = true
			words = append(words, offered[i].proof)
		}
	}
	return words
}
