package segments

import (
	"context"
	"math"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// This file finds the entries that introduce some numbers. Each body that is read tells its own numbers, and
// so narrows down those of its unread neighbours. No member's word enters into it.

// Introducers returns the entries that introduce the segments of a snapshot's own lane in its reference set,
// lowest first. The history knows their segments afterwards.
func Introducers(ctx context.Context, rep *replica.Replica, l history.Link, set ledger.Set) ([]history.Link, error) {
	lane, numbers := l.Entry.Lane, set.Numbers(l.Entry.Lane)
	if err := read(ctx, rep, []history.Link{l}); err != nil {
		return nil, err
	}
	if err := readIntroducers(ctx, rep, lane, numbers); err != nil {
		return nil, err
	}
	return readWith(rep.History, lane, l.Entry.Height, func(_ ident.CID, in history.Introduced) bool {
		return numbers.Meets(ledger.Span{First: in.First, Count: int64(in.Count)})
	}), nil
}

// readWith returns the entries of a lane up to a height that were read and pass a test, lowest first.
func readWith(h *history.History, lane ident.PublicKey, upto int64, test func(ident.CID, history.Introduced) bool) (out []history.Link) {
	links := h.Lanes[lane][:min(upto, h.Height(lane))]
	for i := range links {
		if in, known := h.Introduced.Entries[links[i].CID]; known && test(links[i].CID, in) {
			out = append(out, links[i])
		}
	}
	return out
}

// readIntroducers reads the entries of a lane that introduce some numbers. A round reads at least one more
// entry, and every third halves each gap, so the rounds are logarithmic in number.
func readIntroducers(ctx context.Context, rep *replica.Replica, lane ident.PublicKey, wanted ledger.Spans) error {
	for round := 1; ; round++ {
		var next []history.Link
		for _, g := range gapsIn(rep.History, lane) {
			next = append(next, g.choose(wanted, round%3 == 0)...)
		}
		if err := read(ctx, rep, next); err != nil || len(next) == 0 {
			return err
		}
	}
}

// gap is a run of unread snapshots, with the numbers that they introduce together.
type gap struct {
	links    []*history.Link
	from, to int64 // to is openEnd if no later entry was read
}

const openEnd = math.MaxInt64

func gapsIn(h *history.History, lane ident.PublicKey) (all []gap) {
	links, g := h.Lanes[lane], gap{to: openEnd}
	for i := range links {
		in, known := h.Introduced.Entries[links[i].CID]
		switch {
		case known && len(g.links) > 0:
			all = append(all, gap{g.links, g.from, in.First})
			fallthrough
		case known:
			g = gap{from: in.End(), to: openEnd}
		case links[i].Entry.Kind == ledger.KindSnapshot:
			g.links = append(g.links, &links[i])
		}
	}
	if len(g.links) > 0 {
		all = append(all, g)
	}
	return all
}

// isWorthReading reports whether all of a gap's numbers are wanted, or a good part of a short gap's in several runs.
// The pieces of a database are scattered so, and a search would take a round trip for each of their nights.
func (g gap) isWorthReading(wanted ledger.Spans) bool {
	const shortGap, goodPart = 128, 8
	if wanted.Count() == g.to-g.from {
		return true
	}
	return len(g.links) <= shortGap && len(wanted) > 1 && wanted.Count()*goodPart >= g.to-g.from
}

// choose returns the entries to read next: none if no number of the gap is wanted, all if it is worth reading whole, and otherwise
// the one where a wanted number would be if the entries were equally large.
func (g gap) choose(wanted ledger.Spans, halve bool) (out []history.Link) {
	span := ledger.Span{First: g.from, Count: g.to - g.from}
	if span.Count <= 0 || !wanted.Meets(span) {
		return nil
	}
	count, inside := len(g.links), ledger.Spans{span}.Common(wanted)
	switch {
	case g.to == openEnd:
		return []history.Link{*g.links[count-1]}
	case g.isWorthReading(inside):
		for _, l := range g.links {
			out = append(out, *l)
		}
		return out
	case halve:
		return []history.Link{*g.links[count/2]}
	}
	run := inside[len(inside)/2]
	share := (float64(run.First+run.Count/2-g.from) + 0.5) / float64(span.Count)
	return []history.Link{*g.links[min(int(share*float64(count)), count-1)]}
}
