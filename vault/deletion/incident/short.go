package incident

import "holdfast/internal/ident"

// shortDigits is the length to which commands abbreviate a request or a snapshot.
const shortDigits = 8

// sharedStarts returns the abbreviations that fit several of a record's requests and snapshots.
// A signer can make such a pair in seconds.
func sharedStarts(f *facts) map[string]bool {
	var ids []ident.CID
	for _, k := range f.cases {
		ids = append(append(ids, k.CID()), k.Targets...)
	}
	for _, r := range f.releases {
		ids = append(ids, r.Request)
	}
	last, shared := map[string]ident.CID{}, map[string]bool{}
	for _, id := range ids {
		start := id.Hex()[:shortDigits]
		if other, ok := last[start]; ok && other != id {
			shared[start] = true
		}
		last[start] = id
	}
	return shared
}

// short abbreviates an ID, unless another one in the record begins in the same way.
func (t *teller) short(id ident.CID) string {
	if start := id.Hex()[:shortDigits]; !t.shared[start] {
		return start
	}
	return id.Hex()
}
