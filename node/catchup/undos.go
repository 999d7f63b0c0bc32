package catchup

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// An undo takes back a release, which is the deletion of snapshots. A client asks each member for its word, a
// signed statement that the member has undone the release. A quorum of words is the undo's certificate.
// This file finishes the undos that a client has left half done. For example, with four members, the client
// may die after two have given their word. Either of those two then asks the others, and makes the certificate.

// undoer is another member. Undo asks for its word, and Standing for the state that it has of some releases.
type undoer interface {
	Undo(ctx context.Context, vault ident.CID, undo ident.Signed) (ident.Signed, error)
	Standing(ctx context.Context, vault ident.CID, nonce [16]byte, releases []ident.CID) (ident.Signed, error)
}

// undos tries to finish each undo for which this member has given its word, and which has no certificate yet.
// The client's request is signed, so any member may pass it on to the others.
func (t *vaultPull) undos(ctx context.Context, charter ledger.Charter) {
	var open []member.Undoing
	err := t.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		open, err = p.Member.Undoing(t.vault)
		return err
	})
	// Any number of undos may stay open for ever, and ctx may end first. A random order gives each one its turn.
	rand.Shuffle(len(open), func(i, j int) { open[i], open[j] = open[j], open[i] })
	for _, u := range open {
		if ctx.Err() != nil {
			break
		}
		if failed := t.undo(ctx, charter, u); failed != nil {
			t.Log.Debug("an undo is still pending", "vault", t.vault.String(), "release", u.Release.String(), "reason", failed)
		}
	}
	if err != nil && ctx.Err() == nil {
		t.Log.Warn("cannot list pending undos", "vault", t.vault.String(), "error", err)
	}
}

// undo makes the certificate of one undo if a quorum gives its word. If enough members say that it is too late to
// undo, the release becomes final here too. Otherwise the undo stays open, and audits and repair of its shards
// resume once a quorum reports the release as undone.
func (t *vaultPull) undo(ctx context.Context, charter ledger.Charter, u member.Undoing) error {
	cert, _, err := ledger.NewUndoCertificate(u.Release, t.words(ctx, charter, u), charter)
	if err == nil {
		return t.Own.Undone(ctx, t.vault, cert)
	}
	if !errors.Is(err, ledger.ErrNoQuorum) {
		return err
	}
	nonce, err := members.NewNonce()
	if err != nil {
		return err
	}
	var own []ident.Signed
	_ = t.Volume.Use(ctx, func(p *volume.Stores) error { // without its own, the others may be enough
		signed, err := p.Member.Standing(t.vault, nonce, []ident.CID{u.Release})
		if err == nil {
			own = append(own, signed)
		}
		return err
	})
	standings := t.standings(ctx, charter, u.Release, nonce, charter.Quorum()-len(own))
	return t.Volume.Use(ctx, func(p *volume.Stores) error {
		if err := p.Member.SettleUndoing(t.vault, u.Release, nonce, standings); !errors.Is(err, ledger.ErrNoQuorum) {
			return err
		}
		return p.Member.ResumeCustody(t.vault, u.Release, nonce, append(standings, own...))
	})
}

// standings asks the other members for the state of one release, and stops once enough of them report it undone.
// A dishonest member can bring a release for each segment, so waiting for its answer each time would take too long.
func (t *vaultPull) standings(ctx context.Context, charter ledger.Charter, release ident.CID, nonce [16]byte, enough int) (out []ident.Signed) {
	ctx, done := context.WithCancel(ctx)
	defer done()
	var undone atomic.Int64
	asked := []ident.CID{release}
	for _, a := range members.AskAll(ctx, t.others(charter), func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		signed, err := t.At(m.Node).Standing(ctx, t.vault, nonce, asked)
		if err != nil {
			return signed, err
		}
		st, err := ledger.VerifyStanding(signed, charter, m, nonce, asked)
		if err == nil && st.Charter == charter.CID() && st.States[0].State == ledger.ReleaseUndone && undone.Add(1) >= int64(enough) {
			done()
		}
		return signed, err
	}) {
		out = append(out, a.Value)
	}
	return out
}

// words asks every member, including this one, to undo the release, and returns their signed words.
func (t *vaultPull) words(ctx context.Context, charter ledger.Charter, u member.Undoing) (words []ident.Signed) {
	if u.Undo.IsZero() {
		return nil
	}
	err := t.Volume.Use(ctx, func(p *volume.Stores) error {
		own, err := p.Member.Undo(t.vault, u.Undo)
		words = append(words, own)
		return err
	})
	if err != nil {
		return nil // it was asked for under an earlier charter
	}
	for _, a := range members.AskAll(ctx, t.others(charter), func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		word, err := t.At(m.Node).Undo(ctx, t.vault, u.Undo)
		if err == nil {
			_, err = ledger.VerifyUndone(word, charter, u.Release)
		}
		return word, err
	}) {
		words = append(words, a.Value)
	}
	return words
}

// others returns the members that answer, without this one.
func (t *vaultPull) others(charter ledger.Charter) (others []ledger.Member) {
	for _, m := range charter.Members {
		if m.Node != t.Node && !t.silent[m.Node] {
			others = append(others, m)
		}
	}
	return others
}
