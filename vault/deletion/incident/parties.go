package incident

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Party is a key and what the owner's signed statements call it.
type Party struct {
	Role string `json:"role"` // owner, guardian, operator, device or unnamed
	Name string `json:"name,omitempty"`
	Key  string `json:"key"`
}

// teller turns facts into sentences.
type teller struct {
	*facts
	asked    map[ident.CID]*request
	ends     map[ident.CID][]release // by request
	said     map[ident.CID][]said    // by release
	devices  map[ident.PublicKey]string
	revoking map[ident.CID]ident.PublicKey // the body that would revoke a key -> the key
	named    map[Party]bool                // so far
	shared   map[string]bool               // see sharedStarts
}

// said is what one member signed about a release, and when.
type said struct {
	ledger.ReleaseStanding
	clock int64
}

func newTeller(f *facts) *teller {
	t := &teller{
		facts: f, asked: map[ident.CID]*request{}, ends: map[ident.CID][]release{}, said: map[ident.CID][]said{},
		devices: map[ident.PublicKey]string{}, revoking: map[ident.CID]ident.PublicKey{}, named: map[Party]bool{},
		shared: sharedStarts(f),
	}
	for _, g := range f.grants {
		t.devices[g.Device] = g.Name
		t.mayBeRevoked(g.Device)
	}
	for i, k := range f.cases {
		t.asked[k.CID()] = &f.cases[i]
		t.mayBeRevoked(k.By)
	}
	for _, e := range f.snapshots {
		t.mayBeRevoked(e.Lane)
	}
	for _, r := range f.releases {
		t.ends[r.Request] = append(t.ends[r.Request], r)
	}
	for _, st := range f.standings {
		for _, one := range st.States {
			t.said[one.Release] = append(t.said[one.Release], said{one, st.Clock})
		}
	}
	return t
}

// mayBeRevoked lets a key's revocation be recognised without its body, which holds nothing else.
func (t *teller) mayBeRevoked(key ident.PublicKey) {
	if body, err := (ledger.RevokeBody{Device: key}).Encode(); err == nil {
		t.revoking[ident.SumDagCBOR(body)] = key
	}
}

// party says who a key was under a charter, and how a sentence calls it.
func (t *teller) party(key ident.PublicKey, under ledger.Charter) (p Party, phrase string) {
	p, phrase = Party{Role: "unnamed"}, "an unnamed key"
	if name, ok := t.devices[key]; ok {
		p, phrase = Party{Role: "device", Name: name}, "device "+quote(name)
	}
	if g, ok := under.Guardian(key); ok {
		p, phrase = Party{Role: "guardian", Name: g.Name}, "guardian "+quote(g.Name)
	}
	if key == under.Owner {
		p, phrase = Party{Role: "owner"}, "the owner’s key"
	}
	p.Key = key.String()
	t.named[p] = true
	return p, fmt.Sprintf("%s (%s)", phrase, key.Short())
}

// parties lists the keys of all charters, and those that sentences have named.
func (t *teller) parties() []Party {
	for _, ch := range t.chain.Since(t.chain.ID()) {
		t.party(ch.Owner, ch)
		for _, g := range ch.Guardians {
			t.party(g.Key, ch)
		}
		for _, m := range ch.Members {
			t.named[Party{"operator", m.Name, m.Operator.String()}] = true
		}
	}
	rank := func(p Party) int {
		return slices.Index([]string{"owner", "guardian", "device", "unnamed", "operator"}, p.Role)
	}
	return slices.SortedFunc(maps.Keys(t.named), func(a, b Party) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Key, b.Key))
	})
}
