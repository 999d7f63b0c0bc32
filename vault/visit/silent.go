package visit

import (
	"context"
	"crypto/rand"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/history"
	"holdfast/vault/poll"
)

// laneReader is a member that is asked for lanes. *ledgerrpc.Member is one.
type laneReader interface {
	Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error)
	Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error)
}

// tookFromSilent is the same for somebody who keeps no lanes: only those of devices are fetched that
// were silent for too long.
func (v *Visit) tookFromSilent(ctx context.Context) map[ident.CID]bool {
	if len(v.releases.Forgotten) == 0 {
		return nil
	}
	from, out := v.releases.SilentFrom(v.charterNamed), map[ident.CID]bool{}
	var latest time.Time
	for _, at := range from {
		if at.After(latest) {
			latest = at
		}
	}
	wait := poll.Wait{Enough: v.council.Quorum(), Grace: poll.AskGrace, Limit: poll.AskLimit} // there may be many devices
	for lane, last := range v.lastEntries(ctx, wait) {
		if last.Before(latest) {
			v.releases.AddSilent(out, from, bestLane(v.askLane(ctx, lane, wait)), last)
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
			if head.Lane == ch.Owner || head.Height == 0 {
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
			if l.Time.After(out[l.Entry.Lane]) {
				out[l.Entry.Lane] = l.Time
			}
		}
	}
	return out
}
