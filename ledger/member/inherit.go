package member

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds how an undo without a certificate outlives the members that have it. A newcomer cannot know
// whether holders have erased a release's shards, so it signs nothing here. It only keeps them from erasing.

// InheritedReleases returns the releases of earlier charters whose trash time runs here, the newest last.
// Other members may hold them back.
func (s *Store) InheritedReleases(vault ident.CID) (releases []ident.CID, err error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	ch, now := v.inForce(), s.cfg.Now()
	// The numbers follow the clock. A freeze prolongs the trash time, so the search begins earlier.
	from := ledger.Millis(now.Add(-2 * longestTrash(v.chain())))
	err = v.read(func(x index) error {
		c := x.bucket(releasedBucket).Cursor()
		for k, p := c.Seek(number(from)); k != nil; k, p = c.Next() {
			id, rec, err := x.filed(p)
			if err != nil {
				return err
			}
			if rec.Charter != ch.CID() && rec.inTrash(ledger.Millis(now)) {
				releases = append(releases, id)
			}
		}
		return nil
	})
	return releases, err
}

// InheritUndos takes in what the other members say of some releases. Answers are their standings over a nonce about
// exactly these, in any order. It returns ErrNoQuorum if too few have answered, so that an undo may have been missed.
//
// SPEC: Within its trash time, a member holds back a release of an earlier charter that f+1 members report as undone.
func (s *Store) InheritUndos(vault ident.CID, releases []ident.CID, nonce [16]byte, answers []ident.Signed) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	ch := v.inForce()
	standings := standingsOf(ch, releases, nonce, answers)
	v.releasing.Lock()
	defer v.releasing.Unlock()
	err = v.change(func(x index) error { return v.checkThawed(x, ch.CID()) }, func(x index) error {
		x.paidBy(payer{use: forUpkeep})
		for i, id := range releases {
			undone, past := tallyStandings(standings, i)
			if err := x.inherit(id, undone > ch.Faults(), past > ch.Faults(), s.firstSight()); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil && len(standings)+1 < ch.Quorum() {
		err = fmt.Errorf("inherit undos: %w: %d other members have answered", ledger.ErrNoQuorum, len(standings))
	}
	return err
}

// tallyStandings counts those that report one of their releases as undone, and as past its trash time.
func tallyStandings(standings []ledger.Standing, i int) (undone, past int) {
	for _, st := range standings {
		switch said := st.States[i]; {
		case said.State == ledger.ReleaseUndone:
			undone++
		case said.State == ledger.ReleaseCertified && st.Clock >= said.Until:
			past++
		}
	}
	return undone, past
}

// inherit notes what an honest member has said of a release. Now may be undated.
func (x index) inherit(release ident.CID, isUndone, isPast bool, now int64) error {
	rec, _, err := x.releaseOf(release)
	switch {
	case err != nil || !rec.takes():
		return err
	case isUndone:
		return x.holdBackInTime(release, rec, now)
	case isPast && rec.noteLate():
		return x.putRelease(release, rec)
	}
	return nil
}

// holdBackUnsigned keeps an undo that this member is too new to sign. The members of a following vault change at any
// time, so a liar could otherwise withhold a release's certificate until no member is left that would keep its undo.
// The caller holds v.releasing.
//
// SPEC: Under a charter with `follow`, a member that refuses only because it is new still reports state 3, unless
// f+1 members have told it that their trash time is over.
func (v *vault) holdBackUnsigned(release ident.CID) error {
	if !v.inForce().Follows() {
		return nil
	}
	return v.changeForUndo(nil, func(x index) error {
		rec, _, err := x.releaseOf(release)
		if err != nil || rec.Late || !rec.takes() {
			return err
		}
		return x.holdBackInTime(release, rec, v.store.firstSight())
	})
}

// holdBackInTime makes this member report a release as undone, unless its trash time is over here.
func (x index) holdBackInTime(release ident.CID, rec releaseRecord, now int64) error {
	if !rec.holdBackInTime(now) {
		return nil
	}
	return errors.Join(x.putHeldBack(release), x.putRelease(release, rec), x.forget(rec.Request))
}
