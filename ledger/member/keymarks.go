package member

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
)

// A key that a successor names gets an empty file beside it before it signs anything. If the database
// is lost with the files of that charter, only this mark tells the key from one that has never voted.
// The mark is not in the key's file, because rewriting that would leave a copy of the key on the disk.

const markSuffix = ".named"

// mark records on the disk that a successor names this node's key.
func (r *keyring) mark(ch ledger.Charter) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range ch.Members {
		if k, ok := r.all[m.Vote]; !ok || ch.Number == 1 || !k.serves(ch) {
			continue
		}
		path := r.path(m.Vote) + markSuffix
		if _, err := os.Lstat(path); err == nil {
			continue
		}
		if err := atomicfile.WriteOwned(path, nil, 0o600); err != nil {
			return fmt.Errorf("mark vote key: %w", err)
		}
	}
	return nil
}

// marked reports whether a key may have a mark.
func (r *keyring) marked(public ident.PublicKey) bool {
	_, err := os.Lstat(r.path(public) + markSuffix)
	return !errors.Is(err, fs.ErrNotExist)
}

// markKeys adds the marks that are missing. A full disk does not keep the store closed.
func (s *Store) markKeys() {
	for _, v := range s.vaults {
		if err := s.keys.mark(v.inForce()); err != nil {
			s.cfg.Log.Warn("cannot mark a vote key as used", "vault", v.id, "error", err)
		}
	}
}
