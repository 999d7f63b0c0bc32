package offline

import (
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/ledger/pack"
	"holdfast/recovery/disks"
	"holdfast/store/disk"
)

// This file finds the ledger's files on the volumes, loose or packed.

// digests returns the names in one folder of all volumes' ledgers, without a suffix.
func (v *Vault) digests(folder, suffix string) []ident.CID {
	all := map[ident.CID]bool{}
	for _, volume := range v.cfg.Disks.Volumes {
		for e := range v.cfg.Disks.List(filepath.Join(volume.Ledger(v.ID), folder)) {
			if id, ok := disk.ParseDigest(strings.TrimSuffix(e.Name(), suffix)); ok {
				all[id] = true
			}
		}
		for name := range v.cfg.Disks.Packs(volume, v.ID).Names() {
			if name.Folder.String() == folder {
				all[name.ID] = true
			}
		}
	}
	return slices.SortedFunc(maps.Keys(all), ident.CID.Compare)
}

// maxMended is the size of the largest ledger file that is put together from damaged copies.
const maxMended = 4 << 20

// readings yields a ledger file as each volume has it, and then as damaged copies give it together. A
// volume is read only if the caller goes on.
func readings(set *disks.Set, vault ident.CID, limit int64, folder, name string) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var copies [][]byte
		offer := func(p []byte) bool {
			if len(p) <= maxMended {
				copies = append(copies, p)
			}
			return yield(p)
		}
		packed, packable := packedName(folder, name)
		for _, v := range set.Volumes {
			if p, err := set.ReadFile(filepath.Join(v.Ledger(vault), folder, name), limit); err == nil && !offer(p) {
				return
			}
			if !packable {
				continue
			}
			for p := range set.Packs(v, vault).Copies(packed) {
				if !offer(p) {
					return
				}
			}
		}
		disks.Mended(copies)(yield)
	}
}

// packedName returns the name that a ledger file has in a pack; false if none can hold it.
func packedName(folder, name string) (pack.Name, bool) {
	id, ok := disk.ParseDigest(name)
	for _, f := range pack.Folders() {
		if f.String() == folder {
			return pack.Name{Folder: f, ID: id}, ok
		}
	}
	return pack.Name{}, false
}
