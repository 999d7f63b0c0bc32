//go:build slow

package backuprun

import (
	"context"
	"errors"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// claimsFloor is a liar that votes for nothing, and names a floor of its choice for each attempt.
type claimsFloor struct {
	*ledgerrpc.Member
	floor   func(attempt int64) int64
	reports bool
}

func (c claimsFloor) Propose(_ context.Context, _ ident.CID, proposal, _ ident.Signed, _ []byte) (ident.Signed, error) {
	p, _ := ledger.VerifyProposal(proposal)
	return ident.Signed{}, &ledgerrpc.HeadError{Err: ledger.ErrAttempt, Floor: c.floor(p.Attempt)}
}

func (c claimsFloor) Report(ctx context.Context, vault ident.CID, attempt ident.Signed) (ident.Signed, error) {
	if c.reports {
		return c.Member.Report(ctx, vault, attempt)
	}
	a, _ := ledger.VerifyAttempt(attempt)
	return ident.Signed{}, &ledgerrpc.HeadError{Err: ledger.ErrAttempt, Floor: c.floor(a.Attempt)}
}

// cutOff is an honest member that a writer loses after Sync. The second of two hangs instead of refusing.
type cutOff struct {
	reportsLate
	hangs bool
}

func (c cutOff) Propose(ctx context.Context, _ ident.CID, _, _ ident.Signed, _ []byte) (ident.Signed, error) {
	if c.hangs {
		<-ctx.Done()
	}
	return ident.Signed{}, ledgerrpc.ErrPaused
}

// While two members are away, a liar leads the owner to a high attempt, which one honest member promises.
// Afterwards it poses as the third of a quorum at low attempts, so that this member is never reached again.
func TestLowFloorsOfALiarBlockNoLane(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for way, liar := range map[string]claimsFloor{
		"small steps": {floor: func(attempt int64) int64 { return attempt + 1 }},
		"no floor":    {floor: func(int64) int64 { return 0 }},
		"no vote":     {floor: func(int64) int64 { return 0 }, reports: true},
	} {
		t.Run(way, func(t *testing.T) {
			if way != "small steps" {
				effort.Slow(t)
			}
			o := newOwnerMachine(t, 4)
			o.joinAs(t, o.kit.Entropy, "stolen", ledger.Append)
			s := o.begin(t)
			members, high := s.Replica.Charter().Members, ledger.Millis(s.Replica.Options.Now())-60_000
			s.Close()
			revoke := func(liar claimsFloor, away bool) error {
				s := o.open()
				defer s.Close()
				o.meetsWith(t, s, members, func(i int, truth *ledgerrpc.Member) everythingOf {
					switch {
					case i == 0:
						liar.Member = truth
						return liar
					case i > 1 && away:
						return cutOff{reportsLate{truth, t.Context()}, i == 3}
					}
					return truth
				})
				_, err := s.Registry.RevokeDevice(t.Context(), o.kit.Entropy, "stolen")
				return err
			}
			if err := revoke(claimsFloor{floor: func(int64) int64 { return high }}, true); !errors.Is(err, poll.ErrNoQuorum) {
				t.Fatal(err)
			}
			if err := revoke(liar, false); !errors.Is(err, ledger.ErrRevoked) { // by the draft of the first run
				must(t, err)
			}
		})
	}
}
