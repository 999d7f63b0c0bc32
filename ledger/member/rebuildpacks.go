package member

import (
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"holdfast/ledger/pack"
)

// packs enters into the index which files the packs have, so that they are read like the others.
func (b *rebuilder) packs(v *vault) error {
	numbers, err := v.dirs.packNumbers()
	for _, n := range numbers {
		var names []pack.Name
		failed := v.dirs.withPack(n, func(k *pack.Pack) error {
			names = k.Names()
			return nil
		})
		if failed != nil {
			b.skip(fmt.Errorf("vault %s: %w", v.id, failed))
		}
		if err := v.rewrite(func(x index) error { return x.putPack(n, names) }); err != nil {
			return err
		}
	}
	return err
}

// list returns the sorted names of the files in one of the vault's folders, with those that were packed.
func (v *vault) list(dir string) (names []string, err error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		names = append(names, f.Name())
	}
	err = v.read(func(x index) error {
		return x.bucket(packedBucket).ForEach(func(k, _ []byte) error {
			if pack.Folder(k[0]).String() == filepath.Base(dir) {
				names = append(names, hex.EncodeToString(k[1:]))
			}
			return nil
		})
	})
	slices.Sort(names)
	return slices.Compact(names), err
}
