package member

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Release keeps a release certificate. From then on its segments are gone and its
// request's targets released, whether or not this member has consented, until a quorum
// takes it back. The entries that introduce the segments must be here; the request need
// not be. It is on the disk when Release returns nil; what is known is kept as it is, unless its
// file is damaged. A new one is ledger.ErrClockDoubt while the clock is in doubt.
func (s *Store) Release(vault ident.CID, certificate []byte) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	c, err := v.verifyRelease(certificate)
	if err != nil {
		return err
	}
	certificate = unpadded(certificate, ledger.PlainReleaseCertificate)
	v.releasing.Lock()
	defer v.releasing.Unlock()
	known := false
	now, seen := s.cfg.Now(), v.seen()
	var numbers ledger.Numbers
	judge := func(x index) (err error) {
		numbers, err = v.releasable(x, c.Released(), now)
		return err
	}
	err = v.readLive(func(x index) error {
		rec, _, err := x.releaseOf(c.Released().CID())
		if known = rec.hasCertificate(); err != nil || known {
			return err
		}
		if err := s.checkClock(); err != nil {
			return err
		}
		if err := v.checkSeated(); err != nil {
			return err
		}
		return judge(x)
	})
	if err != nil {
		return err
	}
	if known {
		_, damage := v.readRelease(c.Released().CID())
		return v.healFile(v.dirs.releasePath(c.Released().CID()), certificate, damage)
	}
	by := payer{use: forReleases}
	if err := v.dirs.paidBy(by).write(v.dirs.releasePath(c.Released().CID()), certificate); err != nil {
		return fmt.Errorf("keep deletion: %w", err)
	}
	return v.changeJudged(seen, judge, func(x index) error {
		x.paidBy(by)
		return v.keepRelease(x, c, numbers, now)
	})
}

// verifyRelease verifies a release certificate under the charter that it names.
func (v *vault) verifyRelease(certificate []byte) (c ledger.ReleaseCertificate, err error) {
	about, err := ledger.ReadReleaseCertificate(certificate)
	if err != nil {
		return c, err
	}
	ch, err := v.charterOf(about.Charter)
	if err != nil {
		return c, err
	}
	return ledger.VerifyReleaseCertificate(certificate, ch)
}

// healFile writes the file of a known release or undo again if reading it has failed. Skipping it in
// Released would not do: a reader would take that list for complete.
func (v *vault) healFile(path string, certificate []byte, damage error) error {
	if damage == nil {
		return nil
	}
	if err := v.dirs.paidBy(payer{use: forUpkeep}).write(path, certificate); err != nil {
		return fmt.Errorf("repair certificate: %w", err)
	}
	v.store.cfg.Log.Warn("repaired the file of a deletion or undo", "vault", v.id, "reason", damage)
	return nil
}

// releasable returns the numbers of a certified release's segments. Under the charter
// in force nothing more is asked: a quorum of its members has. A release of an earlier
// charter was certified by others, who do not vote any more: it counts only if this
// member has neither voted for an entry that refers to a segment nor holds one, and if it
// takes only what was theirs to release (see checkPast).
func (v *vault) releasable(x index, r ledger.Release, now time.Time) (ledger.Numbers, error) {
	numbers, err := v.dueNumbers(x, r, now)
	if err != nil || r.Charter == v.inForce().CID() {
		return numbers, err
	}
	asked, err := x.targetsOf(r.Request)
	if err == nil {
		err = x.checkUnheld(asked, r, now)
	}
	if err != nil {
		return nil, err
	}
	return v.checkFree(x, asked, r, ledger.Never)
}

// dueNumbers is releasable without the check that the segments are free.
func (v *vault) dueNumbers(x index, r ledger.Release, now time.Time) (ledger.Numbers, error) {
	numbers, unknown, err := x.numbersOf(r.Segments)
	if err == nil && len(unknown) > 0 {
		err = notFree(unknown)
	}
	if err != nil || r.Charter == v.inForce().CID() {
		return numbers, err
	}
	c, err := x.gather(r.Request)
	if err != nil {
		return nil, err
	}
	if err := v.checkPast(x, c.Asked(), r, now); err != nil {
		return nil, err
	}
	return numbers, nil
}

// release writes a certified release down.
func (v *vault) release(x index, c ledger.ReleaseCertificate, now time.Time) error {
	numbers, err := v.releasable(x, c.Released(), now)
	if err != nil {
		return err
	}
	return v.keepRelease(x, c, numbers, now)
}

// keepRelease is release for one that has been judged.
func (v *vault) keepRelease(x index, c ledger.ReleaseCertificate, numbers ledger.Numbers, now time.Time) error {
	r := c.Released()
	rec, known, err := x.releaseOf(r.CID())
	if err != nil {
		return err
	}
	if !known {
		rec = releaseRecord{Request: r.Request, Charter: r.Charter, Lanes: lanesOf(numbers)}
	}
	trash, err := v.trashOf(x, r.Request)
	if err != nil {
		return err
	}
	ageUnknown, err := v.isNewTo(x, c)
	if err != nil {
		return err
	}
	rec.certify(ledger.Millis(now.Add(trash)), ageUnknown)
	if ageUnknown {
		rec.limitUndo(v.safeToUndoUntil(c), ledger.Millis(now))
	}
	if err := x.extendUndo(r.CID(), &rec, ledger.Millis(now)); err != nil {
		return err
	}
	x.touchSegments(r.Segments...)
	// Numbers follow the clock, so they are above all that a lost database gave out: readers that ask
	// from an old number miss nothing.
	return errors.Join(
		x.file(r.CID(), &rec, ledger.Millis(now)),
		x.putRelease(r.CID(), rec),
		x.put(listsBucket, r.CID().Bytes(), bytes.Clone(c.Release)),
		x.addNumbers(closingBucket, numbers),
		x.addNumbers(goneBucket, numbers),
		x.forget(r.Request))
}

// trashOf returns the trash time of a request's terms; while the request is not here,
// of the charter in force.
func (v *vault) trashOf(x index, request ident.CID) (time.Duration, error) {
	if v.isOrdered(v.inForce(), request) {
		return 0, nil
	}
	c, err := x.gather(request)
	if errors.Is(err, ledger.ErrUnknownRequest) {
		return v.inForce().Terms().Trash, nil
	}
	if err != nil {
		return 0, err
	}
	terms, err := v.terms(x, c.Asked())
	return terms.Trash, err
}

const (
	// MaxReleased is how many certified releases are returned at once.
	MaxReleased = 256
	// MaxReleasedBytes is how long they are together, if there is more than one.
	MaxReleasedBytes = 8 << 20
)

// Released returns certified releases, with what took them back, in the order of their
// numbers from one on: at most as many as asked for, MaxReleased, and MaxReleasedBytes
// long together; none means that there are no more. The numbers are this store's own,
// and ascend; a release that is taken back gets a new one.
func (s *Store) Released(vault ident.CID, from int64, limit int) ([]ledger.Released, error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	var list []filed
	err = v.read(func(x index) error {
		c := x.bucket(releasedBucket).Cursor()
		for k, p := c.Seek(number(max(from, 1))); k != nil && len(list) < min(limit, MaxReleased); k, p = c.Next() {
			id, rec, err := x.filed(p)
			if err != nil {
				return err
			}
			list = append(list, filed{id, rec.Seq, rec.Undone})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return v.readFiled(list)
}

// filed is a certified release in the order of the numbers.
type filed struct {
	id     ident.CID
	seq    int64
	undone bool
}

// readFiled reads the certificates of the first releases, about MaxReleasedBytes of them.
func (v *vault) readFiled(list []filed) (out []ledger.Released, err error) {
	total := 0
	for _, f := range list {
		r, err := v.dirs.readReleased(f.id, f.undone)
		if err != nil {
			return nil, err
		}
		r.Seq = f.seq
		if total += len(r.Cert) + len(r.Undo); len(out) > 0 && total > MaxReleasedBytes {
			break
		}
		out = append(out, r)
	}
	return out, err
}

// readReleased reads the certificates of a release. Both were verified when they came;
// that the files are still of this release is checked.
func (d dirs) readReleased(id ident.CID, undone bool) (ledger.Released, error) {
	cert, err := d.read(releaseName(id), ledger.MaxReleaseCertificate)
	if err != nil {
		return ledger.Released{}, err
	}
	if r, err := ledger.ReadReleaseCertificate(cert); err != nil || r.CID() != id {
		return ledger.Released{}, fmt.Errorf("deletion %s: %w", id, ErrCorrupt)
	}
	out := ledger.Released{V: 1, Cert: cert}
	if !undone {
		return out, nil
	}
	undo, err := readFile(d.undoPath(id), ledger.MaxUndoCertificate)
	if err != nil {
		return ledger.Released{}, err
	}
	if u, err := ledger.ReadUndoCertificate(undo); err != nil || u.Release != id {
		return ledger.Released{}, fmt.Errorf("undo of deletion %s: %w", id, ErrCorrupt)
	}
	out.Undo = undo
	return out, nil
}
