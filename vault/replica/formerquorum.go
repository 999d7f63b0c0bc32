package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// A former quorum that kept its keys can certify the entries of its time again, with other times, and with a
// stolen device other entries too. It may be a single liar of today, and the first that a new machine asks.

// pastPage is how many links are looked at together.
const pastPage = 128

// wholePage fetches so many links, or all that a member has. Large certificates need several answers.
func wholePage(from, count int64, fetch func(from int64, limit int) ([][]byte, error)) (page [][]byte, err error) {
	for got := int64(0); got < count; got = int64(len(page)) {
		more, err := fetch(from+got, int(count-got))
		if err != nil || len(more) == 0 {
			return page, err
		}
		page = append(page, more...)
	}
	return page, nil
}

// mendPast replaces entries that keep a lane from reaching its start, and reports whether it has.
//
// SPEC: If a lane stays below its start because entries conflict, readers and members follow prev down
// from the start, and drop what differs.
func (rep *Replica) mendPast(ctx context.Context, lane ident.PublicKey, list []claim, unproved map[ident.PublicKey]error) (bool, error) {
	start, here := rep.chain.Start(rep.charter.CID(), lane), rep.History.Lanes[lane]
	var members []ledger.Member
	for _, c := range list {
		if c.height >= start.Height && errors.Is(unproved[c.member.Node], poll.ErrFork) {
			members = append(members, c.member)
		}
	}
	if len(here) == 0 || int64(len(here)) >= start.Height {
		return false, nil
	}
	var links [][]byte // from the start down
	height, want := start.Height, start.Entry
	for height > int64(len(here)) || height > 0 && here[height-1].CID != want {
		if len(members) == 0 {
			return false, ctx.Err()
		}
		page, prev, err := rep.pageBelow(ctx, members[0], lane, height, want, here)
		if err != nil {
			members = members[1:]
			continue
		}
		links, height, want = append(links, page...), height-int64(len(page)), prev
	}
	if height < int64(len(here)) {
		rep.Warn("%d entries of lane %s are false: members of an earlier rule set have certified them, and the lane's key may be stolen", int64(len(here))-height, lane.Short())
		if err := rep.cut(ctx, lane, height); err != nil {
			return false, err
		}
	}
	slices.Reverse(links)
	for _, p := range links {
		if rep.takeIn(ctx, p, &members[0]) != nil {
			break // the others are asked for the rest
		}
	}
	return rep.History.Height(lane) > height, ctx.Err()
}

// pageBelow returns verified links from a known entry down, until one follows an entry that is here, and
// the entry below them.
func (rep *Replica) pageBelow(ctx context.Context, m ledger.Member, lane ident.PublicKey, height int64, want ident.CID, here []history.Link) (down [][]byte, prev ident.CID, err error) {
	count := min(height, pastPage)
	page, err := wholePage(height-count+1, count, func(from int64, limit int) ([][]byte, error) {
		return rep.linksFrom(ctx, m, lane, from, limit)
	})
	if err != nil || int64(len(page)) != count {
		return nil, prev, errors.Join(err, errUnproved)
	}
	for _, p := range slices.Backward(page) {
		l, err := rep.verifyLink(p)
		if err != nil || l.CID != want || l.Entry.Lane != lane || l.Entry.Height != height {
			return nil, prev, errors.Join(err, errUnproved)
		}
		down, want, height = append(down, p), l.Entry.Prev, height-1
		if height > 0 && height <= int64(len(here)) && here[height-1].CID == want {
			break
		}
	}
	rep.credit(m, len(down))
	return down, want, nil
}

// offClock returns how far a certificate's time is from the clock that the entry's author has signed.
func offClock(e ledger.Entry, certified time.Time) time.Duration {
	return certified.Sub(ledger.Time(e.Clock)).Abs()
}

// isDoubtful reports whether one certificate is too little to date an entry. A copy has no second one.
func (rep *Replica) isDoubtful(e ledger.Entry, certified time.Time) bool {
	return rep.Copy == nil && e.Charter != rep.charter.CID() && offClock(e, certified) > ledger.ClockSkew
}

// compareTimes dates a doubtful link, and those near it. A device's clock only chooses among certificates, so
// neither a stolen device nor a former quorum decides alone.
//
// SPEC: If an earlier charter's entry has a time over 10 minutes from its clock, readers ask all members for
// its certificate, and take the time closest to that clock.
func (rep *Replica) compareTimes(ctx context.Context, l history.Link, known time.Time) (time.Time, error) {
	from := (l.Entry.Height-1)/pastPage*pastPage + 1
	count := min(pastPage, max(l.Entry.Height, rep.History.Height(l.Entry.Lane))-from+1)
	answers := poll.Gather(ctx, rep.charter.Members, rep.Council().Patience(), func(ctx context.Context, m ledger.Member) ([][]byte, error) {
		return wholePage(from, count, func(from int64, limit int) ([][]byte, error) {
			return rep.Member(m).Links(ctx, rep.vault, l.Entry.Lane, from, limit)
		})
	})
	if err := ctx.Err(); err != nil {
		return time.Time{}, fmt.Errorf("time of entry %.8s: %w", l.CID.Hex(), err)
	}
	if poll.Succeeded(answers) <= rep.charter.Faults() {
		rep.Warn("too few members answer to confirm the time of entry %.8s", l.CID.Hex())
	}
	closest := map[ident.CID]time.Time{l.CID: known}
	for _, a := range answers {
		for _, p := range a.Value[:min(len(a.Value), pastPage)] {
			shown, err := rep.readLink(p)
			if err != nil {
				break
			}
			if best, ok := closest[shown.CID]; !ok || offClock(shown.Entry, shown.Time) < offClock(shown.Entry, best) {
				closest[shown.CID] = shown.Time
			}
		}
	}
	near := rep.History.Above(l.Entry.Lane, from-1)
	for _, other := range near[:min(len(near), pastPage)] {
		if at, ok := closest[other.CID]; ok && other.Time.IsZero() {
			rep.noteTime(other, at)
		}
	}
	return closest[l.CID], nil
}
