package firstupload

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/remote"
)

// Store stores a note and its spare. Without entries, they say that the upload has finished. A name that already
// has a note of that kind keeps it, so an upload of many runs adds one version of each.
func (s Signer) Store(ctx context.Context, store remote.Store, entries []ident.CID, lockUntil time.Time) error {
	file, err := s.Sign(entries)
	if err != nil {
		return fmt.Errorf("sign the note of the first upload: %w", err)
	}
	for _, name := range namesOf(s.Vault) {
		if old := s.stored(ctx, store, name); old.Exists && old.isOpen() == (len(entries) > 0) {
			continue
		}
		if _, err := store.Put(ctx, name, file, lockUntil); err != nil {
			return fmt.Errorf("store the note of the first upload: %w", err)
		}
	}
	return nil
}

// HasOpenNote reports whether a copy has a note or a spare with entries.
func (s Signer) HasOpenNote(ctx context.Context, store remote.Store) bool {
	return s.stored(ctx, store, Name(s.Vault)).isOpen() || s.stored(ctx, store, SpareName(s.Vault)).isOpen()
}

// stored needs no charter in the copy, unlike Read. A note that cannot be read counts as none.
func (s Signer) stored(ctx context.Context, store remote.Store, name string) Note {
	all, _ := versionsOf(ctx, store, name, time.Time{})
	note, _ := newestOf(ctx, store, all, s.Vault, s.Owner)
	return note
}

// Remove deletes a vault's note and its spare from a copy without locks.
func Remove(ctx context.Context, s remote.Store, vault ident.CID) error {
	for _, name := range namesOf(vault) {
		all, err := versionsOf(ctx, s, name, time.Time{})
		if err != nil {
			return err
		}
		for _, v := range all {
			if err := s.Delete(ctx, v); err != nil {
				return err
			}
		}
	}
	return nil
}
