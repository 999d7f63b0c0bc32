package replica

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/driver"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// An entry of kind charter that a quorum has certified becomes the charter in force by
// the acks of a quorum. Whoever sees one without them collects them, and hands them to
// all members: it is no right of the owner's.

// CertifiedSuccessor returns the head of the owner's lane, and whether it brings a successor of
// the charter in force.
func (rep *Replica) CertifiedSuccessor() (history.Link, bool) {
	head, ok := rep.History.Head(rep.charter.Owner)
	return head, ok && head.Entry.Kind.Succeeds() && head.Entry.Charter == rep.charter.CID()
}

// completeCharter brings the charter into force that is certified at the head of the
// owner's lane under the charter in force; false if there is none.
func (rep *Replica) completeCharter(ctx context.Context) (bool, error) {
	head, ok := rep.CertifiedSuccessor()
	if !ok {
		return false, nil
	}
	body, err := rep.Body(ctx, head)
	if err != nil {
		return false, err
	}
	encoded, err := rep.encodedLink(ctx, head)
	if err != nil {
		return false, err
	}
	link, err := ledger.ParseLink(encoded)
	if err != nil {
		return false, err
	}
	link.Body = body
	if err := rep.succeed(ctx, link); err != nil {
		return false, fmt.Errorf("complete rule set %.8s: %w", head.CID.Hex(), err)
	}
	return true, nil
}

// succeed collects the acks of a certified charter, unless the link has them, and goes
// over to it, with all members that can be reached.
func (rep *Replica) succeed(ctx context.Context, link ledger.Link) error {
	if len(link.Acks) == 0 {
		acks, err := rep.Driver().AcksOf(ctx, link)
		if err != nil {
			return err
		}
		link.Acks = acks
	}
	before := rep.charter
	chain, err := rep.chain.Append(link)
	if err != nil {
		return err
	}
	// A former quorum can certify and acknowledge a mandate of its own.
	if e, _ := ledger.VerifyEntry(link.Entry); e.Kind == ledger.KindMandate { // Append has verified it
		if chain, err = rep.settle(ctx, chain); err != nil {
			return err
		}
	}
	if err := rep.setChain(ctx, chain); err != nil {
		return err
	}
	if _, isTaken := rep.succession(link.Entry.CID()); isTaken {
		rep.Driver().Tell(ctx, driver.Union(before.Members, rep.charter.Members), link)
	}
	return nil
}

// succession returns the link by which an entry brought a charter into force, with body
// and acks; false for any other entry.
func (rep *Replica) succession(entry ident.CID) (ledger.Link, bool) {
	for _, l := range rep.chain.Successions() {
		if l.Entry.CID() == entry {
			return l, true
		}
	}
	return ledger.Link{}, false
}

// isAhead reports whether this machine may be the only one that has the charter in force: too
// few members sign under it, and some sign under another one.
func (rep *Replica) isAhead(answers []poll.Answer[ledger.Heads], st poll.Standing) bool {
	return rep.chain.Len() > 1 && st.Freshness == ledger.FreshUnknown &&
		slices.ContainsFunc(answers, func(a poll.Answer[ledger.Heads]) bool { return a.Err != nil && moved(a.Err) })
}

// tellAgain hands the charter in force to the members: the run that brought it into force may
// have ended, or lost the network, before any of them had it.
func (rep *Replica) tellAgain(ctx context.Context) {
	links := rep.chain.Successions()
	before, _ := rep.chain.At(rep.charter.Prev)
	rep.Driver().Tell(ctx, driver.Union(before.Members, rep.charter.Members), links[len(links)-1])
}
