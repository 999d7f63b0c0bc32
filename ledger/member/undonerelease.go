package member

import (
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Later backups use the segments of an undone release again, so a new or rebuilt member finds them
// not free. It still needs the undo, which holds back the other releases of that request.
//
// SPEC: A release that comes with its undo certificate need not be free.

// KeepUndone keeps a release that Release refuses as not free, together with its undo certificate, so
// that it never takes anything. It does nothing if the release's certificate is here: call Undone.
func (s *Store) KeepUndone(vault ident.CID, release, undo []byte) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	c, err := v.verifyRelease(release)
	if err != nil {
		return err
	}
	u, err := v.verifyUndo(undo)
	if err != nil {
		return err
	}
	r, now := c.Released(), s.cfg.Now()
	if u.Release != r.CID() || !v.chain().Undoes(u.Charter, r.Charter) {
		return fmt.Errorf("%w: undo of deletion %s under %s", ledger.ErrMismatch, u.Release, u.Charter)
	}
	v.releasing.Lock()
	defer v.releasing.Unlock()
	known := false
	err = v.read(func(x index) error {
		rec, _, err := x.releaseOf(r.CID())
		if known = rec.certified(); err != nil || known {
			return err
		}
		if err := errors.Join(s.checkClock(), v.checkSeated()); err != nil {
			return err
		}
		if _, err := v.dueNumbers(x, r, now); err != nil || u.Charter == v.inForce().CID() {
			return err
		}
		return v.checkWhole(x, releaseRecord{Request: r.Request})
	})
	if err != nil || known {
		return err
	}
	// The undo comes first, so that Rebuild never finds the release alone.
	by := payer{use: forReleases}
	if err := v.dirs.paidBy(by).write(v.dirs.undoPath(r.CID()), unpadded(undo, ledger.PlainUndoCertificate)); err != nil {
		return fmt.Errorf("keep undo: %w", err)
	}
	if err := v.dirs.paidBy(by).write(v.dirs.releasePath(r.CID()), unpadded(release, ledger.PlainReleaseCertificate)); err != nil {
		return fmt.Errorf("keep deletion: %w", err)
	}
	return v.write(func(x index) error {
		x.paidBy(by)
		return v.releaseUndone(x, c, now)
	})
}

// releaseUndone writes a release down as undone.
func (v *vault) releaseUndone(x index, c ledger.ReleaseCertificate, now time.Time) error {
	numbers, err := v.dueNumbers(x, c.Released(), now)
	if err == nil {
		err = v.keepRelease(x, c, numbers, now)
	}
	if err != nil {
		return err
	}
	return x.undone(c.Released().CID(), ledger.Millis(now))
}
