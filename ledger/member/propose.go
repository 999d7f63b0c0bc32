package member

import (
	"bytes"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// Propose judges a proposal and returns this member's vote. Before it signs, the
// entry with its body and the lock are on the disk: in the database, by one
// transaction, or a large body in a file.
// The same proposal gets the same vote, whenever it is repeated; another entry at a
// place that is locked is ErrLocked, and both proposals are kept as evidence. What is
// refused because of where the lane stands is a *StateError.
func (s *Store) Propose(vault ident.CID, proposal, entry ident.Signed, body []byte) (ident.Signed, error) {
	v, err := s.voting(vault)
	if err != nil {
		return ident.Signed{}, err
	}
	p, err := v.inForce().VerifyProposal(proposal)
	if err != nil {
		return ident.Signed{}, err
	}
	e, err := ledger.VerifyEntry(entry)
	if err != nil {
		return ident.Signed{}, err
	}
	if p.Vault != v.id || p.Charter != v.inForce().CID() {
		return ident.Signed{}, fmt.Errorf("%w: %s", ledger.ErrCharter, p.Charter)
	}
	electorate, err := v.bind(&p, e)
	if err != nil {
		return ident.Signed{}, err
	}
	defer v.lockOwnerFiles(p.Lane)()
	if len(body) > maxHeld {
		defer v.lockEntry(e.CID())()
	}
	r := &request{vault: v, proposal: p, asked: proposal, entry: e, signed: entry, body: body}
	l, err := r.vote()
	if errors.Is(err, ErrLocked) {
		err = errors.Join(err, v.equivocated(p, proposal))
	}
	if err != nil {
		return ident.Signed{}, v.explain(p.Place, err)
	}
	return ledger.SignVote(v.voteKey(), ledger.Vote{Place: p.Place, Entry: l.entry, Operator: s.cfg.Operator, Clock: l.clock, Lost: electorate.Lost()})
}

// request is a proposal whose signatures are verified, and what is found out about it.
type request struct {
	vault    *vault
	proposal ledger.Proposal
	asked    ident.Signed // the proposal
	entry    ledger.Entry
	signed   ident.Signed // the entry
	body     []byte
	receipts receipts

	lock  lock // that is held for it already
	held  bool
	state ledger.LaneState // after the vote
	known bool             // the entry is here, with its body
	eff   ledger.Effect
	count int64       // segments that the lane will have introduced
	evict []ident.CID // drafts that make room for this one
}

// vote returns the lock that a vote may be signed for. It is on the disk.
func (r *request) vote() (lock, error) {
	v := r.vault
	seen := v.seen()
	err := v.read(r.judge)
	if err == nil && r.held {
		err = v.store.present()
	}
	if err != nil || r.held {
		return r.lock, err
	}
	if !r.known && len(r.body) > maxHeld {
		err = v.withFile(r.entry.CID(), v.payerOf(r.entry.Lane), ledger.Link{Entry: r.signed, Body: r.body}, func(size int64) error { return r.commit(seen, size) })
	} else {
		err = r.commit(seen, 0)
	}
	return r.lock, err
}

// commit writes the vote down, with the size of the entry's file if it has one.
func (r *request) commit(seen, size int64) error {
	v := r.vault
	err := v.change(func(x index) error {
		if v.unchanged(seen) {
			return nil
		}
		return r.judge(x)
	}, func(x index) error { return r.keep(x, size) })
	if err != nil {
		return fmt.Errorf("lock entry: %w", err)
	}
	return nil
}

// judge decides about a proposal by the lane's state, the ledger's rules and this
// member's limits. A vote that was given before is given again.
func (r *request) judge(x index) error {
	v, p := r.vault, r.proposal
	var err error
	if r.lock, r.held, err = x.lockAt(p.Place); err != nil {
		return err
	}
	r.held = r.held && r.lock.entry == p.Entry
	was, err := v.laneState(x, p.Charter, p.Lane)
	if err != nil {
		return err
	}
	if !r.held {
		err = errors.Join(was.CheckAttempt(p.Height, p.Attempt, v.store.cfg.Now(), v.store.cfg.Doubt), v.checkLatestTurn(p.Signer, p.Attempt))
	}
	if err != nil {
		return err
	}
	r.state, err = was.Vote(ledger.Ballot{Height: p.Height, Attempt: p.Attempt, Entry: p.Entry, Prev: r.entry.Prev}, p.Bound(), p.Final().Defined() && p.Final() == r.entry.Prev)
	if err != nil || r.held {
		return err
	}
	view := &view{index: x, vault: v, charter: v.inForce(), lane: p.Lane, height: p.Height, state: was, certs: &v.store.certs, receipts: &r.receipts}
	r.eff, err = ledger.CheckProposal(view, p, r.entry, r.body, v.votingTime(x, r.entry))
	before, _ := view.Numbered(p.Lane, r.entry.Prev)
	r.count = before + int64(len(r.eff.Segments))
	if view.err != nil {
		return view.err
	}
	if err != nil {
		return view.nameIntroducer(err)
	}
	if err := r.checkSuccessor(x); err != nil {
		return err
	}
	if _, r.known, err = x.entry(p.Entry); err != nil {
		return err
	}
	return r.checkLimits(x)
}

// checkSuccessor repeats this member's own checks of a freeze: the freezes in an entry may have been given for another successor.
func (r *request) checkSuccessor(x index) error {
	next := r.eff.Succession
	if next.IsZero() || r.proposal.Bound().Defined() {
		return nil
	}
	if err := r.vault.store.keepOwnKey(next.Charter); err != nil || r.entry.Kind == ledger.KindRescue {
		return err
	}
	return r.vault.checkOwnersTrash(x, next.Charter)
}

// keep writes down the lock and, unless it is here, the entry with its body.
func (r *request) keep(x index, size int64) error {
	if r.held {
		return nil // another call was faster
	}
	p := r.proposal
	x.paidBy(r.vault.payerOf(p.Lane))
	r.lock = lock{p.Entry, ledger.Millis(r.vault.store.cfg.Now())}
	if err := errors.Join(x.putLock(p.Place, r.lock), x.putFloors(p.Charter, p.Lane, r.state), x.putProposal(p.Place, r.asked)); err != nil {
		return err
	}
	if err := r.vault.freezeWith(x, r.entry, r.eff.Succession); err != nil {
		return err
	}
	if r.known {
		return x.introduce(p.Entry, r.eff.Segments, r.count-int64(len(r.eff.Segments)))
	}
	for _, id := range r.evict {
		if err := x.eraseUncertified(id); err != nil {
			return err
		}
	}
	if size == 0 {
		if err := x.put(heldBucket, p.Entry.Bytes(), r.body); err != nil {
			return err
		}
	}
	return x.putLink(r.entry, ledger.Link{Entry: r.signed, Body: r.body}, r.eff, record{Count: r.count, Size: size, Seen: r.vault.store.firstSight()})
}

// maxProposal bounds a proposal that is kept: with a second one it makes evidence.
const maxProposal = 128 << 10

// putProposal keeps what was voted for as its writer has signed it, in place of what was
// at lower attempts: below the floor no second entry is judged, so nothing could be
// evidence with it.
func (x index) putProposal(at ledger.Place, s ident.Signed) error {
	prefix, key := floorKey(at.Charter, at.Lane, at.Height), lockKey(at)
	c := x.bucket(proposalsBucket).Cursor()
	for k, _ := c.Seek(prefix); bytes.HasPrefix(k, prefix) && bytes.Compare(k, key) < 0; k, _ = c.Seek(prefix) {
		if err := c.Delete(); err != nil {
			return err
		}
	}
	if len(s.Object) > maxProposal {
		return nil
	}
	p, err := wire.Encode(s)
	if err != nil {
		return err
	}
	return x.put(proposalsBucket, lockKey(at), p)
}
