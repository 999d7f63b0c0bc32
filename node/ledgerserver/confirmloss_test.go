//go:build slow

package ledgerserver_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/node/ledgerserver"
	"holdfast/node/nodetest"
	"holdfast/node/traffic"
	"holdfast/p2p/shardrpc"
)

// A member that knows of no loss asks the holder itself, and counts the new one only if that
// says that it has lost the shard.
func TestMemberAsksTheHolder(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		says  shardrpc.Outcome
		err   error
		taken bool
		asks  int
	}{
		"it has it":            {shardrpc.Proved, nil, false, 1},
		"it has lost it":       {shardrpc.Missing, nil, true, 1},
		"its copy is bad":      {shardrpc.Damaged, nil, true, 1},
		"it sends other bytes": {shardrpc.Lied, nil, true, 3},
		"it cannot say":        {shardrpc.Unproved, nil, false, 1},
		"it does not talk":     {0, errors.New("no answer"), false, 1},
	} {
		t.Run(name, func(t *testing.T) {
			pair := nodetest.NewMemberPair(t)
			k := pair.Lane.Commit("one", 1)
			last := len(k.Holders) - 1
			k.Holders, k.Body.Segments[0].Placement[last] = k.Holders[:last], ledger.Nowhere
			k.Promise(pair.Lane)
			step := pair.Lane.Finish(k)
			pair.Adopt(pair.There, pair.Lane, step)
			var asked []shardrpc.Challenge
			at := pair.There
			at.Ledgers.Losses = &ledgerserver.LossChecker{Holder: func(_ ledger.Chain, node ident.PublicKey) ledgerserver.Prover {
				if node != at.Vault.Members[0].Node.Public() {
					t.Errorf("node %v is asked", node)
				}
				return nodetest.Prover{Outcomes: nodetest.Answers(c.says), Err: c.err, Asked: &asked}
			}}
			err := at.Ledgers.AddPlacement(t.Context(), at.Vault.ID(), pair.MoveOf(step, last, 0))
			if (err == nil) != c.taken || err != nil && !errors.Is(err, ledger.ErrReceipt) || len(asked) != c.asks {
				t.Errorf("%v, asked for %+v", err, asked)
			}
			if caughtUp := at.Behind > 0; caughtUp == c.taken {
				t.Errorf("accepted: %v, asks the other members soon: %v", c.taken, caughtUp)
			}
		})
	}
}

// An operator who goes on to sign for shards of another has members ask that one now and
// then: most of what it proves to them in a minute is left for their audits.
func TestFalseClaimsLeaveRoomForAudits(t *testing.T) {
	t.Parallel()
	pair := nodetest.NewMemberPair(t)
	k := pair.Lane.Commit("many", shardrpc.MaxChallenges)
	last := len(k.Holders) - 1
	for i := range k.Body.Segments {
		k.Body.Segments[i].Placement[last] = ledger.Nowhere
	}
	k.Holders = k.Holders[:last]
	k.Promise(pair.Lane)
	step := pair.Lane.Finish(k)
	pair.Adopt(pair.There, pair.Lane, step)
	var asked []shardrpc.Challenge
	at := pair.There
	at.Ledgers.Losses = &ledgerserver.LossChecker{Holder: func(ledger.Chain, ident.PublicKey) ledgerserver.Prover { return nodetest.Prover{Asked: &asked} }}
	for range 2 {
		asked = nil
		for range traffic.GroupsPerMinute / shardrpc.MaxChallenges {
			if err := at.Ledgers.AddPlacement(t.Context(), at.Vault.ID(), pair.MoveOf(step, last, 0)); !errors.Is(err, ledger.ErrReceipt) {
				t.Fatalf("it is taken: %v", err)
			}
		}
		if len(asked) != traffic.GroupsPerMinute/ledgerserver.LossPart {
			t.Errorf("%d groups are asked for in a minute", len(asked))
		}
		at.Clock.Advance(time.Minute)
	}
}

// A holder that audits have found without a shard does not outdate its repair by signing again.
func TestReceiptForALostShardIsNotStored(t *testing.T) {
	t.Parallel()
	pair := nodetest.NewMemberPair(t)
	at, step := pair.There, pair.Lane.Snapshot("one", 1)
	pair.Adopt(at, pair.Lane, step)
	vault, segment := at.Vault.ID(), step.Segments()[0]
	if err := at.Stores().Board.Lost(vault, at.Vault.Members[3].Node.Public(), custody.Shard{Segment: segment, Index: 3}); err != nil {
		t.Fatal(err)
	}
	if err := at.Ledgers.AddPlacement(t.Context(), vault, pair.MoveOf(step, 3, 3)); err != nil {
		t.Fatal(err)
	}
	if stored, err := at.Stores().Member.Placements(vault, []ident.CID{segment}); err != nil || len(stored) != 0 {
		t.Errorf("%d placements, %v", len(stored), err)
	}
}

// silentHolder says that it is asked, and never answers.
type silentHolder chan struct{}

func (h silentHolder) Audit(ctx context.Context, _ []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	close(h)
	<-ctx.Done()
	return nil, ctx.Err()
}

// While the holder of an invented vault keeps a member waiting, another vault's repair is counted.
func TestSilentHolderStallsOnlyItsVault(t *testing.T) {
	t.Parallel()
	claim := func(pair *nodetest.MemberPair) func(context.Context) error {
		k := pair.Lane.Commit("one", 1)
		last := len(k.Holders) - 1
		k.Holders, k.Body.Segments[0].Placement[last] = k.Holders[:last], ledger.Nowhere
		k.Promise(pair.Lane)
		step := pair.Lane.Finish(k)
		pair.Adopt(pair.There, pair.Lane, step)
		move := pair.MoveOf(step, last, 0)
		return func(ctx context.Context) error {
			return pair.There.Ledgers.AddPlacement(ctx, pair.There.Vault.ID(), move)
		}
	}
	honest, invented := nodetest.NewMemberPair(t), nodetest.NewMemberPairOf(t, ledgertest.NewVault("invented", 7))
	waiting := make(silentHolder)
	var asked []shardrpc.Challenge
	losses := &ledgerserver.LossChecker{Holder: func(chain ledger.Chain, _ ident.PublicKey) ledgerserver.Prover {
		if chain.ID() == invented.There.Vault.ID() {
			return waiting
		}
		return nodetest.Prover{Outcomes: nodetest.Answers(shardrpc.Missing), Asked: &asked}
	}}
	honest.There.Ledgers.Losses, invented.There.Ledgers.Losses = losses, losses
	repair, stall := claim(honest), claim(invented)
	ctx, stop := context.WithCancel(t.Context())
	stalled := make(chan error)
	go func() { stalled <- stall(ctx) }()
	<-waiting
	if err := repair(t.Context()); err != nil {
		t.Errorf("the repair of the other vault: %v", err)
	}
	if err := stall(t.Context()); !errors.Is(err, ledger.ErrReceipt) { // without a second question
		t.Errorf("another claim in the invented vault: %v", err)
	}
	stop()
	<-stalled
}
