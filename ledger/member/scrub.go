package member

import (
	"bytes"
	"errors"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// This file holds how a vault's entries, requests and releases are read through, loose or packed.

// scrubPage is how many files one call of Scrub reads.
const scrubPage = 128

// ScrubPass is how far a vault's files have been read. The zero value is the beginning.
type ScrubPass struct {
	Done    bool
	Damaged int // entries and releases that have to come from another member

	step int
	from []byte // the next key
}

// Scrub reads some more files of a vault. It writes a damaged request again from the database, and lists a
// damaged entry for Damaged. A damaged release is repaired by Release or Undone.
func (s *Store) Scrub(vault ident.CID, pass *ScrubPass) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	steps := []struct {
		bucket string
		check  func(ident.CID) error
	}{{entriesBucket, v.scrubEntry}, {casesBucket, v.scrubRequest}, {releasesBucket, v.scrubRelease}}
	step := steps[pass.step]
	var ids []ident.CID
	err = v.read(func(x index) (err error) {
		ids, pass.from, err = x.page(step.bucket, pass.from)
		return err
	})
	if err != nil {
		return err
	}
	for _, id := range ids {
		if step.check(id) != nil {
			pass.Damaged++
		}
	}
	if pass.from == nil {
		pass.Done, pass.step = pass.step == len(steps)-1, (pass.step+1)%len(steps)
	}
	return nil
}

// page returns the names in a bucket from a key on, and the key behind them; nil at the end.
func (x index) page(bucket string, from []byte) (ids []ident.CID, next []byte, err error) {
	c := x.bucket(bucket).Cursor()
	for next, _ = c.Seek(from); next != nil && len(ids) < scrubPage; next, _ = c.Next() {
		id, err := ident.CIDFromBytes(next)
		if err != nil {
			return nil, nil, err
		}
		ids = append(ids, id)
	}
	return ids, bytes.Clone(next), nil
}

func (v *vault) scrubEntry(id ident.CID) error {
	if _, err := v.certifiedLink(id); errors.Is(err, ErrUnknownEntry) {
		return nil
	}
	_, _, err := v.readEntry(id)
	return err
}

// scrubRequest returns no error, since no other member is needed.
func (v *vault) scrubRequest(id ident.CID) error {
	if err := v.healRequest(id); err != nil && !errors.Is(err, ledger.ErrUnknownRequest) {
		v.store.cfg.Log.Warn("cannot repair the file of a request", "vault", v.id, "request", id, "error", err)
	}
	return nil
}

// healRequest writes a request's file again unless it has what the database has. A record that does not
// verify replaces no file.
func (v *vault) healRequest(id ident.CID) error {
	v.releasing.Lock()
	defer v.releasing.Unlock()
	var rec caseRecord
	err := v.read(func(x index) (err error) {
		rec, err = x.caseOf(id)
		return err
	})
	if err != nil {
		return err
	}
	want, err := wire.Encode(caseFile{V: caseVersion, Request: rec.Request, Successor: rec.Successor})
	if has, _ := v.dirs.read(requestName(id), maxCaseFile); err != nil || bytes.Equal(has, want) {
		return err
	}
	r, err := ledger.VerifyRequest(rec.Request, v.id)
	if err == nil {
		_, err = successorOf(r, rec.Successor)
	}
	if err == nil {
		err = v.dirs.paidBy(payer{use: forUpkeep}).writeRequest(rec.Request, rec.Successor)
	}
	if err == nil {
		v.store.cfg.Log.Warn("repaired the file of a request", "vault", v.id, "request", id)
	}
	return err
}

func (v *vault) scrubRelease(id ident.CID) error {
	var rec releaseRecord
	err := v.read(func(x index) (err error) {
		rec, _, err = x.releaseOf(id)
		return err
	})
	if err != nil || !rec.certified() {
		return err
	}
	r, err := v.dirs.readReleased(id, rec.Undone)
	if err == nil {
		_, err = v.verifyRelease(r.Cert)
	}
	if err != nil {
		v.store.cfg.Log.Warn("cannot read a deletion file; it will be fetched from another member", "vault", v.id, "release", id, "reason", err)
	}
	return err
}
