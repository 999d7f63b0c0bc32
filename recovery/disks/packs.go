package disks

import (
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger/pack"
)

// Packs is the packed ledger files of one vault on one volume.
type Packs struct {
	// Incomplete says that a pack is absent below a later one, or that neither of its heads can be read.
	Incomplete bool

	set *Set
	dir string
	// The last two packs that have a file, the later one first; 0 for none. A member packs a file again
	// when it has repaired it.
	numbers map[pack.Name][2]int64
}

// Packs reads the heads of a vault's packs on a volume, once.
func (s *Set) Packs(v *Volume, vault ident.CID) *Packs {
	dir := filepath.Join(v.Ledger(vault), pack.Dir)
	read, _ := s.packs.LoadOrStore(dir, sync.OnceValue(func() *Packs { return s.readPacks(dir) }))
	return read.(func() *Packs)()
}

func (s *Set) readPacks(dir string) *Packs {
	p := &Packs{set: s, dir: dir, numbers: map[pack.Name][2]int64{}}
	var all []int64
	for e := range s.List(dir) {
		if n, ok := pack.ParseNumber(e.Name()); ok {
			all = append(all, n)
		}
	}
	slices.Sort(all)
	for i, n := range all {
		read := p.with(n, func(k *pack.Pack) {
			for _, name := range k.Names() {
				p.numbers[name] = [2]int64{n, p.numbers[name][0]}
			}
		})
		p.Incomplete = p.Incomplete || !read || n != int64(i+1)
	}
	return p
}

// with calls f with an open pack, and reports whether it could.
func (p *Packs) with(number int64, f func(*pack.Pack)) bool {
	path := filepath.Join(p.dir, strconv.FormatInt(number, 10))
	file, size, err := p.set.OpenWhole(path, pack.MaxSize)
	if err != nil {
		return false
	}
	defer file.Close()
	k, err := pack.Open(file, size)
	if err != nil {
		p.set.name(path, "skipped %s: %v", path, err)
		return false
	}
	f(k)
	return true
}

// Names yields the names of the files, in no order.
func (p *Packs) Names() iter.Seq[pack.Name] { return maps.Keys(p.numbers) }

// Copies yields what the packs have of a file, damaged or not. The caller verifies it.
func (p *Packs) Copies(name pack.Name) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, n := range p.numbers[name] {
			var content []byte
			if n > 0 && p.with(n, func(k *pack.Pack) { content, _ = k.Read(name) }) && !yield(content) {
				return
			}
		}
	}
}
