package releases

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// A finished release is put back among Certs, without its certificate, when something new is about its request
// or a person names it. All that judges a request then sees all of its releases.

// Recall puts the finished releases of the requests that match back among Certs, and fetches these requests.
func (r *Set) Recall(ctx context.Context, c poll.Council, match func(request ident.CID) bool) {
	if !r.recall(c.InForce.ID(), match) {
		return
	}
	findRequests(ctx, c, r)
	r.Conclude()
}

// RecallShown is Recall for requests that members have shown. Their signatures were verified.
func (r *Set) RecallShown(vault ident.CID, shown map[ident.CID]ident.Signed) {
	if !r.recall(vault, func(request ident.CID) bool { return !shown[request].IsZero() }) {
		return
	}
	for request := range r.wanted() {
		if signed, ok := shown[request]; ok {
			r.Requests[request] = signed
		}
	}
	r.Conclude()
}

// recall reports whether Certs has grown. A release that has come again with an undo is not finished after all.
func (r *Set) recall(vault ident.CID, match func(request ident.CID) bool) (grown bool) {
	undone := map[string]bool{}
	r.eachArchived(vault, match, func(f ledger.Finished, content ledger.Release) {
		switch have := r.Certs[content.CID()]; {
		case have == nil:
			at := ledger.Time(f.Clock())
			r.Certs[content.CID()] = &Release{
				Content: content, Segments: len(content.Segments), Certified: at, latest: at, Worth: worth{stands: true}, archived: true,
			}
			grown = true
		case have.Undo != nil:
			undone[string(f)], have.archived = true, false
		default:
			have.archived = true
		}
	})
	if len(undone) > 0 {
		r.archive, r.concluded = r.archive.without(func(f ledger.Finished) bool { return undone[string(f)] }), nil
	}
	return grown
}

func (r *Set) eachArchived(vault ident.CID, match func(request ident.CID) bool, do func(ledger.Finished, ledger.Release)) {
	for f := range r.archive.all() {
		if !match(f.Request()) {
			continue
		}
		if content, err := f.Release(vault); err == nil {
			do(f, content)
		}
	}
}

// archivedAmong returns the certificates in some answers whose releases are finished: members that were away, or
// are new, show them long after the others.
func (r *Set) archivedAmong(shown []poll.Answer[Shown]) map[*ledger.Released]bool {
	if r.archive.isEmpty() {
		return nil
	}
	var vault ident.CID
	requests, byName := map[ident.CID]bool{}, map[ident.CID][]*ledger.Released{}
	for _, a := range shown {
		for i, one := range a.Value.list {
			if said, err := ledger.ReadReleaseCertificate(one.Cert); err == nil && len(one.Undo) == 0 && said.Vault == a.Value.vault {
				vault, requests[said.Request] = said.Vault, true
				byName[said.CID()] = append(byName[said.CID()], &a.Value.list[i])
			}
		}
	}
	out := map[*ledger.Released]bool{}
	if len(requests) > 0 {
		r.eachArchived(vault, func(request ident.CID) bool { return requests[request] }, func(_ ledger.Finished, content ledger.Release) {
			for _, one := range byName[content.CID()] {
				out[one] = true
			}
		})
	}
	return out
}
