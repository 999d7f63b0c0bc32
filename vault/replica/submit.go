package replica

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the rule by which a device's entry outlives a change of the charter.
//
// SPEC: A writer that meets a freeze or a new charter waits, follows that charter, asks for new receipts, and signs its entry again.

// ErrOutrun says that the vault's rules have changed so much that what was stored under the earlier ones cannot be
// committed. The entry is never final, and the writer has to begin again.
var ErrOutrun = errkind.New(errkind.Network, "the vault's rules have changed during this run, and its data has to be stored again")

// mostChanges is how many changes of the charter one call of Submit follows.
const mostChanges = 16

// Submission is an entry of this device on its way to be final.
type Submission struct {
	Entry ledger.Entry // without what Sign adds
	Body  []byte       // Submit replaces a snapshot's receipts, and leaves out the shards that get none
	Under ident.CID    // the charter under which the writer of a snapshot began

	signed ident.Signed // zero until it is offered under the charter in force
}

// Submit is Append for this device. It waits for a change of the charter that is under way, and sends no shard
// again. After an error that is neither ErrGivenUp, ErrOvertaken nor ErrOutrun, it may be called again: it then
// offers the same entry. Other goroutines may use Charter, Chain, Holder and Index meanwhile.
func (rep *Replica) Submit(ctx context.Context, s *Submission) (Final, error) {
	for changes := 0; ; changes++ {
		if err := rep.signSubmission(ctx, s); err != nil {
			return Final{}, fmt.Errorf("append entry: %w", err)
		}
		final, err := rep.Offer(ctx, rep.Profile.Device, s.signed, s.Body)
		changed := false
		if MeetsChange(err) && changes < mostChanges {
			var failed error
			if changed, failed = rep.awaitCharter(ctx); failed != nil {
				return Final{}, failed
			}
		}
		if !changed && errors.Is(err, ErrGivenUp) {
			return Final{}, errors.Join(err, rep.DropDraft(rep.Device()))
		}
		if !changed {
			return final, err
		}
		// An entry that was certified before the freeze needs no acks: the new charter starts after it.
		if head, _ := rep.History.Head(rep.Device()); head.CID == s.signed.CID() {
			return rep.finalByCharter(ctx, head, s.Body)
		}
		s.signed = ident.Signed{}
	}
}

// signSubmission signs the entry under the charter in force and keeps its draft, unless that is done.
func (rep *Replica) signSubmission(ctx context.Context, s *Submission) error {
	if !s.signed.IsZero() {
		return nil
	}
	if s.Entry.Kind == ledger.KindSnapshot && s.Under != rep.charter.CID() {
		body, err := rep.renewBody(ctx, s.Body, s.Under)
		if err != nil {
			return err
		}
		s.Body = body
	}
	signed, err := rep.Sign(rep.Profile.Device, s.Entry, s.Body)
	if err != nil {
		return err
	}
	if err := rep.KeepDraft(Draft{V: 1, Entry: signed, Body: s.Body}); err != nil {
		return err
	}
	s.signed = signed
	return nil
}

// renewDraft returns this device's draft under the charter in force. A draft that a change has made void gets new
// receipts. Any other is returned as it is, and so is one whose shards cannot be used.
func (rep *Replica) renewDraft(ctx context.Context, d Draft) (Draft, error) {
	e, err := ledger.VerifyEntry(d.Entry)
	if err != nil || e.Lane != rep.Device() || e.Kind != ledger.KindSnapshot {
		return d, nil
	}
	head, _ := rep.History.Head(e.Lane)
	if e.Vault != rep.vault || e.Charter == rep.charter.CID() || e.Prev != head.CID {
		return d, nil
	}
	s := Submission{Entry: ledger.Entry{Kind: e.Kind, Source: e.Source}, Body: d.Body, Under: e.Charter}
	if err := rep.signSubmission(ctx, &s); err != nil {
		rep.Options.Log.Debug("the draft of an interrupted run cannot follow the new rules", "error", err)
		return d, context.Cause(ctx)
	}
	return Draft{V: 1, Entry: s.signed, Body: s.Body}, nil
}
