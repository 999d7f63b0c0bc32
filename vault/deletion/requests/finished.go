package requests

import (
	"context"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/releases"
)

// A member may leave a case out only for releases that it has shown itself. An honest one has then sent their
// certificates, and lists every request without a release as before. So a liar hides no more than by silence.

// knowing returns the council with members that are told which of their releases are known.
func knowing(c poll.Council, r *releases.Set) poll.Council {
	since, seat := map[ident.PublicKey]int64{}, c.Member
	for _, m := range c.InForce.Members {
		since[m.Node] = r.ShownUpTo(m.Node)
	}
	c.Member = func(m ledger.Member) poll.Seat {
		s := seat(m)
		if a, ok := s.(ledgerrpc.Archive); ok && since[m.Node] > 0 {
			return knownSeat{s, a, since[m.Node]}
		}
		return s
	}
	return c
}

// knownSeat is a member whose releases are known up to a number.
type knownSeat struct {
	poll.Seat
	archive ledgerrpc.Archive
	since   int64
}

func (s knownSeat) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	return s.archive.CasesSince(ctx, vault, after, s.since)
}

// WholeDocket is Docket with the finished requests whose IDs have a prefix, and with the members' views of as many
// past requests as MaxCasePages hold.
func WholeDocket(ctx context.Context, c poll.Council, r *releases.Set, prefix string) ([]Case, poll.Standing, error) {
	cases, st, err := Collect(ctx, c)
	if err != nil {
		return nil, st, err
	}
	// Failed requests are listed last.
	if slices.ContainsFunc(cases, func(k Case) bool { return k.gap == gapCut }) {
		current, heard, err := Collect(ctx, knowing(c, r))
		if err == nil {
			cases, st = withPast(current, cases), heard
		}
	}
	prefix = typed.Ref(prefix)
	r.Recall(ctx, c, func(request ident.CID) bool { return strings.HasPrefix(request.Hex(), prefix) })
	return docketOf(ctx, c, r, cases, st)
}

// withPast adds the cases that are not among the current ones.
func withPast(current, past []Case) []Case {
	listed := map[ident.CID]bool{}
	for _, k := range current {
		listed[k.Request.CID()] = true
	}
	return append(current, slices.DeleteFunc(past, func(k Case) bool { return listed[k.Request.CID()] })...)
}
