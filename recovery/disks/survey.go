package disks

import (
	"context"
	"encoding/hex"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
)

// Copy is a file that has the name or the header of a shard.
type Copy struct {
	Key         store.Key
	Path        string
	Quarantined bool
}

// Vaults returns the vaults that any volume has a folder or a file of, sorted.
func (s *Set) Vaults() []ident.CID {
	all := map[ident.CID]bool{}
	for _, v := range s.Volumes {
		maps.Copy(all, s.vaultsOn(v))
	}
	return slices.SortedFunc(maps.Keys(all), ident.CID.Compare)
}

func (s *Set) vaultsOn(v *Volume) map[ident.CID]bool {
	all := map[ident.CID]bool{}
	add := func(dir string) {
		for e := range s.List(dir) {
			if id, ok := disk.ParseDigest(e.Name()); ok && !e.Type().IsRegular() {
				all[id] = true
			}
		}
	}
	add(filepath.Join(v.Dir, ledgerName))
	shards, trash := disk.Raw(v.Dir).Trees()
	for _, tree := range []string{shards, trash} {
		for e := range s.List(tree) {
			if len(e.Name()) == 2 {
				add(filepath.Join(tree, e.Name()))
			}
		}
	}
	for k := range v.loose {
		all[k.vault] = true
	}
	return all
}

// Survey yields each segment that has a file on any volume, in the order of their CIDs, with the number of
// its files. It reads folders only, and holds the names of one of 256 at a time. Reading the segment that was
// just yielded lists no folder again.
func (sh *Shelf) Survey(ctx context.Context) iter.Seq2[ident.CID, int] {
	return func(yield func(ident.CID, int) bool) {
		defer sh.surveyed.Store(nil)
		for first := 0; first < 256 && ctx.Err() == nil; first++ {
			files := sh.set.beginningWith(sh.vault, byte(first))
			sh.surveyed.Store(&files)
			for _, segment := range slices.SortedFunc(maps.Keys(files), ident.CID.Compare) {
				if ctx.Err() != nil || !yield(segment, len(files[segment])) {
					return
				}
			}
		}
	}
}

// beginningWith returns the files of a vault's segments whose digests begin with a byte.
func (s *Set) beginningWith(vault ident.CID, first byte) map[ident.CID][]Copy {
	files := map[ident.CID][]Copy{}
	for _, v := range s.Volumes {
		add := limited(func(c Copy) { files[c.Key.Segment] = append(files[c.Key.Segment], c) })
		shards, trash := disk.Raw(v.Dir).Folders(vault, first)
		s.eachIn(vault, hex.EncodeToString([]byte{first}), add, shards, trash)
		for k, copies := range v.loose {
			if k.vault == vault && k.segment.Hash()[0] == first {
				for _, c := range copies {
					add(c)
				}
			}
		}
	}
	return files
}

// maxCopies is how many files of one shard count on one volume.
const maxCopies = 4

// limited passes on at most maxCopies files of each shard.
func limited(add func(Copy)) func(Copy) {
	count := map[store.Key]int{}
	return func(c Copy) {
		if count[c.Key]++; count[c.Key] <= maxCopies {
			add(c)
		}
	}
}

// eachIn calls f for the shard files in some folders whose names begin with a prefix.
func (s *Set) eachIn(vault ident.CID, prefix string, f func(Copy), dirs ...string) {
	for _, dir := range dirs {
		for e := range s.List(dir) {
			if !strings.HasPrefix(e.Name(), prefix) {
				continue
			}
			if k, ok := disk.ParseName(vault, e.Name()); ok {
				f(Copy{Key: k, Path: dir + string(filepath.Separator) + e.Name()})
			}
		}
	}
}

// Files yields the files of a segment: the folder of the volume, and the path.
func (sh *Shelf) Files(segment ident.CID) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, c := range sh.copies(segment, 0) {
			if !yield(sh.set.volumeOf(c.Path), c.Path) {
				return
			}
		}
	}
}

// copies returns the files of a segment. If the number of its shards is known,
// those in service are looked up by name, which is faster and works in a folder that cannot be listed.
func (sh *Shelf) copies(segment ident.CID, shards int) (all []Copy) {
	if files := sh.surveyed.Load(); files != nil && (*files)[segment] != nil {
		return (*files)[segment]
	}
	s, vault := sh.set, sh.vault
	for _, v := range s.Volumes {
		add := limited(func(c Copy) { all = append(all, c) })
		raw := disk.Raw(v.Dir)
		for i := range shards {
			k := store.Key{Vault: vault, Segment: segment, Index: i}
			if _, err := os.Lstat(raw.Shard(k)); err == nil {
				add(Copy{Key: k, Path: raw.Shard(k)})
			} else {
				s.trouble(raw.Shard(k), err)
			}
		}
		service, trash := raw.Folders(vault, segment.Hash()[0])
		dirs := []string{service, trash}
		if shards > 0 {
			dirs = dirs[1:]
		}
		s.eachIn(vault, segment.Hex(), add, dirs...)
		for _, c := range v.loose[segmentKey{vault, segment}] {
			add(c)
		}
	}
	return all
}
