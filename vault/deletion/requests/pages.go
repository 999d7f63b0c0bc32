package requests

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// This file holds when a member has answered about requests: once it has shown all that may pass. No number
// or size of other requests may keep one of those from being seen and vetoed.

const (
	slowLimit  = 10 * time.Minute  // for members whose cases did not all arrive within poll.AskLimit
	probeLimit = poll.AskLimit / 2 // for a refusal, which shows that a member is there
)

// listing is one member's cases.
type listing struct {
	cases   []ledger.Case
	cut     bool // it was not read to the end, as in any vault with enough releases for its line
	flooded bool // void requests are so many that the member drops some, or that they use up the pages
}

var errMoved = errors.New("its requests changed while they were listed")

// awaitSlow asks the members again that are there but were cut off, and replaces their answers. Liars alone
// cannot cause the wait. If even that time is too short for all vetoed requests, it does without the rest.
// It returns how many of those members have failed again.
func awaitSlow(ctx context.Context, c poll.Council, answers []poll.Answer[listing]) (failed int) {
	missing := c.Quorum() - poll.Succeeded(answers)
	if missing <= 0 || ctx.Err() != nil {
		return 0
	}
	slow := cutOff(ctx, c, answers)
	if len(slow) <= c.InForce.Faults() {
		return 0
	}
	// The last f may be liars that never finish.
	wait := poll.Wait{Enough: min(missing, len(slow)-c.InForce.Faults()), Grace: poll.AskLimit, Limit: slowLimit}
	again := poll.Gather(ctx, slow, wait, func(ctx context.Context, m ledger.Member) (listing, error) {
		return casesOf(ctx, c, c.Member(m))
	})
	for _, a := range again {
		if n := len(a.Value.cases); n > 0 && !errors.Is(a.Err, poll.ErrFork) && !isListedOpen(c, a.Value.cases[n-1]) {
			a.Err = nil
		}
		answers[slices.IndexFunc(answers, func(b poll.Answer[listing]) bool { return b.Member.Node == a.Member.Node })] = a
		if a.Err != nil {
			failed++
		}
	}
	return failed
}

// mayHideWithStrangers reports whether a member that is there but was cut off may be the only honest one
// of a quorum. It is not waited for, since a single liar could cause that wait.
func mayHideWithStrangers(ctx context.Context, c poll.Council, answers []poll.Answer[listing]) bool {
	return c.Strangers() > 0 && poll.Succeeded(answers) < ledger.Unhidden(len(answers))+c.Liars() && len(cutOff(ctx, c, answers)) > 0
}

// cutOff returns the members that failed although they are there. One of which nothing arrived may have a
// long first page, so it is asked for a page that it has to refuse.
func cutOff(ctx context.Context, c poll.Council, answers []poll.Answer[listing]) (slow []ledger.Member) {
	var silent []ledger.Member
	for _, a := range answers {
		switch {
		case a.Err == nil || errors.Is(a.Err, poll.ErrFork):
		case len(a.Value.cases) > 0:
			slow = append(slow, a.Member)
		default:
			silent = append(silent, a.Member)
		}
	}
	vault, wait := c.InForce.ID(), poll.Wait{Enough: len(silent), Limit: probeLimit}
	probes := poll.Gather(ctx, silent, wait, func(ctx context.Context, m ledger.Member) ([][]byte, error) {
		return c.Member(m).Cases(ctx, vault, vault)
	})
	for _, a := range probes {
		if errors.Is(a.Err, ledger.ErrUnknownRequest) {
			slow = append(slow, a.Member)
		}
	}
	return slow
}

// casesOf fetches the cases of one member, page by page. Those that are released, void or old come
// last, and there are more of them every year: where the line or the time does not do for all, a
// member has answered when it has come to these.
func casesOf(ctx context.Context, c poll.Council, m poll.Seat) (listing, error) {
	var out []ledger.Case
	pages, voidPages, ended := 0, 0, true
	var moved error
	err := c.EachPage(ctx, m, func(page []ledger.Case) bool {
		if len(page) > 0 && !isListedOpen(c, page[0]) {
			moved = checkUnmoved(ctx, c, m, out)
		}
		if moved == nil {
			out = append(out, page...)
		}
		if countVoid(c, page) == len(page) {
			voidPages++
		}
		pages++
		ended = moved == nil && pages < MaxCasePages
		return ended
	})
	if err == nil && ended {
		moved = checkUnmoved(ctx, c, m, out)
	}
	l := listing{cases: out, cut: err != nil || !ended, flooded: countVoid(c, out) >= ledger.MaxVoid || !ended && voidPages >= MaxCasePages/2}
	if n := len(out); n > 0 && !errors.Is(err, poll.ErrFork) && isPast(out[n-1], c.Now()) {
		err = nil
	}
	return l, errors.Join(err, moved)
}

// countVoid counts the cases that a member forgets early when it has many.
func countVoid(c poll.Council, cases []ledger.Case) (n int) {
	for _, k := range cases {
		if k.Asked().Charter != c.InForce.CID() && !k.Certified() {
			n++
		}
	}
	return n
}

// gap is why a void request may be missing from the members' lists.
type gap int

const (
	noGap    gap = iota
	gapCut       // ordinary use leads to it
	gapFlood     // it does not
)

// gapIn judges the lists. Liars alone cause no gap while a quorum of honest members answers.
func gapIn(c poll.Council, answers []poll.Answer[listing]) gap {
	unflooded, whole := 0, 0
	for _, a := range answers {
		if a.Err == nil && !a.Value.flooded {
			unflooded++
			if !a.Value.cut {
				whole++
			}
		}
	}
	switch need := min(c.Quorum(), poll.Succeeded(answers)); {
	case unflooded < need:
		return gapFlood
	case whole < need:
		return gapCut
	}
	return noGap
}

// checkUnmoved is called when nothing open follows the cases so far. If the last of them was open, it must
// still be: had it ended since, the next page would have started behind all other open ones.
//
// SPEC: If an open request ends a page and no open one follows, the client MUST ask for it again
func checkUnmoved(ctx context.Context, c poll.Council, m poll.Seat, got []ledger.Case) error {
	n := len(got)
	if n == 0 || !isListedOpen(c, got[n-1]) {
		return nil
	}
	var after ident.CID
	if n > 1 {
		after = got[n-2].Asked().CID()
	}
	page, err := m.Cases(ctx, c.InForce.ID(), after)
	if err != nil {
		return fmt.Errorf("list requests again: %w", err)
	}
	for _, p := range page {
		if k, err := ledger.ParseCase(p); err == nil && k.Asked().CID() == got[n-1].Asked().CID() && isListedOpen(c, k) {
			return nil
		}
	}
	return errMoved
}

// isListedOpen reports whether a member lists a case among those that may still pass.
func isListedOpen(c poll.Council, k ledger.Case) bool {
	return k.State != ledger.StateVoid && !k.VetoIsFinal(c.InForce) && !isPast(k, c.Now())
}

// isPast reports whether a member lists a case behind all that may still pass or have a recent veto.
func isPast(k ledger.Case, now time.Time) bool {
	return k.Certified() || k.State == ledger.StateVoid && len(k.Vetoes) == 0 || !k.State.Open() && k.Old(now)
}
