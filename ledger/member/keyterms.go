package member

import (
	"errors"
	"fmt"
	"io/fs"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// A key's file is written once. Replacing it would free blocks that hold the key, and destroying the
// key would not reach them. What changes while a key waits is kept in a file beside it.

const termsSuffix = ".terms"

// termsFile updates the same fields of a keyFile.
type termsFile struct {
	V    uint64 `cbor:"v"`
	Made int64  `cbor:"made"`
	From string `cbor:"from,omitempty"`
}

// update saves since when a key waits, and toward which network it counts. The caller holds the lock.
func (r *keyring) update(k voteKey) error {
	p, err := wire.Encode(termsFile{keyFileVersion, ledger.Millis(k.made), k.from})
	if err == nil {
		err = atomicfile.WriteOwned(r.path(k.key.Public())+termsSuffix, p, 0o600)
	}
	if err != nil {
		return fmt.Errorf("keep vote key: %w", err)
	}
	r.all[k.key.Public()] = k
	return nil
}

// withTerms returns a key with what update has saved. If that is missing or damaged, the key
// keeps its first terms.
func (r *keyring) withTerms(k voteKey) (voteKey, error) {
	p, err := readFile(r.path(k.key.Public())+termsSuffix, maxKeyFile)
	if err != nil && !errors.Is(err, ErrCorrupt) && !errors.Is(err, ledger.ErrTooLarge) {
		return k, err
	}
	var f termsFile
	if err == nil && wire.DecodeVersion(p, keyFileVersion, &f) == nil {
		// Terms only improve. Release 0.1.0 wrote better ones into the key's file, and both files stay as it left them.
		k.made = ledger.Time(max(f.Made, ledger.Millis(k.made)))
		if f.From == "" {
			k.from = ""
		}
	}
	return k, nil
}

// removeBeside removes the mark and the terms of a key that is destroyed.
func removeBeside(path string) error {
	for _, suffix := range []string{markSuffix, termsSuffix} {
		if err := linkguard.Remove(path + suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
