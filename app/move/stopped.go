package move

import (
	"context"
	"fmt"
	"slices"

	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	netpass "holdfast/p2p/network/pass"
	"holdfast/vault"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// JoinNetwork is the kind of the remedy for a machine that has no pass for its vault's closed network.
const JoinNetwork remedy.Kind = "join_network"

// Stoppage says why a vault in a network takes no backups.
type Stoppage struct {
	replica.Voters
	Silent   []string // the members that do not vote
	MustJoin bool     // this machine cannot make a vault before it has joined the network
}

// StoppageOf goes by the last Sync, or a further one if that has only read. It finds none in a store of one's own, whose disks have other cures.
func StoppageOf(ctx context.Context, s *vault.Session) (_ Stoppage, stopped bool) {
	st := Stoppage{Voters: s.Replica.ConfirmedVoters(ctx)}
	if st.Accept() || len(s.Replica.Heard()) == 0 || situation.IsOneStore(s.Replica.Charter()) {
		return st, false
	}
	asked := false
	for _, answer := range s.Replica.Heard() {
		if answer.Err != nil {
			st.Silent = append(st.Silent, answer.Member.Name)
		} else if !asked {
			st.MustJoin, asked = netpass.IsNeeded(ctx, s.Replica.Home.Dir, s.Replica.Host, answer.Member.Node), true
		}
	}
	slices.Sort(st.Silent)
	return st, true
}

func (st Stoppage) String() string {
	return fmt.Sprintf("backups have stopped: %d of %d operators vote, and %d are needed", st.Able, st.Members, st.Quorum)
}

// Ways returns the steps by which a recovered machine backs up again. Setup is the command that it would run anyway.
func (st Stoppage) Ways(setup remedy.Command, few bool) remedy.Plan {
	names := prose.Some(st.Silent)
	plan := remedy.Plan{{
		Kind: situation.KindOf(status.StepBringBack), Names: st.Silent,
		Text: "if the nodes of " + names + " are only off, have them started, and run the same command again",
	}}
	gone := "if they are gone for good, "
	if st.MustJoin {
		plan, gone = append(plan, Joining().After(gone)), "then "
	}
	setup = setup.With("--move")
	if few {
		setup = setup.With("--allow-few-operators")
	}
	return append(plan, remedy.Remedy{
		Kind: situation.KindOf(status.StepMove), Command: setup,
		Text: gone + "back up into a new vault, and carry the history there as holdfast vault move does",
	})
}

// Joining returns the step for a Stoppage with MustJoin.
func Joining() remedy.Remedy {
	return remedy.Remedy{
		Kind: JoinNetwork, Command: remedy.Command{"network", "join", "CODE", "--offer", "SIZE"},
		Text: "ask an operator for an invitation, and join the network",
	}
}
