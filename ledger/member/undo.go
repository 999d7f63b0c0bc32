package member

import (
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// ErrVoidUndo is the ledger.ErrTooLate of an undo certificate that can never count.
var ErrVoidUndo = fmt.Errorf("%w: it is of a later rule set than the undo", ledger.ErrTooLate)

// plainUndo is more than an undo takes that has no unknown keys.
const plainUndo = 512

// Undo judges an undo and returns this member's word that the release is taken back.
// The release's certificate must be here, and its trash time not have passed on this
// member's clock since. From then on this member tells holders that it is undone. The
// same release gets the same word. While the clock is in doubt it is ledger.ErrClockDoubt, and
// the undo is kept if it may be in time. One in time for snapshots that may be incomplete is
// ledger.ErrTooLate, and is kept too. So is one that only this member is too new to sign: see holdBackUnsigned.
func (s *Store) Undo(vault ident.CID, undo ident.Signed) (ident.Signed, error) {
	v, err := s.voting(vault)
	if err != nil {
		return ident.Signed{}, err
	}
	u, err := ledger.VerifyUndo(undo, v.id)
	if err != nil {
		return ident.Signed{}, err
	}
	v.releasing.Lock()
	defer v.releasing.Unlock()
	// This reads every snapshot of the request, so it stays out of the transaction that all vaults share.
	// No release comes between: v.releasing is held.
	var incomplete error
	err = v.read(func(x index) error {
		_, err := v.undo(x, u, s.cfg.Now(), s.checkClock(), func(x index, rec releaseRecord) error {
			incomplete = v.checkWhole(x, rec)
			return incomplete
		})
		return err
	})
	if errors.Is(err, ledger.ErrTooLate) {
		return ident.Signed{}, errors.Join(err, v.holdBackUnsigned(u.Release))
	}
	if err != nil {
		return ident.Signed{}, err
	}
	var rec releaseRecord
	var key ident.PrivateKey
	var doubt error
	err = v.changeForUndo(func(x index) error {
		var err error
		key, doubt = v.voteKey(), s.checkClock()
		rec, err = v.undo(x, u, s.cfg.Now(), doubt, func(index, releaseRecord) error { return incomplete })
		return err
	}, func(x index) error {
		if len(undo.Object) > plainUndo {
			x.paidBy(payer{forObjecting, u.By})
		}
		if err := x.putRelease(u.Release, rec); err != nil || rec.Undone {
			return err // a quorum has taken it back: there is nothing to carry on
		}
		return errors.Join(x.putUndoing(u.Release, undo), x.forget(rec.Request))
	})
	if err != nil {
		return ident.Signed{}, err
	}
	if incomplete != nil {
		return ident.Signed{}, fmt.Errorf("deletion %s: the deleted snapshots are no longer complete: %w", u.Release, incomplete)
	}
	if rec.UndoUnder.IsZero() {
		return ident.Signed{}, fmt.Errorf("%w; this member keeps the undo until its clock is trusted", doubt)
	}
	return ledger.SignUndone(key, ledger.Undone{
		Vault: v.id, Charter: rec.UndoUnder, Release: u.Release, Operator: s.cfg.Operator, Clock: rec.Undo,
	})
}

// undo decides, and returns the record with this member's word in it: see releaseState.undo.
func (v *vault) undo(x index, u ledger.Undo, now time.Time, doubt error, whole func(index, releaseRecord) error) (releaseRecord, error) {
	ch := v.inForce()
	if u.Charter != ch.CID() {
		return releaseRecord{}, fmt.Errorf("%w: undo under %s", ledger.ErrCharter, u.Charter)
	}
	if err := v.checkThawed(x, ch.CID()); err != nil {
		return releaseRecord{}, err
	}
	known := &view{index: x, charter: ch}
	if err := ledger.CheckUndoer(known, u.By, now); err != nil || known.err != nil {
		return releaseRecord{}, errors.Join(err, known.err)
	}
	rec, _, err := x.releaseOf(u.Release)
	if err != nil {
		return rec, err
	}
	if answer := rec.judgeUndo(ch.CID(), ledger.Millis(now), doubt != nil); answer != permitted {
		return rec, undoRefusal(answer, u.Release, doubt)
	}
	incomplete := whole(x, rec)
	if incomplete != nil && !errors.Is(incomplete, ledger.ErrTooLate) {
		return rec, incomplete
	}
	rec.undo(ch.CID(), ledger.Millis(now), doubt != nil, incomplete != nil)
	return rec, nil
}

// undoRefusal returns the error for a verdict on an undo or its certificate; nil if the verdict is no refusal.
func undoRefusal(answer verdict, release ident.CID, doubt error) error {
	switch answer {
	case notCertified:
		return fmt.Errorf("%w: no certificate of deletion %s", ledger.ErrUnknownRequest, release)
	case clockInDoubt:
		return doubt
	case tooLate:
		return fmt.Errorf("%w: deletion %s", ledger.ErrTooLate, release)
	}
	return nil
}

// Undone keeps an undo certificate of a release whose certificate is here: its segments
// are as before, and so are its request's targets unless another release of them
// stands. It is on the disk when Undone returns nil. One of an earlier charter was signed by
// others, who do not vote any more: it counts only if what it brings back is whole here, and
// this member has not counted on the release for good; it is ledger.ErrTooLate if not.
func (s *Store) Undone(vault ident.CID, certificate []byte) error {
	return s.takeUndo(vault, certificate, false)
}

// takeUndo is Undone. A release that is known to be undone elsewhere may be for good here.
func (s *Store) takeUndo(vault ident.CID, certificate []byte, elsewhere bool) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	u, err := v.verifyUndo(certificate)
	if err != nil {
		return err
	}
	v.releasing.Lock()
	defer v.releasing.Unlock()
	certificate = unpadded(certificate, ledger.PlainUndoCertificate)
	var rec releaseRecord
	err = v.read(func(x index) error {
		rec, _, err = x.releaseOf(u.Release)
		switch {
		case err != nil || rec.Undone:
			return err
		case !rec.certified():
			return undoRefusal(notCertified, u.Release, nil)
		// SPEC: An undo certificate of a charter before the release's is void.
		case !v.chain().Undoes(u.Charter, rec.Charter):
			return fmt.Errorf("%w: deletion %s", ErrVoidUndo, u.Release)
		case u.Charter != v.inForce().CID():
			doubt := s.checkClock()
			if answer := rec.judgePastUndo(ledger.Millis(s.cfg.Now()), doubt != nil); answer != permitted && !elsewhere {
				return undoRefusal(answer, u.Release, doubt)
			}
			return v.checkWhole(x, rec)
		}
		return nil
	})
	switch {
	case err != nil || rec.Undone && !v.chain().Undoes(u.Charter, rec.Charter):
		return err
	case rec.Undone:
		_, damage := v.readUndo(u.Release)
		return v.healFile(v.dirs.undoPath(u.Release), certificate, damage)
	}
	if err := v.writeUndo(u.Release, certificate); err != nil {
		return fmt.Errorf("keep undo: %w", err)
	}
	return v.changeForUndo(nil, func(x index) error { return x.undone(u.Release, s.firstSight()) })
}

// changeForUndo is change for what an undo adds to the index: a little for each release.
//
// SPEC: Below 32 MiB, an unlisted vault's other records of an undo need one of these two parts
func (v *vault) changeForUndo(check, apply func(index) error) (err error) {
	uses := []use{forUpkeep}
	if v.dirs.account.scarce() {
		uses = []use{forObjecting, forReleases}
	}
	for _, u := range uses {
		err = v.change(check, func(x index) error {
			x.paidBy(payer{use: u})
			return apply(x)
		})
		if !errors.Is(err, ErrFull) {
			break
		}
	}
	return err
}

// writeUndo keeps an undo certificate. The owner's key can enrol devices whose vetoes use up its part of a share.
// Only a listed vault needs no room: a stranger could store releases while there is some, and undo them all later.
//
// SPEC: An undo certificate may also use the part for releases. In a listed vault, one that takes no more
// blocks than its release's is never refused
func (v *vault) writeUndo(release ident.CID, certificate []byte) (err error) {
	uses := []use{forObjecting, forReleases}
	_, listed := v.store.cfg.Allowed(v.id)
	if size, err := v.dirs.size(releaseName(release)); listed && err == nil && int64(len(certificate)) <= inBlocks(size) {
		uses = []use{forUpkeep}
	}
	for _, u := range uses {
		if err = v.dirs.paidBy(payer{use: u}).write(v.dirs.undoPath(release), certificate); !errors.Is(err, ErrFull) {
			break
		}
	}
	return err
}

// verifyUndo verifies an undo certificate under the charter that it names.
func (v *vault) verifyUndo(certificate []byte) (u ledger.UndoCertificate, err error) {
	about, err := ledger.ReadUndoCertificate(certificate)
	if err != nil {
		return u, err
	}
	ch, err := v.charterOf(about.Charter)
	if err != nil {
		return u, err
	}
	return ledger.VerifyUndoCertificate(certificate, ch)
}

// undone writes down that a release is taken back. Now may be undated.
func (x index) undone(release ident.CID, now int64) error {
	rec, _, err := x.releaseOf(release)
	if err != nil {
		return err
	}
	rec.certifyUndo()
	return errors.Join(
		x.dropUndoing(release),
		x.file(release, &rec, 0), // the clock may be in doubt
		x.putRelease(release, rec),
		x.holdBackOthers(rec.Request, now),
		x.recount(),
		x.touchRelease(release),
		x.forget(rec.Request))
}
