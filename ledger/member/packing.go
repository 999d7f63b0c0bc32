package member

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger/pack"
)

// This file holds which files are packed, and in what order: the pack is flushed, then the index names
// it, and only then a loose file is removed, if the pack gives the same bytes back. A crash in between
// leaves both. No pack is ever written over another one.
//
// SPEC: Members pack only the files of an upgraded vault, because programs that know only version 1 of
// the charter do not read packs.

const (
	// leastPacked is how many files are worth the two heads of a pack.
	leastPacked = 64
	// packEvery is after how many new certificates the loose files are counted.
	packEvery = 16
)

// packable reports whether a loose file is small and final. One that cannot be judged stays as it is.
func (v *vault) packable(name pack.Name) (final bool) {
	if info, err := os.Stat(v.dirs.loosePath(name)); err != nil || info.Size() > pack.MaxFile {
		return false
	}
	err := v.read(func(x index) (err error) {
		final, err = v.isFinal(x, name)
		return err
	})
	return err == nil && final
}

// isFinal reports whether a file will be kept unchanged from now on.
//
// SPEC: They pack certified entries of devices below the head of their lane, certified releases, and the
// requests of these
func (v *vault) isFinal(x index, name pack.Name) (bool, error) {
	switch name.Folder {
	case pack.Release:
		rec, _, err := x.releaseOf(name.ID)
		return rec.certified(), err
	case pack.Request:
		stand, undone, err := x.releasesOf(name.ID)
		return len(stand)+len(undone) > 0, err
	}
	rec, certified, err := x.certified(name.ID)
	if err != nil || !certified || rec.Lane == v.inForce().Owner {
		return false, err
	}
	head, _, err := x.head(rec.Lane)
	return rec.Height < head && x.get(unsettledBucket, name.ID.Bytes()) == nil, err
}

// packBehind packs while others go on. The caller holds v.mu.
func (v *vault) packBehind() {
	if v.packing || v.closed || !v.inForce().Upgraded() {
		return
	}
	v.packing, v.arrived = true, 0
	v.store.behind.Go(func() {
		v.pack()
		v.mu.Lock()
		defer v.mu.Unlock()
		v.packing = false
	})
}

// pack packs what can be packed. A failure costs only space, so it is logged and stops nothing.
func (v *vault) pack() {
	if !v.inForce().Upgraded() {
		return
	}
	v.packer.Lock()
	defer v.packer.Unlock()
	if err := v.packLoose(); err != nil {
		v.store.cfg.Log.Warn("cannot pack ledger files yet", "vault", v.id, "error", err)
	}
}

// packLoose goes through the loose files once. In a store that is being closed it makes one pack at most.
func (v *vault) packLoose() error {
	names, err := v.dirs.loose()
	if err != nil || len(names) < leastPacked {
		return err
	}
	var batch []pack.Name
	for _, name := range names {
		if !v.packable(name) {
			continue
		}
		if batch = append(batch, name); len(batch) == pack.MaxFiles {
			if err := v.writePack(batch); err != nil || v.isClosed() {
				return err
			}
			batch = nil
		}
	}
	return v.writePack(batch)
}

// loose lists the files that are in no pack and have a name that a pack can hold.
func (d dirs) loose() (names []pack.Name, err error) {
	for _, folder := range pack.Folders() {
		files, err := os.ReadDir(filepath.Join(d.root, folder.String()))
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			if isHex(f.Name()) {
				names = append(names, pack.Name{Folder: folder, ID: hexCID(f.Name())})
			}
		}
	}
	return names, nil
}

// writePack puts files into the next pack, if they are enough. One vault packs at a time, which bounds the
// memory, and the space that packing takes before it gives any back.
func (v *vault) writePack(names []pack.Name) error {
	if len(names) < leastPacked {
		return nil
	}
	v.store.packing.Lock()
	defer v.store.packing.Unlock()
	last, err := v.finishPacks(false)
	var files []pack.File
	for _, name := range names {
		if p, unread := readFile(v.dirs.loosePath(name), pack.MaxFile); unread == nil {
			files = append(files, pack.File{Name: name, Content: p})
		}
	}
	if err != nil || len(files) < leastPacked {
		return err
	}
	p, err := pack.Encode(files)
	if err == nil {
		err = makeDir(v.dirs.pack)
	}
	if err == nil {
		err = v.dirs.paidBy(payer{use: forUpkeep}).write(v.dirs.packPath(last+1), p)
	}
	if err == nil {
		_, err = v.finishPacks(false)
	}
	if err != nil {
		return err
	}
	// An entry that became void meanwhile has lost its loose file, but not its place in the pack.
	var void []ident.CID
	err = v.read(func(x index) error {
		for _, f := range files {
			if f.Name.Folder == pack.Entry && x.get(entriesBucket, f.Name.ID.Bytes()) == nil {
				void = append(void, f.Name.ID)
			}
		}
		return nil
	})
	v.removeFiles(void)
	return err
}

// finishPacks takes in the packs that the index does not name yet, and returns the number of the last one.
// After a crash, the last one that it names may still have its loose files.
func (v *vault) finishPacks(crashed bool) (last int64, err error) {
	err = v.read(func(x index) error {
		last = x.number(aboutPacks)
		return nil
	})
	if crashed && last > 0 {
		err = v.finishPack(last)
	}
	for err == nil {
		if _, err = os.Stat(v.dirs.packPath(last + 1)); errors.Is(err, os.ErrNotExist) {
			return last, nil
		}
		if err == nil {
			last++
			err = v.finishPack(last)
		}
	}
	return 0, err
}

// finishPack enters a pack into the index, and removes the loose files that it gives back exactly.
func (v *vault) finishPack(number int64) error {
	var names, copies []pack.Name
	var freed int64
	err := v.dirs.withPack(number, func(k *pack.Pack) error {
		names = k.Names()
		for _, name := range names {
			loose, err := readFile(v.dirs.loosePath(name), pack.MaxFile)
			if err != nil {
				continue
			}
			if packed, err := k.Read(name); err == nil && bytes.Equal(packed, loose) {
				copies, freed = append(copies, name), freed+inBlocks(int64(len(loose)))
			}
		}
		return nil
	})
	if errors.Is(err, ErrCorrupt) { // its number is used up all the same
		v.store.cfg.Log.Warn("cannot read a pack", "vault", v.id, "error", err)
		err = nil
	}
	if err == nil {
		err = atomicfile.SyncDir(v.dirs.pack) // the writer may have been killed before it did
	}
	if err == nil {
		err = v.upkeep(func(x index) error { return x.putPack(number, names) })
	}
	if err != nil {
		return err
	}
	for _, name := range copies {
		if err := linkguard.Remove(v.dirs.loosePath(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	_, err = v.dirs.account.take(payer{use: forUpkeep}, -freed)
	return err
}

// repairPacks completes the packing that an unclean stop has interrupted.
func (v *vault) repairPacks() error {
	if _, err := os.Stat(v.dirs.pack); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := atomicfile.RemoveTemp(v.dirs.pack); err != nil {
		return err
	}
	_, err := v.finishPacks(true)
	return err
}
