package visit

import (
	"context"
	"crypto/rand"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/history"
	"holdfast/vault/poll"
	"holdfast/vault/releases"
	"holdfast/vault/requests"
)

// laneReader is a member that is asked for lanes. *ledgerrpc.Member is one.
type laneReader interface {
	Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error)
	Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error)
}

// tookFromSilent is the same for somebody who keeps no lanes: only those of devices are fetched that
// were silent for too long.
func (v *Visit) tookFromSilent(ctx context.Context, cases []requests.Case) map[ident.CID]bool {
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
	wait := poll.Wait{Enough: v.council.Quorum(), Grace: poll.AskGrace, Limit: poll.AskLimit} // there may be many devices
	for lane, last := range v.lastEntries(ctx, wait) {
		if !last.Before(latest) {
			continue
		}
		links := bestLane(v.askLane(ctx, lane, wait))
		v.releases.AddSilent(out, from, links, last)
		for _, l := range links {
			for _, request := range unproved[l.CID] {
				out[request] = out[request] || last.Before(from[request])
			}
		}
	}
	return out
}

// unprovedExpiries returns, by snapshot, the requests for routine expiry with a release whose certificate has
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

// lastEntries returns when each device has added its last entry, as far as members prove it.
func (v *Visit) lastEntries(ctx context.Context, wait poll.Wait) map[ident.PublicKey]time.Time {
	var nonce [16]byte
	rand.Read(nonce[:]) // never fails: crypto/rand ends the program instead
	ch, out := v.council.InForce, map[ident.PublicKey]time.Time{}
	for _, a := range poll.Gather(ctx, ch.Members, wait, func(ctx context.Context, m ledger.Member) (last []history.Link, err error) {
		signed, err := v.lanes(m).Heads(ctx, ch.ID(), nonce)
		if err != nil {
			return nil, err
		}
		heads, err := ledger.VerifyHeads(signed, ch, m, nonce)
		if err != nil {
			return nil, err
		}
		for _, head := range heads.Lanes {
			// Below a start, a former quorum can certify a stolen device's entry at any time.
			if head.Lane == ch.Owner || head.Height < max(1, v.chain.Start(ch.CID(), head.Lane).Height) {
				continue
			}
			page, err := v.lanes(m).Links(ctx, ch.ID(), head.Lane, head.Height, 1)
			if err != nil {
				return last, err
			}
			for _, p := range page {
				l, _, err := v.prove(p, head.Lane, head.Height)
				if err != nil {
					return last, err
				}
				last = append(last, l)
			}
		}
		return last, nil
	}) {
		for _, l := range a.Value {
			if at := releases.MadeAt(l); at.After(out[l.Entry.Lane]) {
				out[l.Entry.Lane] = at
			}
		}
	}
	return out
}
