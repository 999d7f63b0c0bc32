package releases

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// concluded is what Certs has added to Segments and Forgotten. Taking it out leaves what follows from the
// archive, which is large and seldom changes.
type concluded struct {
	segments  []ident.CID
	forgotten map[ident.CID][]ident.CID // as it was before
}

// Conclude draws the conclusions anew. It may change Segments and Forgotten in place.
func (r *Set) Conclude() {
	var vault ident.CID
	requests := map[ident.CID]bool{}
	for _, c := range r.Certs {
		vault, requests[c.Content.Request] = c.Content.Vault, true
	}
	r.recall(vault, func(request ident.CID) bool { return requests[request] })
	r.concludeArchive()
	for _, c := range r.Certs {
		if c.Forgets() {
			r.concludeRelease(c)
		}
	}
}

func (r *Set) concludeRelease(c *Release) {
	for _, id := range c.Content.Segments {
		if !r.Segments[id] {
			r.Segments[id], r.concluded.segments = true, append(r.concluded.segments, id)
		}
	}
	request, ok := r.Request(c.Content.Request, c.Content.Vault)
	if !ok {
		return // it is asked for anew
	}
	c.targets = request.Targets
	if end := ledger.Time(request.Clock).Add(ledger.RequestLife + ledger.ClockSkew); c.latest.After(end) {
		c.latest = end
	}
	if slices.Contains(r.Forgotten[request.Targets[0]], request.CID()) {
		return // by another of its releases
	}
	for _, entry := range request.Targets {
		if _, noted := r.concluded.forgotten[entry]; !noted {
			r.concluded.forgotten[entry] = r.Forgotten[entry]
		}
		r.Forgotten[entry] = with(r.Forgotten[entry], request.CID())
	}
}

// with returns a sorted list with one more request. It does not change the list.
func with(requests []ident.CID, request ident.CID) []ident.CID {
	i, found := slices.BinarySearchFunc(requests, request, ident.CID.Compare)
	if found {
		return requests
	}
	return slices.Insert(slices.Clip(requests), i, request)
}

// concludeArchive leaves in Segments and Forgotten what follows from the archive alone.
func (r *Set) concludeArchive() {
	was := r.concluded
	r.concluded = &concluded{forgotten: map[ident.CID][]ident.CID{}}
	if was == nil {
		r.Segments, r.Forgotten = r.archive.taken()
		return
	}
	for _, id := range was.segments {
		delete(r.Segments, id)
	}
	for entry, requests := range was.forgotten {
		if r.Forgotten[entry] = requests; requests == nil {
			delete(r.Forgotten, entry)
		}
	}
}

// taken returns the segments and snapshots that are gone.
func (a *archive) taken() (map[ident.CID]bool, map[ident.CID][]ident.CID) {
	rows, allTargets, allSegments := 0, 0, 0
	for f := range a.all() {
		targets, segments := f.Counts()
		rows, allTargets, allSegments = rows+1, allTargets+targets, allSegments+segments
	}
	gone, forgotten := make(map[ident.CID]bool, allSegments), make(map[ident.CID][]ident.CID, allTargets)
	requests := make([]ident.CID, 0, rows)
	for f := range a.all() {
		requests = append(requests, f.Request())
		alone := slices.Clip(requests[len(requests)-1:])
		targets, segments := f.Counts()
		for i := range targets {
			forgotten[f.Target(i)] = alone
		}
		for i := range segments {
			gone[f.Segment(i)] = true
		}
	}
	if len(forgotten) == allTargets { // no snapshot is named twice
		return gone, forgotten
	}
	for f := range a.all() {
		targets, _ := f.Counts()
		for i := range targets {
			forgotten[f.Target(i)] = with(forgotten[f.Target(i)], f.Request())
		}
	}
	return gone, forgotten
}

// Request returns the request of a release; false if it is not here or does not verify.
func (r *Set) Request(id, vault ident.CID) (ledger.Request, bool) {
	signed, here := r.Requests[id]
	if request, ok := r.asked[id]; ok || !here {
		return request, here
	}
	request, err := ledger.VerifyRequest(signed, vault)
	if err == nil {
		r.asked[id] = request
	}
	return request, err == nil
}

// ByRequest returns the names of the releases in Certs, by their requests.
func (r *Set) ByRequest() map[ident.CID][]ident.CID {
	out := map[ident.CID][]ident.CID{}
	for id, c := range r.Certs {
		out[c.Content.Request] = append(out[c.Content.Request], id)
	}
	return out
}
