package offline

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/index"
)

// shortSegments are those for lack of which something could not be read.
type shortSegments struct {
	unnamed []ident.CID // by no entry; written by Open only

	mu       sync.Mutex
	wanted   map[ident.CID]bool
	unlisted []ident.CID // whose chunks are unknown
	unknown  bool        // a chunk was wanted that has no place
}

// maxShort bounds each kind of them.
const maxShort = 1 << 16

func appendFew(list []ident.CID, segment ident.CID) []ident.CID {
	if len(list) == maxShort {
		return list
	}
	return append(list, segment)
}

func (s *shortSegments) addChunk(places []index.Place) {
	if len(places) > 0 {
		s.addWanted(places[0].Segment)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unknown = true
}

func (s *shortSegments) addWanted(segment ident.CID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wanted == nil {
		s.wanted = map[ident.CID]bool{}
	}
	if len(s.wanted) < maxShort {
		s.wanted[segment] = true
	}
}

func (s *shortSegments) addUnlisted(segment ident.CID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unlisted = appendFew(s.unlisted, segment)
}

func (s *shortSegments) all() map[ident.CID]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[ident.CID]bool{}
	maps.Copy(all, s.wanted)
	if s.unknown || len(all) == 0 {
		for _, segment := range slices.Concat(s.unlisted, s.unnamed) {
			all[segment] = true
		}
	}
	return all
}

// Help says which disks would bring back what could not be read so far.
type Help struct {
	Segments  int        // that are short of shards
	Shards    int        // the most that one of them lacks
	Operators []Operator // the most helpful first
}

// Operator is one that was given shards which these disks lack.
type Operator struct {
	Key      ident.PublicKey
	Name     string
	Segments int  // of the short ones; 0 if no entry says where their shards are
	Given    bool // a volume of one of its nodes is among the disks, but is too old or damaged
}

// holding is a shard and an operator that has signed for it.
type holding struct {
	segment  ident.CID
	operator ident.PublicKey
}

// advice collects Help.
type advice struct {
	v         *Vault
	whole     map[ident.CID][]bool // by short segment and row
	operators map[ident.PublicKey]*Operator
	counted   map[holding]bool
}

// Help looks up who was given the missing shards: by the entries, and by later repairs. Where these are
// lost it names the members whose disks are absent.
func (v *Vault) Help() (h Help) {
	a := advice{v, map[ident.CID][]bool{}, map[ident.PublicKey]*Operator{}, map[holding]bool{}}
	byEntry := map[*entry][]ident.CID{}
	for segment := range v.short.all() {
		stock, _ := v.shelf.Stock(segment) // without a descriptor no shard is whole
		a.whole[segment] = stock.Whole
		h.Segments, h.Shards = h.Segments+1, max(h.Shards, stock.Lacking(), 1)
		byEntry[v.introducer(segment)] = append(byEntry[v.introducer(segment)], segment)
	}
	placed := true
	for e, segments := range byEntry {
		placed = e != nil && a.addEntry(v.readBody(e.CID()), segments) && placed
	}
	a.addRepairs()
	if n := len(v.charters.signed); n > 0 && (!placed || h.Segments == 0) {
		for _, m := range v.charters.signed[n-1].Members {
			if !a.given(m.Node) {
				a.operator(m.Operator, m.Name)
			}
		}
	}
	for _, o := range a.operators {
		h.Operators = append(h.Operators, *o)
	}
	slices.SortFunc(h.Operators, func(a, b Operator) int {
		return cmp.Or(first(!a.Given, !b.Given), cmp.Compare(b.Segments, a.Segments), cmp.Compare(a.Name, b.Name), a.Key.Compare(b.Key))
	})
	return h
}

// addEntry reports whether an entry's body says where the shards of some of its segments went.
func (a *advice) addEntry(b *body, segments []ident.CID) bool {
	for i, holder := range b.holders {
		c, err := ledger.VerifyNodeCertificate(holder)
		for _, segment := range segments {
			for row, at := range b.segments[segment].Placement {
				if err == nil && int(at) == i && a.lacks(segment, int64(row)) {
					a.add(segment, c)
				}
			}
		}
	}
	return len(b.holders) > 0
}

func (a *advice) addRepairs() {
	for _, id := range a.v.digests("placement", "") {
		for p := range readings(a.v.cfg.Disks, a.v.ID, ledger.MaxReceipt+2*ledger.MaxSmall, "placement", id.Hex()) {
			l, _ := ledger.ParsePlacement(p) // what is not one does not verify
			r, c, err := a.v.charters.chain.VerifyCounted(l)
			if err != nil {
				continue
			}
			for _, s := range r.Shards {
				if a.lacks(s.Segment, s.Index) {
					a.add(s.Segment, c)
				}
			}
			break
		}
	}
}

func (a *advice) lacks(segment ident.CID, row int64) bool {
	whole, short := a.whole[segment]
	return short && (row >= int64(len(whole)) || !whole[row])
}

func (a *advice) add(segment ident.CID, c ledger.NodeCertificate) {
	o := a.operator(c.Operator, c.Name)
	o.Given = o.Given || a.given(c.Node)
	if h := (holding{segment, c.Operator}); !a.counted[h] {
		a.counted[h] = true
		o.Segments++
	}
}

func (a *advice) operator(key ident.PublicKey, name string) *Operator {
	if a.operators[key] == nil {
		a.operators[key] = &Operator{Key: key, Name: name}
	}
	return a.operators[key]
}

func (a *advice) given(node ident.PublicKey) bool {
	for _, volume := range a.v.cfg.Disks.Volumes {
		if volume.Node == node {
			return true
		}
	}
	return false
}
