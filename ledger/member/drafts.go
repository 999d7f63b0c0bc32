package member

import (
	"errors"
	"fmt"
	"io/fs"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
)

// The large body of an entry is in a file before this member votes for it. If the vote
// is refused after all, or the entry is void, the file goes: else a device could fill the
// disk with bodies that are never certified. A crash in between leaves the file of a vote
// that was under way, which counts for nothing.

// withFile writes the file of an entry that is voted for, and calls keep, which writes the
// vote down. If that fails the file is removed, unless the entry is known. The caller holds lockEntry.
func (v *vault) withFile(id ident.CID, p payer, l ledger.Link, keep func(size int64) error) error {
	size, err := v.dirs.paidBy(p).writeEntry(id, l)
	if err != nil {
		err = fmt.Errorf("keep entry: %w", err)
	} else if err = keep(size); err == nil {
		return nil
	}
	known := true
	if readErr := v.read(func(x index) error { known = x.get(entriesBucket, id.Bytes()) != nil; return nil }); readErr == nil && !known {
		v.removeFiles([]ident.CID{id})
	}
	return err
}

// voidFile notes that nothing needs the file of an entry, once this change is on the disk.
func (x index) voidFile(id ident.CID, r record) {
	if r.Size > 0 && x.touched != nil {
		x.touched.void = append(x.touched.void, id)
	}
}

// removeFiles removes the files of entries that are in no record.
func (v *vault) removeFiles(entries []ident.CID) {
	for _, id := range entries {
		for _, path := range []string{v.dirs.entryPath(id), v.dirs.certPath(id)} {
			if err := linkguard.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				v.store.cfg.Log.Warn("cannot remove the file of a void entry", "vault", v.id, "error", err)
			}
		}
	}
	if err := v.dirs.removePacked(entries); err != nil {
		v.store.cfg.Log.Warn("cannot remove a void entry from its pack", "vault", v.id, "error", err)
	}
}

// lockOwnerFiles serializes the calls that write entries of the owner's lane to files. A vote
// there can evict a draft, and must not remove a file that another call has just written.
func (v *vault) lockOwnerFiles(lane ident.PublicKey) (unlock func()) {
	if lane != v.inForce().Owner {
		return func() {}
	}
	v.ownerFiles.Lock()
	return v.ownerFiles.Unlock
}

// lockEntry serializes the calls that may write the file of one entry, from judging to recording it.
// A vote would else remove an adopted file, or replace it by one without the certificate.
func (v *vault) lockEntry(id ident.CID) (unlock func()) {
	done := make(chan struct{})
	for {
		other, busy := v.writing.LoadOrStore(id, done)
		if !busy {
			return func() { v.writing.Delete(id); close(done) }
		}
		<-other.(chan struct{})
	}
}
