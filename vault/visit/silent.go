package visit

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// laneReader is a member that is asked for lanes. *ledgerrpc.Member is one.
type laneReader interface {
	Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error)
	Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error)
}

// tookFromSilent is the same for somebody who keeps no lanes: only those of devices are fetched that
// were silent for too long.
func (v *Visit) tookFromSilent(ctx context.Context, cases []requests.Case, lanes func() []descent) map[ident.CID]bool {
	from, out := v.releases.SilentFrom(v.charterNamed, v.council.Now()), map[ident.CID]bool{}
	unproved := v.unprovedExpiries(cases, from)
	if len(v.releases.Forgotten) == 0 && len(unproved) == 0 {
		return nil
	}
	var latest time.Time
	for _, at := range from {
		if at.After(latest) {
			latest = at
		}
	}
	for _, d := range lanes() {
		links, last := v.ifSilent(ctx, d, latest)
		v.releases.AddSilent(out, from, links, last)
		for _, l := range links {
			for _, request := range unproved[l.CID] {
				out[request] = out[request] || last.Before(from[request]) && !l.IsBucketCommit()
			}
		}
	}
	return out
}

// unprovedExpiries returns, by snapshot, the requests for automatic expiry with a release whose certificate has
// not arrived. It adds them to from, as if they were certified as late as they can have been.
func (v *Visit) unprovedExpiries(cases []requests.Case, from map[ident.CID]time.Time) map[ident.CID][]ident.CID {
	out := map[ident.CID][]ident.CID{}
	for _, k := range cases {
		ch, ok := v.charterNamed(k.Request.Charter)
		if !ok || k.Request.Kind != ledger.RequestExpiry || len(k.Undoable()) == len(k.Releases) {
			continue
		}
		id, at := k.Request.CID(), ledger.Time(k.Request.Clock).Add(ledger.RequestLife+ledger.ClockSkew)
		if now := v.council.Now(); now.Before(at) {
			at = now
		}
		from[id] = at.Add(-time.Duration(ch.Expiry.After) * time.Second)
		for _, target := range k.Request.Targets {
			out[target] = append(out[target], id)
		}
	}
	return out
}

// ifSilent returns a lane and the time of its last snapshot, unless that was made since a time. Holds and tag records
// are no sign of life. Of a lane that is too long to read, it returns the newest entries.
func (v *Visit) ifSilent(ctx context.Context, d descent, since time.Time) (links []history.Link, last time.Time) {
	ctx, cancel := pace.Within(ctx, 2*poll.AskLimit) // there may be many devices
	defer cancel()
	for {
		page := v.descend(ctx, &d, func(l history.Link) bool { return last.IsZero() && l.ShowsLife() })
		if i := slices.IndexFunc(page, history.Link.ShowsLife); i >= 0 && last.IsZero() {
			if last = releases.MadeAt(page[i]); !last.Before(since) {
				return nil, last
			}
		}
		if len(page) == 0 {
			return links, last
		}
		links = append(links, page...)
	}
}
