package poll

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/straggler"
)

// Council is a vault's members as somebody with a say about requests sees them: a
// device through its session, or a guardian who has no more than a key. It is used by
// one goroutine at a time.
type Council struct {
	InForce ledger.Charter // in force
	Chain   ledger.Chain   // up to InForce
	Grants  func(device ident.PublicKey) (g ledger.Grant, enrolled, revoked bool)
	Member  func(ledger.Member) Seat
	Now     func() time.Time // Liars alone cannot set it
	Reads   bool             // see Options.Reads
	Warn    func(string)     // may be nil

	Stragglers *straggler.Watch // nil passes no member over
}

var _ ledger.GrantView = Council{}

// Seat is what one member is asked. *ledgerrpc.Member is one.
type Seat interface {
	ledgerrpc.Docket
	ledgerrpc.Releaser
	ledgerrpc.Undoer
}

// Charter implements ledger.GrantView.
func (c Council) Charter() ledger.Charter { return c.InForce }

// Grant implements ledger.GrantView.
func (c Council) Grant(device ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) {
	return c.Grants(device)
}

// Quorum is the number of members that a decision needs.
func (c Council) Quorum() int { return c.InForce.Quorum() }

// Liars is how many members may lie: see ledger.Chain.Liars.
func (c Council) Liars() int {
	if c.Chain.IsZero() {
		return c.InForce.Faults()
	}
	return c.Chain.Liars()
}

// Strangers is how many more than f that is. So many more answers rule out what f liars could hide.
func (c Council) Strangers() int { return c.Liars() - c.InForce.Faults() }

// Alarming is how many members' word is reason to look or warn: f+1, or all the honest ones of a quorum
// if those may be fewer. Liars can then raise a false alarm.
//
// SPEC: h is f+1, or q-l if that is less, and at least 1.
func (c Council) Alarming() int { return max(1, min(c.InForce.Faults()+1, c.Quorum()-c.Liars())) }

// Proven is how many members it takes for every quorum to have an honest one of them.
func (c Council) Proven() int {
	n := len(c.InForce.Members)
	return min(n, ledger.Proven(n)+c.Strangers())
}

// Patience is how long members are waited for at the beginning of a command. Whether a vault
// takes backups, and what a rescue may leave out, is judged by who answers: so those that are slow
// beside the others are given up only when a quorum has answered. Who only reads needs half of
// them.
func (c Council) Patience() Wait {
	n := len(c.InForce.Members)
	w := Wait{Enough: n, Grace: AskGrace, Limit: AskLimit, Beside: c.Quorum()}
	if c.Reads {
		w.Beside = (n + 1) / 2
	}
	return c.Promptly(w)
}

// Promptly returns a Wait that also passes over members that show no sign of life: once Enough have answered,
// or so many that they are a quorum and every other quorum has an honest one of them.
func (c Council) Promptly(w Wait) Wait {
	w.stragglers, w.suffice = c.Stragglers, min(w.Enough, max(c.Quorum(), c.Proven()))
	return w
}

// Ask asks every member, and waits for all of them but the stragglers.
func Ask[T any](ctx context.Context, c Council, question func(context.Context, Seat) (T, error)) []Answer[T] {
	wait := c.Promptly(Wait{Enough: len(c.InForce.Members), Limit: AskLimit})
	return Gather(ctx, c.InForce.Members, wait, func(ctx context.Context, m ledger.Member) (T, error) {
		return question(ctx, c.Member(m))
	})
}

// Tell hands something signed to every member, and returns how many keep it.
//
// SPEC: A request, opinion or confirmation counts as delivered when n-q+f+1 members have stored it.
// So each quorum holds an honest member that has it.
func (c Council) Tell(ctx context.Context, give func(context.Context, Seat) error) (int, error) {
	return c.TellVoters(ctx, nil, give)
}

// TellVoters is Tell for what has to stop a rescue, in which the lost operators do not vote.
//
// SPEC: A veto of a rescue also needs q-t+f of the members that the request does not name as lost.
func (c Council) TellVoters(ctx context.Context, lost []ident.PublicKey, give func(context.Context, Seat) error) (int, error) {
	answers := Ask(ctx, c, func(ctx context.Context, m Seat) (struct{}, error) {
		return struct{}{}, give(ctx, m)
	})
	n := len(c.InForce.Members)
	kept := Succeeded(answers)
	if need := ledger.Proven(n); kept < need {
		return kept, TooFew(answers, kept, need)
	}
	voters := slices.DeleteFunc(answers, func(a Answer[struct{}]) bool { return slices.Contains(lost, a.Member.Operator) })
	if have, need := Succeeded(voters), ledger.RescueProven(n); len(lost) > 0 && have < need {
		return kept, fmt.Errorf("among the operators that vote on the rescue: %w", TooFew(voters, have, need))
	}
	return kept, nil
}

// EachPage calls f with one page after another of what a member shows, until f returns false.
func (c Council) EachPage(ctx context.Context, m Seat, f func([]ledger.Case) bool) error {
	var after ident.CID
	for {
		shown, err := m.Cases(ctx, c.InForce.ID(), after)
		if err != nil || len(shown) == 0 {
			return err
		}
		var page []ledger.Case
		for _, p := range shown {
			k, err := ledger.VerifyCase(p, c.InForce.ID())
			if err != nil {
				f(page)
				return fmt.Errorf("%w: %w", ErrFork, err)
			}
			page = append(page, k)
			after = k.Asked().CID()
		}
		if !f(page) {
			return nil
		}
	}
}

// ReleaseStates returns what the members that answer know of some releases, at most
// ledger.MaxStates.
func (c Council) ReleaseStates(ctx context.Context, asked []ident.CID) []ledger.Standing {
	var nonce [16]byte
	rand.Read(nonce[:]) // never fails: crypto/rand ends the program instead
	answers := Ask(ctx, c, func(ctx context.Context, m Seat) (ident.Signed, error) {
		return m.Standing(ctx, c.InForce.ID(), nonce, asked)
	})
	var out []ledger.Standing
	for _, a := range answers {
		if a.Err != nil {
			continue
		}
		if st, err := ledger.VerifyStanding(a.Value, c.InForce, a.Member, nonce, asked); err == nil {
			out = append(out, st)
		}
	}
	return out
}
