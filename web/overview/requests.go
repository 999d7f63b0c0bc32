package overview

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/visit"
)

func (g *gathering) addRequests(ctx context.Context, found health.Facts) {
	deletions := map[ident.CID]requests.Deletion{}
	for _, d := range g.s.Requests.Deletions(ctx) {
		deletions[d.Request] = d
	}
	var others []Request
	for _, k := range found.Cases {
		if r := g.requestOf(k, deletions[k.Request.CID()]); r.Attention {
			g.Requests = append(g.Requests, r)
		} else {
			others = append(others, r)
		}
	}
	g.addWhatGoes(ctx, found.Cases)
	slices.SortStableFunc(others, func(a, b Request) int { return b.Asked.Compare(a.Asked) })
	g.Requests = append(g.Requests, others...)
}

// addWhatGoes gives each open request to delete the facts that a guardian sees.
func (g *gathering) addWhatGoes(ctx context.Context, cases []requests.Case) {
	asked := slices.DeleteFunc(slices.Clone(cases), func(k requests.Case) bool {
		return !k.NeedsAttention() || !k.State.Open() || len(k.Request.Targets) == 0
	})
	for i, facts := range visit.FactsAt(ctx, g.s.Replica, asked...) {
		at := slices.IndexFunc(g.Requests, func(r Request) bool { return r.ID == asked[i].ID() })
		g.Requests[at].Facts = &facts
	}
}

// shownState calls a change of the rules that has come into force carried out, like a deletion. A veto outlasts a change.
func shownState(k requests.Case) ledger.CaseState {
	if k.Enacted {
		return ledger.StateCertified
	}
	if k.State == ledger.StateVoid && k.EndedBy != "" {
		return ledger.StateVetoed
	}
	return k.State
}

// askedAt is never after the deletion. Members name a later time once those that first saw the request are replaced.
func askedAt(k requests.Case, d requests.Deletion) time.Time {
	if d.At.IsZero() || !k.AskedAt().After(d.At) {
		return k.AskedAt()
	}
	return slices.MinFunc([]time.Time{ledger.Time(k.Request.Clock), d.At}, time.Time.Compare)
}

func (g *gathering) requestOf(k requests.Case, d requests.Deletion) Request {
	ch := g.s.Replica.Charter()
	r := Request{
		ID: k.ID(), Reason: k.Request.Reason, Kind: k.Request.Kind, State: shownState(k), Attention: k.NeedsAttention(), Snapshots: len(k.Request.Targets),
		OwnerVetoes: k.Request.OwnerVetoes(ch),
		Approvals:   namesOf(k.Approvals), Vetoes: namesOf(k.Vetoes),
		Asked: askedAt(k, d), Deleted: d.At, UndoUntil: d.Until, InTrash: d.Unknown || d.Until.After(g.s.Replica.Options.Now()),
	}
	if until, cools := k.CoolsUntil(ch); cools && k.State.Open() { // one that has ended may have waited under other rules
		r.Cooled = slices.MaxFunc([]time.Time{until, k.RetainedUntil}, time.Time.Compare)
	}
	if next, ok := k.Successor(ch); ok && k.State.Open() {
		r.Changes = visit.Changes(ch, next)
	}
	if k.Request.By != ch.Owner {
		r.By = cmp.Or(g.s.Replica.History.DeviceName(k.Request.By), k.Request.By.Short())
	}
	return r
}

func namesOf(voices []requests.Voice) (names []string) {
	for _, v := range voices {
		names = append(names, v.Name)
	}
	return names
}

func (g *gathering) addTrash(ctx context.Context) error {
	trash := g.s.Requests.Trash()
	all := trash.List(ctx)
	var entries []ident.CID
	for _, x := range all {
		entries = append(entries, x.Entry)
	}
	known, err := g.s.Catalog.Deleted(ctx, entries)
	for _, x := range all {
		snap := snapshotOf(known[x.Entry], x.Until)
		snap.ID = x.Entry.Hex()
		g.Trash = append(g.Trash, snap)
	}
	return cmp.Or(err, trash.Doubt)
}

func snapshotOf(s catalog.Snapshot, until time.Time) Snapshot {
	return Snapshot{ID: s.ID(), Host: cmp.Or(s.Info.Host, s.Device), Paths: fewPaths(s.Names()), Time: s.When(), Until: until}
}

// fewPaths keeps the facts small: a snapshot may name thousands of paths.
func fewPaths(all []string) []string {
	const most = 4
	if len(all) > most {
		return append(all[:most:most], "…")
	}
	return all
}
