package member

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"holdfast/internal/ident"
	"holdfast/ledger/pack"
)

// This file holds where a file is found that may have been packed: see packing.go.
//
// SPEC: A file outside the packs takes precedence, and a later pack over an earlier one.

func (d dirs) packPath(number int64) string {
	return filepath.Join(d.pack, strconv.FormatInt(number, 10))
}

// loosePath returns where a file is while it is in no pack.
func (d dirs) loosePath(name pack.Name) string {
	return filepath.Join(d.root, name.Folder.String(), name.ID.Hex())
}

func entryName(id ident.CID) pack.Name   { return pack.Name{Folder: pack.Entry, ID: id} }
func requestName(id ident.CID) pack.Name { return pack.Name{Folder: pack.Request, ID: id} }
func releaseName(id ident.CID) pack.Name { return pack.Name{Folder: pack.Release, ID: id} }

func packedKey(name pack.Name) []byte {
	digest := name.ID.Hash()
	return append([]byte{byte(name.Folder)}, digest[:]...)
}

// packOf returns the number of the pack that has a file; 0 for none.
func (x index) packOf(name pack.Name) int64 {
	return int64(counted64(x.get(packedBucket, packedKey(name))))
}

// packOf is index.packOf in a transaction of its own.
func (v *vault) packOf(name pack.Name) (number int64, err error) {
	err = v.read(func(x index) error {
		number = x.packOf(name)
		return nil
	})
	return number, err
}

// putPack notes what is in a pack, which is the newest so far.
func (x index) putPack(n int64, names []pack.Name) (err error) {
	var entries []ident.CID
	for _, name := range names {
		err = errors.Join(err, x.put(packedBucket, packedKey(name), number(n)))
		if name.Folder == pack.Entry {
			entries = append(entries, name.ID)
		}
	}
	return errors.Join(err, x.deflateLinks(n, entries), x.putNumber(aboutPacks, n))
}

// within returns the folders for use inside a transaction, which must not begin another one.
func (d dirs) within(x index) dirs {
	d.packOf = func(name pack.Name) (int64, error) { return x.packOf(name), nil }
	return d
}

// read returns a file, loose or packed. The packer removes a loose file only after the index names its
// pack, so one that has just vanished is found there.
func (d dirs) read(name pack.Name, limit int64) ([]byte, error) {
	p, err := readFile(d.loosePath(name), limit)
	if err == nil {
		return p, nil
	}
	number, failed := d.packOf(name)
	if number == 0 {
		return nil, errors.Join(err, failed)
	}
	spoilt := false
	err = d.withPack(number, func(k *pack.Pack) (err error) {
		p, err = k.Read(name)
		spoilt = k.Spoilt
		return err
	})
	if spoilt {
		log := d.account.store.cfg.Log.With("vault", d.account.vault, "pack", number)
		if err := d.repack(number); err != nil {
			log.Warn("cannot repair the damaged head of a pack", "error", err)
		} else {
			log.Warn("repaired the damaged head of a pack")
		}
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

// size returns the length of a file, loose or packed.
func (d dirs) size(name pack.Name) (int64, error) {
	if info, err := os.Stat(d.loosePath(name)); err == nil {
		return info.Size(), nil
	}
	p, err := d.read(name, pack.MaxFile)
	return int64(len(p)), err
}

// withPack calls f with an open pack. One that is absent or damaged is ErrCorrupt.
func (d dirs) withPack(number int64, f func(*pack.Pack) error) error {
	err := openPack(d.packPath(number), f)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, pack.ErrDamaged) || errors.Is(err, pack.ErrAbsent) {
		return fmt.Errorf("pack %d: %w: %w", number, ErrCorrupt, err)
	}
	return err
}

func openPack(path string, f func(*pack.Pack) error) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	k, err := pack.Open(file, info.Size())
	if err != nil {
		return err
	}
	return f(k)
}

// repack replaces a pack by one without some files, and with two intact heads. It does not use the database.
func (d dirs) repack(number int64, without ...pack.Name) error {
	mu := &d.account.store.repacking
	mu.Lock()
	defer mu.Unlock()
	var p []byte
	err := d.withPack(number, func(k *pack.Pack) (err error) {
		p, err = k.Without(without...)
		return err
	})
	if err != nil {
		return err
	}
	return d.paidBy(payer{use: forUpkeep}).write(d.packPath(number), p)
}

// removePacked takes the files of entries out of their packs. The index may go on naming those packs.
func (d dirs) removePacked(entries []ident.CID) (err error) {
	byPack := map[int64][]pack.Name{}
	for _, id := range entries {
		number, failed := d.packOf(entryName(id))
		if err = errors.Join(err, failed); number > 0 {
			byPack[number] = append(byPack[number], entryName(id))
		}
	}
	for number, names := range byPack {
		err = errors.Join(err, d.repack(number, names...))
	}
	return err
}

// packNumbers returns the numbers of the packs on the disk, ascending.
func (d dirs) packNumbers() ([]int64, error) {
	files, err := os.ReadDir(d.pack)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var numbers []int64
	for _, f := range files {
		if n, ok := pack.ParseNumber(f.Name()); ok {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers, err
}
