package drillbook

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// Members is how a vault's members are asked for drill reports.
type Members struct {
	Council poll.Council
	Book    func(ledger.Member) ledgerrpc.DrillBook
	// Visitor says that Council knows no grants, as on a guardian's machine.
	Visitor bool
}

// MembersOf returns the members as a device sees them, as of its last Sync.
func MembersOf(rep *replica.Replica) Members {
	return Members{Council: rep.Council(), Book: func(m ledger.Member) ledgerrpc.DrillBook { return rep.Member(m) }}
}

// shown is the newest report of a device.
type shown struct {
	report  ledger.DrillReport
	by      map[ident.PublicKey]bool // members' nodes that show it
	vouched map[ident.PublicKey]bool // those that show any report of the device
}

// ask returns the newest report of each device whose reports count. It comes with an error if too
// few members answered to rule out newer ones.
func (m Members) ask(ctx context.Context) (map[ident.PublicKey]shown, error) {
	ch := m.Council.InForce
	wait := poll.Wait{Enough: ch.Quorum(), Grace: poll.AskGrace, Limit: poll.AskLimit}
	answers := poll.Gather(ctx, ch.Members, wait, func(ctx context.Context, member ledger.Member) ([]ident.Signed, error) {
		return m.Book(member).Drills(ctx, ch.ID())
	})
	all := map[ident.PublicKey]shown{}
	for _, a := range answers {
		for _, signed := range a.Value {
			if r, err := ledger.VerifyDrillReport(signed, ch.ID()); err == nil && a.Err == nil {
				all[r.By] = all[r.By].with(r, a.Member.Node)
			}
		}
	}
	for device, s := range all {
		if !m.counts(device, s) {
			delete(all, device)
		}
	}
	if poll.Succeeded(answers) < ledger.Unhidden(len(ch.Members)) {
		return all, fmt.Errorf("ask for drill reports: %w", poll.Turnout(answers).Enough())
	}
	return all, nil
}

// with adds a report that a member shows.
func (s shown) with(r ledger.DrillReport, member ident.PublicKey) shown {
	if s.vouched == nil {
		s.vouched = map[ident.PublicKey]bool{}
	}
	if r.Newer(s.report) {
		s.report, s.by = r, map[ident.PublicKey]bool{}
	}
	s.vouched[member] = true
	if !s.report.Newer(r) {
		s.by[member] = true
	}
	return s
}

// counts reports whether a device may report.
//
// SPEC: A reader that knows no grants takes a device's report only if f+1 members show one of that device.
func (m Members) counts(device ident.PublicKey, s shown) bool {
	if m.Visitor {
		return len(s.vouched) > m.Council.InForce.Faults()
	}
	return ledger.MayDrill(m.Council.Grant(device)) == nil
}

// tell hands a report to all members, and returns nil if n-q+f+1 keep it.
func (m Members) tell(ctx context.Context, report ident.Signed) error {
	ch := m.Council.InForce
	need := ledger.Proven(len(ch.Members))
	wait := poll.Wait{Enough: need, Grace: poll.AskGrace, Limit: poll.AskLimit}
	answers := poll.Gather(ctx, ch.Members, wait, func(ctx context.Context, member ledger.Member) (struct{}, error) {
		return struct{}{}, m.Book(member).KeepDrill(ctx, ch.ID(), report)
	})
	kept := poll.Succeeded(answers)
	if kept >= need {
		return nil
	}
	var earlier []string
	for _, a := range answers {
		if errors.Is(a.Err, ledgerrpc.ErrBadRequest) {
			earlier = append(earlier, a.Member.Name)
		}
	}
	if len(ch.Members)-len(earlier) < need {
		return fmt.Errorf("the nodes of %s must be upgraded to keep drill reports", strings.Join(earlier, ", "))
	}
	return poll.TooFew(answers, kept, need)
}
