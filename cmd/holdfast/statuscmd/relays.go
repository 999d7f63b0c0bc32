package statuscmd

import (
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/vault/status"
)

const hintAnotherRelay = "ask an operator with an open port to set `relay = true`, or have the relayed operators open a port"

// reachJSON is what relays mean for a vault.
type reachJSON struct {
	Nodes    []relayedJSON `json:"nodes"`                 // that depend on relays
	Durable  int           `json:"operators_before_loss"` // that may be lost before data is, whether it is in reach or not
	Votes    int           `json:"operators_before_stop"` // that may fail while a quorum is in reach; -1 if it is not
	Segments int           `json:"segments_out_of_reach"` // that whatif finds cut off, and not lost
}

type relayedJSON struct {
	Node     string   `json:"node"`     // its key
	Operator string   `json:"operator"` // its operator's name
	Through  []string `json:"through"`  // the operators of its proved relays; none if it is out of reach
	Spare    []string `json:"spare"`    // the operators of other nodes that offer to relay
}

// reachOf returns nil if no node depends on a relay.
func reachOf(st status.Status) *reachJSON {
	if len(st.Reach.Relayed) == 0 {
		return nil
	}
	nodes := listOf(st.Reach.Relayed, func(r status.Relayed) relayedJSON {
		return relayedJSON{Node: r.Node.String(), Operator: r.Name, Through: prose.ListOf(r.Through), Spare: prose.ListOf(r.Spare)}
	})
	return &reachJSON{Nodes: nodes, Durable: st.Durable(), Votes: st.Reach.Votes, Segments: st.Reach.Segments}
}

// printRelayCost explains a margin that relays have lowered.
func printRelayCost(a *cli.App, st status.Status) {
	if st.Reach.Cost > 0 && st.Withstands >= 0 {
		a.PrintSentence(fmt.Sprintf("relays lower the margin: the failure of %s can put data out of reach, though it takes the loss of %d to destroy any; %s",
			prose.Plural(st.Withstands+1, "operator"), st.Durable()+1, relayAdvice(st.Reach.Relayed)))
	}
}

func relayAdvice(all []status.Relayed) string {
	if health.NeedsRelay(all) {
		return hintAnotherRelay
	}
	return "a relayed node then moves to another relay by itself; to raise the margin, have the relayed operators open a port"
}

// printRelayed says which nodes depend on which relays. Cut is what a node without one is said to be.
func printRelayed(a *cli.App, st status.Status, cut string) {
	for _, r := range st.Reach.Relayed {
		state, spare := "is reached through "+prose.Some(r.Through), "no other node offers to relay"
		if len(r.Through) == 0 {
			state = cut
		}
		if len(r.Spare) > 0 {
			spare = prose.Some(r.Spare) + " could take over as a relay"
		}
		a.Printf("relayed: %s %s; %s\n", r.Name, state, spare)
	}
	if len(st.Reach.Relayed) > 0 && st.Reach.Votes >= 0 {
		a.Printf("votes: with relays counted, the failure of %s can stop backups\n", prose.Plural(st.Reach.Votes+1, "operator"))
	}
}
