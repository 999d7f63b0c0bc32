package member

import (
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// A client that dies between the members' words and the certificate must not leave an
// undo half done: members keep what they have given their word for, and carry it on.

const undoingBucket = "undoing" // release CID -> signed undo or nothing, while the release is held back without an undo certificate

// Undoing is an undo for which this member has given its word and holds no certificate.
type Undoing struct {
	Release ident.CID
	Undo    ident.Signed // by whoever had a say; the zero value if none is kept for this release
}

// Undoing returns the undos of a vault that are open.
func (s *Store) Undoing(vault ident.CID) ([]Undoing, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	var out []Undoing
	err = v.read(func(x index) error {
		return x.bucket(undoingBucket).ForEach(func(k, p []byte) error {
			u := Undoing{}
			var err error
			if u.Release, err = ident.CIDFromBytes(k); err == nil && len(p) > 0 {
				err = wire.Decode(p, &u.Undo)
			}
			out = append(out, u)
			return err
		})
	})
	if err != nil {
		return nil, fmt.Errorf("read undos of vault %s: %w", vault, err)
	}
	return out, nil
}

func (x index) putUndoing(release ident.CID, undo ident.Signed) error {
	p, err := wire.Encode(undo)
	if err != nil {
		return err
	}
	return x.put(undoingBucket, release.Bytes(), p)
}

// putHeldBack lists a release as open for which no signed undo is kept.
func (x index) putHeldBack(release ident.CID) error {
	return x.put(undoingBucket, release.Bytes(), []byte{})
}

func (x index) dropUndoing(release ident.CID) error {
	return x.bucket(undoingBucket).Delete(release.Bytes())
}

// checkNoUndoing refuses more releases of a request while this member has given its word
// that one of them is taken back.
func (x index) checkNoUndoing(c ledger.Case) error {
	for _, id := range c.Releases {
		if x.get(undoingBucket, id.Bytes()) != nil {
			return fmt.Errorf("%w: its deletion %s is being undone", ledger.ErrSettled, id)
		}
	}
	return nil
}

// SettleUndoing ends an undo that cannot come about any more: answers are standings over a nonce
// about this release alone, in any order. Once n-q+f+1 members of the charter in force say
// that it is certified and that their time to take it back is over, at most q-1 words can
// ever be given, and the release is for good here too. Fewer is ErrNoQuorum, and changes
// nothing.
func (s *Store) SettleUndoing(vault, release ident.CID, nonce [16]byte, answers []ident.Signed) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	ch := v.inForce()
	past := saying(ch, release, nonce, answers, func(st ledger.Standing) bool {
		return st.States[0].State == ledger.ReleaseCertified && st.Clock >= st.States[0].Until
	})
	if need := ledger.Proven(len(ch.Members)); past < need {
		return fmt.Errorf("settle undo of deletion %s: %w: the undo period is over for %d of %d members", release, ledger.ErrNoQuorum, past, need)
	}
	v.releasing.Lock()
	defer v.releasing.Unlock()
	return v.change(func(x index) error { return v.checkThawed(x, ch.CID()) }, func(x index) error {
		x.paidBy(payer{use: forUpkeep})
		rec, _, err := x.releaseOf(release)
		before := rec.releaseState
		if err != nil || !rec.abandonUndo() {
			return err
		}
		return errors.Join(x.dropUndoing(release), x.putKept(release, rec, before), x.forget(rec.Request))
	})
}

// ResumeCustody has the segments of a release audited and repaired again, once this member and a
// quorum report it as undone: holders then keep its shards, although there may never be an undo
// certificate. The segments stay closed to new entries. Answers are as for SettleUndoing; fewer
// than a quorum is ErrNoQuorum, and changes nothing.
func (s *Store) ResumeCustody(vault, release ident.CID, nonce [16]byte, answers []ident.Signed) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	ch := v.inForce()
	undone := saying(ch, release, nonce, answers, func(st ledger.Standing) bool { return st.States[0].State == ledger.ReleaseUndone })
	if undone < ch.Quorum() {
		return fmt.Errorf("resume custody of deletion %s: %w: %d of %d members report it undone", release, ledger.ErrNoQuorum, undone, ch.Quorum())
	}
	v.releasing.Lock()
	defer v.releasing.Unlock()
	return v.upkeep(func(x index) error {
		rec, _, err := x.releaseOf(release)
		before := rec.releaseState
		if err != nil || !rec.resumeCustody() {
			return err
		}
		return x.putKept(release, rec, before)
	})
}

// putKept writes a release's record. If its segments have entered or left custody, it counts them again.
func (x index) putKept(release ident.CID, rec releaseRecord, before releaseState) error {
	if rec.Kept == before.Kept {
		return x.putRelease(release, rec)
	}
	return errors.Join(x.putRelease(release, rec), x.recount(), x.touchRelease(release))
}

// completeUndoing enters the words that were given and not kept apart: what
// they may bring back is not free.
func completeUndoing(b *bolt.Bucket) error {
	x := index{b: b}
	open := map[ident.CID]ident.CID{}
	err := x.eachRelease(func(id ident.CID, r releaseRecord) error {
		if r.undoOpen() && x.get(undoingBucket, id.Bytes()) == nil {
			open[id] = r.Request
		}
		return nil
	})
	for id, request := range open {
		err = errors.Join(err, x.putHeldBack(id), x.forget(request))
	}
	return err
}

// extendUndo holds back a release that arrives after another one of the same request was undone,
// by this member or by a quorum: its certificate was withheld, and holders must not follow it.
// Refusing it would be unsafe, since this member may be the only one that hears of it late. In that
// case SettleUndoing ends the undo.
func (x index) extendUndo(release ident.CID, rec *releaseRecord, now int64) error {
	if rec.heldBack() {
		return nil
	}
	stand, undone, err := x.releasesOf(rec.Request)
	if err != nil {
		return err
	}
	for _, id := range append(undone, stand...) {
		other, _, err := x.releaseOf(id)
		if err != nil {
			return err
		}
		if other.undoBegun() {
			rec.holdBack(now)
			return x.putHeldBack(release)
		}
	}
	return nil
}

// holdBackOthers is extendUndo for the releases of a request that came before its undo certificate.
func (x index) holdBackOthers(request ident.CID, now int64) error {
	stand, _, err := x.releasesOf(request)
	if err != nil {
		return err
	}
	for _, id := range stand {
		rec, _, err := x.releaseOf(id)
		if err == nil && rec.holdBackInTime(now) {
			err = errors.Join(x.putHeldBack(id), x.putRelease(id, rec))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
