package replica

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// The head of the owner's lane can be certified while too few members acknowledge it: they have
// promised a later attempt, or have lost their votes. Only the owner can then decide it again.

// FinishSuccessor brings a certified successor into force that Sync could not complete. If no
// quorum is left to decide it, it waits for a rescue.
func (rep *Replica) FinishSuccessor(ctx context.Context, owner ident.PrivateKey) error {
	head, ok := rep.CertifiedSuccessor()
	if !ok || head.Entry.Kind != ledger.KindRescue && rep.Voters().MayLose() < 0 {
		return nil
	}
	if err := rep.DecideAgain(ctx, owner, ident.CID{}, nil); err != nil {
		return err
	}
	_, err := rep.Sync(ctx)
	return err
}

// settleOwnerHead makes the head of the owner's lane final before anything is built on it. Until then a liar
// with a hoard of rival certificates can replace it under each new entry. If that fails, the entry may still pass.
//
// SPEC: Before it appends to the owner's lane, a writer asks for q acks of its head,
// and without them decides it at a later attempt.
func (rep *Replica) settleOwnerHead(ctx context.Context, owner ident.PrivateKey) error {
	head, ok := rep.History.Head(owner.Public())
	if !ok || !rep.Voters().Accept() || rep.CheckFinal(ctx, head) == nil {
		return nil
	}
	if err := rep.DecideAgain(ctx, owner, ident.CID{}, nil); err != nil {
		rep.Options.Log.Debug("the head of the owner's lane was not confirmed", "error", err)
	}
	_, err := rep.Sync(ctx)
	return err
}

// DecideAgain makes the head of the owner's lane final at a later attempt, and brings it into
// force if it is a successor. With the request of a rescue that has passed, the members reaffirm
// it without the lost ones.
func (rep *Replica) DecideAgain(ctx context.Context, owner ident.PrivateKey, rescue ident.CID, lost []ident.PublicKey) error {
	head, _ := rep.History.Head(rep.charter.Owner)
	link, err := rep.WholeLink(ctx, head)
	if err != nil {
		return err
	}
	if _, _, err := rep.chain.Verify(link); err != nil {
		return err
	}
	whole := rep.charter
	if rescue.Defined() && head.Entry.Kind != ledger.KindRescue {
		rep.charter = whole.Reaffirming(lost)
	} else {
		rep.charter = whole.Electorate(head.Entry)
		rescue = ident.CID{}
	}
	final, err := rep.Driver().DecideLater(ctx, ledger.LaneWriter(owner), link, rescue)
	rep.charter = whole
	switch {
	case err != nil:
		return fmt.Errorf("decide entry %.8s again: %w", head.CID.Hex(), err)
	case head.Entry.Kind.Succeeds():
		return rep.succeed(ctx, final)
	}
	rep.offers.NoteProof(head.CID, final.Acks)
	return nil
}
