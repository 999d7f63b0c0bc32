package receipt

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file holds the rule of which earlier bodies a full receipt carries.
//
// SPEC: A writer uses `needed` if that leaves out more than 64 bodies, and the reference set names no other lane.

// mostUnneeded is how many bodies a receipt carries only so that programs without `needed` can verify all of it.
const mostUnneeded = 64

// neededBodies returns the entries whose bodies prove what a snapshot needs; nil if the receipt is to have all.
func (iss *Issuer) neededBodies(ctx context.Context, l history.Link) (map[ident.CID]bool, error) {
	set, err := segments.ReferenceSet(ctx, iss.Replica, l, 0)
	if err != nil || len(set.Lanes) > 1 || l.Entry.Height <= mostUnneeded {
		return nil, err
	}
	links, err := segments.Introducers(ctx, iss.Replica, l, set)
	if err != nil {
		return nil, err
	}
	needed := map[ident.CID]bool{}
	for _, x := range links {
		needed[x.CID] = true
	}
	base := l.CID
	for _, x := range slices.Backward(iss.History.Lanes[l.Entry.Lane]) {
		if x.CID != base {
			continue
		}
		b, err := segments.SnapshotBody(ctx, iss.Replica, x)
		if err != nil {
			return nil, err
		}
		refs, err := ledger.ParseRefSet(b.Refs)
		if err != nil {
			return nil, err
		}
		needed[x.CID], base = true, refs.Base
	}
	if l.Entry.Height-int64(len(needed)) <= mostUnneeded {
		return nil, nil
	}
	return needed, nil
}

// addEarlier adds the entries below the snapshot to a proof, and returns the segments of their bodies.
func (iss *Issuer) addEarlier(ctx context.Context, p *ledger.Proof, l history.Link) (introduced []ident.CID, err error) {
	needed, err := iss.neededBodies(ctx, l)
	if err != nil {
		return nil, err
	}
	if needed == nil {
		links, err := iss.lanesBelow(ctx, l)
		if err != nil {
			return nil, err
		}
		p.Earlier, introduced, err = iss.bare(ctx, links, func(history.Link) bool { return true })
		return introduced, err
	}
	links := iss.History.Lanes[l.Entry.Lane][:l.Entry.Height-1]
	for len(links) > 1 && !needed[links[0].CID] {
		links = links[1:]
	}
	p.Needed, introduced, err = iss.bare(ctx, links, func(x history.Link) bool { return needed[x.CID] })
	return introduced, err
}

// bare returns links without certificates, since the snapshot's binds them, and the segments of those with bodies.
func (iss *Issuer) bare(ctx context.Context, links []history.Link, withBody func(history.Link) bool) (out []ledger.Link, introduced []ident.CID, err error) {
	size := 0
	for _, l := range links {
		link := ledger.Link{V: 1}
		if withBody(l) {
			link, err = iss.WholeLink(ctx, l)
			link.Cert = nil
		} else {
			link.Entry, err = iss.EncodedEntry(ctx, l)
		}
		if err != nil {
			return nil, nil, err
		}
		if size += len(link.Entry.Object) + len(link.Body); size > maxReceipt {
			return nil, nil, ErrTooMuch
		}
		if out = append(out, link); link.Body == nil || l.Entry.Kind != ledger.KindSnapshot {
			continue
		}
		more, err := segmentsIn(link.Body)
		if err != nil {
			return nil, nil, err
		}
		introduced = append(introduced, more...)
	}
	return out, introduced, nil
}
