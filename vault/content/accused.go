package content

import (
	"cmp"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/vault/index"
)

// FalseClaims are chunks that a lane says it has stored and that are not where it
// says. Nobody but that lane's own snapshots depends on them: a device deduplicates
// against what it has stored itself.
type FalseClaims struct {
	Lane    ident.PublicKey
	Name    string // of the device
	Chunks  int
	Segment ident.CID // of the first that was found
	Why     error     // of the same
}

// Accused collects false claims by lane, each once. Readers call it at the same time.
type Accused struct {
	mu   sync.Mutex
	seen map[index.Place]bool
	by   map[ident.PublicKey]*FalseClaims
}

// maxAccused bounds what is remembered so as not to count it twice.
const maxAccused = 1 << 18

func (a *Accused) note(p index.Place, why error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.seen[p] || len(a.seen) >= maxAccused {
		return
	}
	if a.seen == nil {
		a.seen, a.by = map[index.Place]bool{}, map[ident.PublicKey]*FalseClaims{}
	}
	a.seen[p] = true
	f := a.by[p.Lane]
	if f == nil {
		f = &FalseClaims{Lane: p.Lane, Segment: p.Segment, Why: why}
		a.by[p.Lane] = f
	}
	f.Chunks++
}

// List returns what was found, sorted by lane.
func (a *Accused) List(nameOf func(ident.PublicKey) string) []FalseClaims {
	a.mu.Lock()
	defer a.mu.Unlock()
	var out []FalseClaims
	for _, f := range a.by {
		f.Name = nameOf(f.Lane)
		out = append(out, *f)
	}
	slices.SortFunc(out, func(x, y FalseClaims) int { return cmp.Or(cmp.Compare(y.Chunks, x.Chunks), x.Lane.Compare(y.Lane)) })
	return out
}

// Accuse notes that a lane claims a chunk that is not where it says: for a check, or
// with a word to the person. It may be called by several goroutines at once.
func (fet *Fetcher) Accuse(p index.Place, err error) {
	if fet.Accused != nil {
		fet.Accused.note(p, err)
		return
	}
	fet.Warn("lane %s claims a chunk that segment %.8s does not hold: %v", p.Lane.Short(), p.Segment.Hex(), err)
}
