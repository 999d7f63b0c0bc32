package member

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// A charter comes into force here when its link comes with the acks of a quorum, in the
// order of their numbers, whatever else of the owner's lane is here: the chain says what
// is valid, and the lanes follow it.

const linkVersion = 1

// chain returns the charters that are kept, from the first on. Only Append judges them, as it did when
// they came: a stored link may be too long for ParseLink, and one of a stranger's vault
// would keep the store closed for all others.
func (x index) chain(chain ledger.Chain) (ledger.Chain, error) {
	err := x.bucket(chartersBucket).ForEach(func(_, p []byte) error {
		var l ledger.Link
		err := wire.DecodeVersion(p, linkVersion, &l)
		if err == nil {
			chain, err = chain.Append(l)
		}
		return err
	})
	if err != nil {
		return chain, fmt.Errorf("read rule set %d: %w", chain.Len()+1, err)
	}
	return chain, nil
}

// Successions returns encoded links by which charters came into force, with bodies and
// acks, from a charter's number on: as many as have MaxLinkBytes together, or one.
func (s *Store) Successions(vault ident.CID, from int64) ([][]byte, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	var links [][]byte
	err = v.read(func(x index) error {
		total := 0
		c := x.bucket(chartersBucket).Cursor()
		for k, p := c.Seek(number(from)); k != nil; k, p = c.Next() {
			if total += len(p); len(links) > 0 && total > MaxLinkBytes {
				return nil
			}
			links = append(links, bytes.Clone(p))
		}
		return nil
	})
	return links, err
}

// withAcks adds to a link the acks by which it brought a charter into force, and the certificate
// that they acknowledge: the record may hold one of another attempt. Other links stay unchanged.
func (v *vault) withAcks(l ledger.Link) ledger.Link {
	l.Acks = nil
	entry := l.Entry.CID()
	for _, final := range v.chain().Successions() {
		if final.Entry.CID() == entry {
			l.Cert, l.Acks = final.Cert, final.Acks
		}
	}
	return l
}

// acknowledge adds acks to the encoded links, of the owner's lane, that brought charters
// into force: whoever pulls the lane goes over with it.
func (v *vault) acknowledge(links [][]byte) error {
	if v.chain().Len() == 1 {
		return nil
	}
	for i, p := range links {
		l, err := ledger.ParseLink(p)
		if err != nil {
			return err
		}
		if l = v.withAcks(l); len(l.Acks) == 0 {
			continue
		}
		if links[i], err = l.Encode(); err != nil {
			return err
		}
	}
	return nil
}

// Chain returns the charters of a vault up to the one in force.
func (s *Store) Chain(vault ident.CID) (ledger.Chain, error) {
	v, err := s.vault(vault)
	if err != nil {
		return ledger.Chain{}, err
	}
	return v.chain(), nil
}

// succeed brings a charter into force if a link does that: this node signs under it from
// now on if the charter names it, and what is above the charter's start in any lane is
// void and taken back. What was in force before is nil, and so is any other link.
func (v *vault) succeed(link ledger.Link) error {
	if len(link.Acks) == 0 {
		return nil
	}
	e, err := ledger.VerifyEntry(link.Entry)
	chain := v.chain()
	if err != nil || e.Charter != chain.Current().CID() {
		return err
	}
	next, err := chain.Append(link)
	if err != nil {
		return err
	}
	encoded, err := link.Encode()
	if err == nil {
		err = v.dirs.paidBy(payer{use: forOwner}).writeSuccession(next, encoded)
	}
	if err == nil {
		err = v.store.keys.mark(next.Current())
	}
	if err != nil {
		return fmt.Errorf("keep rule set: %w", err)
	}
	var after *constitution
	var unfiled int
	err = v.changeThen(nil, func(x index) error {
		if after, unfiled = nil, 0; v.chain().Len() != chain.Len() {
			return nil // another call was faster
		}
		x.paidBy(payer{use: forOwner})
		if err := x.put(chartersBucket, number(int64(next.Len())), encoded); err != nil {
			return err
		}
		err := errors.Join(x.prolong(chain.Current().CID(), v.store.firstSight()), v.takeBackVoid(x, next, &unfiled), x.dropConfirmations(chain.Current(), next.Current()), x.letGo(next.Current().CID()))
		if err != nil {
			return err
		}
		if err := v.noteSeat(x, next.Current()); err != nil {
			return err
		}
		after, err = v.under(x, next)
		return err
	}, func() {
		if after != nil {
			v.store.keys.used(next.Current())
			v.now.Store(after)
			v.held.doubt() // how many shards an operator may hold may be another number now
		}
	})
	if err == nil {
		v.count(unfiled)
		v.store.cfg.Log.Info("new rule set in force", "vault", v.id, "number", next.Len(), "charter", next.Current().CID())
	}
	return err
}

// takeBackVoid takes the entries of all lanes back that stand where a chain of charters
// does not allow them, and forgets what was promised under the charter before the
// newest: nothing is signed under that any more. Starts that it restores are added to unfiled.
func (v *vault) takeBackVoid(x index, next ledger.Chain, unfiled *int) error {
	old := v.inForce().CID()
	lanes, err := x.lanes(old)
	if err != nil {
		return err
	}
	for _, lane := range lanes {
		start := next.Start(next.Current().CID(), lane)
		if err := v.takeBackAbove(x, start); err != nil {
			return fmt.Errorf("remove void entries of lane %s: %w", lane, err)
		}
		more, err := v.restoreStart(x, start)
		if err != nil {
			return fmt.Errorf("restore the start of lane %s: %w", lane, err)
		}
		*unfiled += more
	}
	return errors.Join(x.dropRivals(), x.dropMandate(), x.dropCharter(old))
}

// takeBackAbove takes the entries of a lane back that are above a start, or at its height
// and another.
func (v *vault) takeBackAbove(x index, start ledger.LaneStart) error {
	for {
		height, head, err := x.head(start.Lane)
		if err != nil || height < start.Height || height == start.Height && head == start.Entry {
			return err
		}
		u, err := v.undoOf(x, head)
		if err != nil {
			return err
		}
		rec, err := x.chained(head.Bytes())
		if err != nil {
			return err
		}
		x.voidFile(head, rec) // or false entries would fill the disk, and Rebuild could prefer them
		if err := errors.Join(x.rollBack(u), x.erase(u.entry), x.lower(start.Lane, height-1)); err != nil {
			return err
		}
	}
}

// lower makes the entry at a height the head of its lane again.
func (x index) lower(lane ident.PublicKey, height int64) error {
	if height == 0 {
		return x.bucket(headsBucket).Delete(lane.Bytes())
	}
	id, err := x.at(lane, height)
	if err != nil {
		return err
	}
	return x.putHead(lane, height, id)
}

// erase forgets an entry that can never be certified any more. For its file, see voidFile.
func (x index) erase(e ledger.Entry) error {
	id := e.CID().Bytes()
	for _, name := range []string{entriesBucket, heldBucket, refsBucket, unsettledBucket, tablesBucket} {
		if err := x.bucket(name).Delete(id); err != nil {
			return err
		}
	}
	return errors.Join(x.unindexBody(e), x.eraseHold(e))
}

// dropCharter forgets what was promised under a charter, and the entries that were voted
// for under it and never certified.
func (x index) dropCharter(charter ident.CID) error {
	prefix := charter.Bytes()
	var entries []ident.CID
	c := x.bucket(locksBucket).Cursor()
	for k, p := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, p = c.Next() {
		l, err := parseLock(p)
		if err != nil {
			return err
		}
		entries = append(entries, l.entry)
	}
	slices.SortFunc(entries, ident.CID.Compare)
	for _, id := range slices.Compact(entries) {
		if err := x.eraseUncertified(id); err != nil {
			return err
		}
	}
	for _, name := range []string{locksBucket, floorsBucket, proposalsBucket} {
		if err := dropPrefix(x.bucket(name), prefix); err != nil {
			return err
		}
	}
	return nil
}

func (x index) eraseUncertified(id ident.CID) error {
	rec, ok, err := x.entry(id)
	if err != nil || !ok || rec.Certified {
		return err
	}
	l, err := rec.link()
	if err != nil {
		return err
	}
	e, err := ledger.VerifyEntry(l.Entry)
	if err != nil {
		return err
	}
	x.voidFile(id, rec)
	return x.erase(e)
}
