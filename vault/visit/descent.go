package visit

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// A visitor reads a device's lane from its head down, and only as far as it needs. The head's certificate and
// the hash links prove the entries, so one member's page is enough.

const (
	firstPage = 16          // links; each further page is four times as long
	headStart = time.Second // of the member that sent the last page
)

// descent is a position in a lane. A copy reads on by itself.
type descent struct {
	head   history.Link
	lowest history.Link    // that was read; zero at first
	size   int64           // of the next page
	source ident.PublicKey // the node that sent the last page; zero if none did
	shown  int             // members that have this head
}

// descents returns one for each device that has added an entry, as far as members prove it.
func (v *Visit) descents(ctx context.Context) []descent {
	out, _ := v.shownHeads(ctx)
	return out
}

// shownHeads is descents, and counts the members that answered.
func (v *Visit) shownHeads(ctx context.Context) (out []descent, answers int) {
	var nonce [16]byte
	rand.Read(nonce[:]) // never fails: crypto/rand ends the program instead
	wait := poll.Wait{Enough: v.council.Quorum(), Grace: poll.AskGrace, Limit: poll.AskLimit}
	best, shown := map[ident.PublicKey]provedLane{}, map[ident.CID]int{}
	for _, a := range poll.Gather(ctx, v.council.InForce.Members, wait, func(ctx context.Context, m ledger.Member) ([]provedLane, error) {
		return v.headsOf(ctx, m, nonce)
	}) {
		if a.Err == nil {
			answers++
		}
		for _, head := range a.Value {
			shown[head.links[0].CID]++
			e := head.links[0].Entry
			have, ok := best[e.Lane]
			if !ok || cmp.Or(cmp.Compare(e.Height, have.links[0].Entry.Height), cmp.Compare(head.attempt, have.attempt)) > 0 {
				best[e.Lane] = head
			}
		}
	}
	for _, head := range best {
		out = append(out, descent{head: head.links[0], size: firstPage, shown: shown[head.links[0].CID]})
	}
	return out, answers
}

// headsOf returns the last entry of each device's lane at one member.
func (v *Visit) headsOf(ctx context.Context, m ledger.Member, nonce [16]byte) (last []provedLane, err error) {
	ch := v.council.InForce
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
		for _, p := range page[:min(len(page), 1)] {
			l, attempt, err := v.prove(p, head.Lane, head.Height)
			if err != nil {
				return last, err
			}
			last = append(last, provedLane{[]history.Link{l}, attempt})
		}
	}
	return last, nil
}

// descend returns the next entries, the newest first, or none at the end or if no member sends them. Only the head
// and those that dated selects have the members' time.
func (v *Visit) descend(ctx context.Context, d *descent, dated func(history.Link) bool) []history.Link {
	if !d.lowest.CID.Defined() {
		d.lowest = d.head
		return []history.Link{d.head}
	}
	if d.lowest.Entry.Height == 1 || ctx.Err() != nil {
		return nil
	}
	if links := v.cachedPage(d, dated); len(links) > 0 {
		d.pass(links, ident.PublicKey{})
		return links
	}
	for _, a := range poll.Gather(ctx, v.council.InForce.Members, poll.Wait{Enough: 1, Limit: poll.AskLimit}, func(ctx context.Context, m ledger.Member) ([]history.Link, error) {
		if !d.source.IsZero() && m.Node != d.source {
			select {
			case <-time.After(headStart):
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		return v.pageBelow(ctx, m, d, dated)
	}) {
		if a.Err == nil {
			d.pass(a.Value, a.Member.Node)
			return a.Value
		}
	}
	return nil
}

// pass moves the position below a page.
func (d *descent) pass(page []history.Link, source ident.PublicKey) {
	d.lowest, d.source = page[len(page)-1], source
	d.size = min(4*d.size, ledgerrpc.MaxLinks)
}

// pageBelow fetches the next page of a descent from one member.
func (v *Visit) pageBelow(ctx context.Context, m ledger.Member, d *descent, dated func(history.Link) bool) (out []history.Link, err error) {
	above := d.lowest.Entry
	var page [][]byte
	for from := max(1, above.Height-d.size); from < above.Height; {
		left := int(above.Height - from)
		some, err := v.lanes(m).Links(ctx, v.chain.ID(), above.Lane, from, left)
		if err != nil || len(some) == 0 || len(some) > left {
			return nil, errors.Join(poll.ErrFork, err)
		}
		page, from = append(page, some...), from+int64(len(some))
	}
	if out, err = v.provePage(page, above, dated); err == nil {
		v.cachePage(d, page)
	}
	return out, err
}

// provePage verifies the encoded links below an entry, and returns them with the newest first.
func (v *Visit) provePage(page [][]byte, above ledger.Entry, dated func(history.Link) bool) (out []history.Link, err error) {
	for _, p := range slices.Backward(page) {
		link, err := ledger.ParseLink(p)
		if err != nil || link.Entry.CID() != above.Prev {
			return nil, errors.Join(poll.ErrFork, err)
		}
		l := history.Link{CID: above.Prev}
		if l.Entry, err = ledger.ReadEntry(link.Entry); err == nil && dated(l) {
			l, _, err = v.prove(p, above.Lane, above.Height-1)
		}
		if err != nil {
			return nil, err
		}
		out, above = append(out, l), l.Entry
	}
	return out, nil
}
