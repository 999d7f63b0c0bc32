package catchup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// pastPage is how many links are looked at together.
const pastPage = 128

// ownerLane is lane for the owner's. A false entry there hides the successors above it, and with them
// the start that would prove it false, so these are asked for by themselves.
//
// SPEC: A member whose owner's lane conflicts asks for `successions`.
func (t *vaultPull) ownerLane(ctx context.Context, charter ledger.Charter, m ledger.Member) error {
	refusal := t.lane(ctx, m, charter.Owner)
	teller, tells := t.At(m.Node).(ledgerrpc.Teller)
	if !tells || !errors.Is(refusal, ledger.ErrFork) && !errors.Is(refusal, ledger.ErrStale) {
		return refusal
	}
	links, err := teller.Successions(ctx, t.vault, charter.Number+1)
	if err != nil || len(links) == 0 {
		return errors.Join(refusal, err)
	}
	l, err := ledger.ParseLink(links[0])
	if err != nil {
		return err
	}
	return t.Own.Adopt(ctx, t.vault, links[0], l.Body) // the charter is taken even where its entry is refused
}

// mendedLane is lane. If false entries keep the lane below its start here, it drops them and goes on.
func (t *vaultPull) mendedLane(ctx context.Context, m ledger.Member, lane ident.PublicKey) error {
	left := t.left
	refusal := t.lane(ctx, m, lane)
	if !errors.Is(refusal, ledger.ErrFork) && !errors.Is(refusal, ledger.ErrStale) {
		return refusal
	}
	own, err := t.ownHeads(ctx)
	if err != nil {
		return err
	}
	var start ledger.LaneStart
	err = t.Volume.Use(ctx, func(p *volume.Stores) error {
		chain, err := p.Member.Chain(t.vault)
		if err == nil {
			start = chain.Start(chain.Current().CID(), lane)
		}
		return err
	})
	if err != nil || own[lane].Height >= start.Height {
		return errors.Join(refusal, err)
	}
	final, err := t.finalBelow(ctx, m, start, own[lane].Height+pullEntries)
	if err != nil {
		return err
	}
	var done func()
	err = t.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		done, err = p.Member.FollowPast(t.vault, lane, final)
		return err
	})
	if err != nil {
		return err
	}
	defer done()
	t.left = left // or one member could fill every run with entries that are taken back
	return t.lane(ctx, m, lane)
}

// finalBelow follows the hashes down from a start, and returns the names of at most the first so many entries.
func (t *vaultPull) finalBelow(ctx context.Context, m ledger.Member, start ledger.LaneStart, most int64) (final []ident.CID, err error) {
	for height, want := start.Height, start.Entry; height > 0; {
		count := min(height, pastPage)
		var page [][]byte
		for left := count; left > 0; left = count - int64(len(page)) { // large certificates need several answers
			more, err := t.At(m.Node).Links(ctx, t.vault, start.Lane, height-left+1, int(left))
			if err != nil {
				return nil, orSilent(err)
			}
			if len(more) == 0 || int64(len(more)) > left {
				return nil, fmt.Errorf("%w: %d links of %d", ledger.ErrMismatch, len(more), left)
			}
			page = append(page, more...)
		}
		for _, l := range slices.Backward(page) {
			e, _, err := entryOf(l)
			if err != nil || e.CID() != want {
				return nil, errors.Join(err, fmt.Errorf("%w: entry %s was not sent", ledger.ErrMismatch, want))
			}
			if height <= most {
				final = append(final, want)
			}
			height, want = height-1, e.Prev
		}
	}
	slices.Reverse(final)
	return final, nil
}
