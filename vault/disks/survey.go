package disks

import (
	"context"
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

// Survey yields each segment of a vault that has a file on any volume, in the order of their CIDs, with
// the number of its files. It reads folders only, and holds the names of one of 256 at a time.
func (s *Set) Survey(ctx context.Context, vault ident.CID) iter.Seq2[ident.CID, int] {
	return func(yield func(ident.CID, int) bool) {
		loose := s.looseByFirstByte(vault)
		for first := 0; first < len(loose) && ctx.Err() == nil; first++ {
			files := map[ident.CID]int{}
			for _, segment := range loose[first] {
				files[segment]++
			}
			for _, v := range s.Volumes {
				shards, trash := disk.Raw(v.Dir).Folders(vault, byte(first))
				s.eachIn(vault, "", func(k store.Key, _, _ string) { files[k.Segment]++ }, shards, trash)
			}
			for _, segment := range slices.SortedFunc(maps.Keys(files), ident.CID.Compare) {
				if int(segment.Hash()[0]) == first && !yield(segment, files[segment]) {
					return
				}
			}
		}
	}
}

func (s *Set) looseByFirstByte(vault ident.CID) (segments [256][]ident.CID) {
	for _, v := range s.Volumes {
		for k, copies := range v.loose {
			if first := k.segment.Hash()[0]; k.vault == vault {
				segments[first] = append(segments[first], slices.Repeat([]ident.CID{k.segment}, len(copies))...)
			}
		}
	}
	return segments
}

// eachIn calls f for the shard files in some folders whose names begin with a prefix.
func (s *Set) eachIn(vault ident.CID, prefix string, f func(k store.Key, dir, name string), dirs ...string) {
	for _, dir := range dirs {
		for e := range s.List(dir) {
			if !strings.HasPrefix(e.Name(), prefix) {
				continue
			}
			if k, ok := disk.ParseName(vault, e.Name()); ok {
				f(k, dir, e.Name())
			}
		}
	}
}

// maxCopies is how many files of one shard count on one volume.
const maxCopies = 4

// copies returns the files of a segment, those in quarantine last. If the number of its shards is known,
// those in service are looked up by name, which is faster and works in a folder that cannot be listed.
func (s *Set) copies(vault, segment ident.CID, shards int) []Copy {
	var all []Copy
	for _, v := range s.Volumes {
		count := map[int]int{}
		add := func(c Copy) {
			if count[c.Key.Index]++; count[c.Key.Index] <= maxCopies {
				all = append(all, c)
			}
		}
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
		s.eachIn(vault, segment.Hex(), func(k store.Key, dir, name string) { add(Copy{Key: k, Path: filepath.Join(dir, name)}) }, dirs...)
		for _, c := range v.loose[segmentKey{vault, segment}] {
			add(c)
		}
	}
	return slices.Concat(where(all, false), where(all, true))
}

func where(all []Copy, quarantined bool) []Copy {
	return slices.DeleteFunc(slices.Clone(all), func(c Copy) bool { return c.Quarantined != quarantined })
}
