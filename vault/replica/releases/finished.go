package releases

import (
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// This file holds the rule of when a release is finished. Its certificate and request are then dropped, and only
// what it has taken is remembered. A release that can still be undone, or that is news, is never finished.
//
// SPEC: A client may drop the certificate of a device's automatic expiry once members vouch for state 2
// past their `until`.

// finishBatch is how many requests must be due before the members are asked about them.
const finishBatch = 32

// Lanes is the entries that a device knows, by lane.
type Lanes = map[ident.PublicKey][]history.Link

// Finish drops the certificates of automatic expiries that are finished, and reports whether there were any.
func (r *Set) Finish(ctx context.Context, c poll.Council, lanes Lanes, charters CharterBy) bool {
	due := r.pastTrash(c.Now(), charters)
	if len(due) < finishBatch || !r.archive.isVouched(c) {
		return false
	}
	unusual := r.Unusual(c, lanes, charters)
	maps.DeleteFunc(due, func(request ident.CID, _ []ident.CID) bool { return unusual[request] })
	r.keepUnknownTargets(due, lanes)
	if len(due) < finishBatch {
		return false
	}
	if r.archive.isEmpty() {
		r.archive.members = membersOf(c.InForce)
	}
	permanent, found := permanentOf(ctx, c, slices.Concat(slices.Collect(maps.Values(due))...)), false
	for _, request := range slices.SortedFunc(maps.Keys(due), ident.CID.Compare) {
		if slices.ContainsFunc(due[request], func(id ident.CID) bool { return !permanent[id] }) {
			continue
		}
		for _, id := range due[request] {
			if one := r.Certs[id]; !one.archived {
				r.archive.add(ledger.NewFinished(one.Content, r.asked[request], one.Certified))
			}
			delete(r.Certs, id)
		}
		delete(r.Requests, request)
		delete(r.asked, request)
		found = true
	}
	if found {
		r.concluded = nil
		r.Conclude()
	}
	return found
}

// pastTrash returns the releases of the undisturbed automatic expiries whose trash time may be over, by request.
func (r *Set) pastTrash(now time.Time, charters CharterBy) map[ident.CID][]ident.CID {
	due := r.ByRequest()
	maps.DeleteFunc(due, func(request ident.CID, ids []ident.CID) bool {
		asked, known := r.Request(request, r.Certs[ids[0]].Content.Vault)
		ch, ok := charters(asked.Charter)
		if !known || !ok || asked.Kind != ledger.RequestExpiry || asked.By == ch.Owner || len(ids) > ledger.MaxFinishedReleases {
			return true
		}
		recalled := !slices.ContainsFunc(ids, func(id ident.CID) bool { return r.Certs[id].Cert != nil })
		return recalled || slices.ContainsFunc(ids, func(id ident.CID) bool {
			one := r.Certs[id]
			return one.Undo != nil || !one.Forgets() || now.Before(one.Certified.Add(ch.Terms().Trash+ledger.ClockSkew))
		})
	})
	return due
}

// keepUnknownTargets takes requests out of due that name an entry which is not here: see RefuseBeyond.
func (r *Set) keepUnknownTargets(due map[ident.CID][]ident.CID, lanes Lanes) {
	wanted := map[ident.CID]bool{}
	for request := range due {
		for _, target := range r.asked[request].Targets {
			wanted[target] = true
		}
	}
	known := madeIn(lanes, wanted, time.Time{})
	maps.DeleteFunc(due, func(request ident.CID, _ []ident.CID) bool {
		return slices.ContainsFunc(r.asked[request].Targets, func(target ident.CID) bool { return known[target].IsZero() })
	})
}

// permanentOf asks the members which of some releases they have recorded as permanent.
func permanentOf(ctx context.Context, c poll.Council, all []ident.CID) map[ident.CID]bool {
	out := map[ident.CID]bool{}
	for some := range slices.Chunk(all, ledger.MaxStates) {
		said := c.ReleaseStates(ctx, some)
		if len(said) < c.Quorum() {
			break
		}
		for i, id := range some {
			var over []ident.PublicKey
			for _, st := range said {
				if st.States[i].State == ledger.ReleaseCertified && st.Clock >= st.States[i].Until {
					over = append(over, st.Operator)
				}
			}
			out[id] = vouch(c, over)
		}
	}
	return out
}

// FinishedAt returns about when each finished request was carried out.
func (r *Set) FinishedAt() map[ident.CID]time.Time {
	out := map[ident.CID]time.Time{}
	for f := range r.archive.all() {
		out[f.Request()] = ledger.Time(f.Clock())
	}
	return out
}
