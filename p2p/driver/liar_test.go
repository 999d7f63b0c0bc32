//go:build slow

package driver

import (
	"context"
	"errors"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// unbound is a ledger whose members report that they have no certificate.
type unbound struct {
	bare
	members []ledgertest.Member
}

func (u unbound) Member(m ledger.Member) Peer {
	i := slices.IndexFunc(u.members, func(one ledgertest.Member) bool { return one.Operator.Public() == m.Operator })
	return reportsNothing{member: u.members[i]}
}

type reportsNothing struct {
	Peer
	member ledgertest.Member
}

func (r reportsNothing) Report(_ context.Context, _ ident.CID, attempt ident.Signed) (ident.Signed, error) {
	a, err := ledger.VerifyAttempt(attempt)
	if err != nil {
		return ident.Signed{}, err
	}
	return ledger.SignReport(r.member.Vote, ledger.Report{Place: a.Place, Operator: r.member.Operator.Public()})
}

// Two of four members refuse an entry for good. The answers are fixed here, because on a network theirs can overtake the liar's.
func TestHopelessEntryIsGivenUpWhateverALiarSays(t *testing.T) {
	v := ledgertest.NewVault("liar", 4)
	entry := v.OwnerLane().Enrol(v.Grant(ledgertest.Key("device"), ledger.Full)).Entry
	for name, lie := range map[string]error{
		"locked":    ledgerrpc.ErrLocked,
		"undecided": ledger.ErrUndecided,
		"floor":     &ledgerrpc.HeadError{Err: ledger.ErrAttempt, Floor: ledger.Millis(ledgertest.Start().Add(ledger.ClockSkew / 2))},
	} {
		t.Run(name, func(t *testing.T) {
			var answers []poll.Answer[ident.Signed]
			for i, refusal := range []error{lie, ledger.ErrBody, ledger.ErrBody} {
				answers = append(answers, poll.Answer[ident.Signed]{Member: v.Charter.Members[i], Err: refusal})
			}
			drv := Driver{Ledger: unbound{bare{charter: v.Charter}, v.Members}, Memory: &Memory{}}
			o := drv.Offer(ledger.LaneWriter(v.Owner), entry, ledger.Link{})
			if err := o.retry(t.Context(), poll.TooFew(answers, 0, v.Charter.Quorum())); !errors.Is(err, ErrGivenUp) {
				t.Errorf("the entry is not given up: %v", err)
			}
		})
	}
}
