package member

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// MeasureOnce measures every ledger at its first call. A node that is restarted daily never comes to SweepVaults.
func (s *Store) MeasureOnce() {
	s.room.measured.Do(func() {
		for _, id := range s.All() {
			if v, err := s.vault(id); err == nil {
				v.correctSize()
			}
		}
	})
}

// correctSize is measure, whose failure stops nothing. It then has the files packed of a vault that
// was upgraded and has been idle since.
func (v *vault) correctSize() {
	if err := v.measure(); err != nil {
		v.store.cfg.Log.Warn("cannot measure a ledger", "vault", v.id, "error", err)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.packBehind()
}

// measure finds the true size of the ledger: what is removed is not counted otherwise, nor is what
// a rebuilt database or one without that count has stored.
func (v *vault) measure() error {
	v.store.packing.Lock() // or what a pack gives back would count twice
	defer v.store.packing.Unlock()
	a, mu := v.dirs.account, &v.store.room.mu
	mu.Lock()
	before := a.size
	mu.Unlock()
	var size int64
	err := filepath.WalkDir(v.dirs.root, func(_ string, d fs.DirEntry, err error) error {
		if err == nil {
			var info fs.FileInfo
			if info, err = d.Info(); err == nil {
				size += inBlocks(info.Size())
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it was removed meanwhile
		}
		return err
	})
	if err == nil {
		err = v.read(func(x index) error {
			stats := x.b.Stats()
			size += int64(stats.BranchAlloc + stats.LeafAlloc)
			return nil
		})
	}
	if err != nil || size == before {
		return err
	}
	mu.Lock()
	a.add(max(size-before, -a.size))
	mu.Unlock()
	return v.upkeep(func(index) error { return nil }) // saves it
}
