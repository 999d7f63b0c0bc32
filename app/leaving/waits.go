package leaving

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/diskspace"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/node/due"
	"holdfast/node/nodeconfig"
)

// Vault is a vault as an operator knows it.
type Vault struct {
	ID    string
	Owner string // the participant's name, which is foreign text; empty outside a closed network
}

// Cause is what a leaving node waits for in one vault.
type Cause int

// The causes.
const (
	OwnerReplaces  Cause = iota + 1 // the node still votes
	OwnerAdds                       // the other operators have no room for its data
	Nodes                           // the other nodes are taking over its data
	Other                           // see Wait.Detail
	MembersReplace                  // the node still votes in a vault that follows its operators
	OperatorsAdmit                  // such a vault lacks an operator for the node's data
	Held                            // see Wait.Step
)

// Wait is one thing that a vault still needs the node for.
type Wait struct {
	Vault
	For           Cause
	Shards, Bytes int64
	Detail        string // in English
	Step          due.Step
}

// Owners holds the participant's name for the ID of each vault that a closed network knows.
type Owners map[string]string

// OwnersOf leaves out what it cannot read, since a vault's ID serves as well.
func OwnersOf(ctx context.Context, dir string) Owners {
	_ = node.SaveUsage(ctx, dir) // it also saves the newest names
	now, o := time.Now(), Owners{}
	reports, err := node.ReadUsage(dir, node.UsageQuery{Month: node.MonthOf(now), Now: now})
	if err != nil {
		return nil
	}
	for report := range reports {
		for _, row := range report.Rows {
			if row.Label != "" {
				o[row.Vault.String()] = row.Label
			}
		}
	}
	return o
}

// leastFree is what a node needs to note where its shards have gone.
const leastFree = 1 << 20

// OwnObstacle says what keeps the node in dir from leaving, whatever the other nodes do; empty if nothing does.
func OwnObstacle(dir string) string {
	for _, path := range []string{filepath.Join(dir, nodeconfig.VolumeName), dir} {
		if d := diskspace.Measure(path); d.Size > 0 && d.Free < leastFree {
			return "this node's own disk is full, so it cannot note that its shards have moved; free 100 MiB on the disk with " + path +
				", but delete none of the node's files"
		}
	}
	return ""
}

// Behind returns some waits with an obstacle, unless that is empty, in the place of the other nodes.
func Behind(obstacle string, waits []Wait) []Wait {
	for i, w := range waits {
		if obstacle != "" && (w.For == Nodes || w.For == Other) {
			waits[i].For, waits[i].Detail = Other, obstacle
		}
	}
	return waits
}

// Waits lists what the vaults need a leaving node for, its votes first.
func Waits(d drain.Status, o Owners) (all []Wait) {
	for _, id := range d.VotesIn {
		w := Wait{Vault: Vault{id, o[id]}, For: OwnerReplaces}
		switch i := slices.IndexFunc(d.Held, func(h drain.HeldVote) bool { return h.Vault == id }); {
		case i >= 0:
			w.For = Held
			w.Step = d.Held[i].Step()
		case slices.Contains(d.Following, id):
			w.For = MembersReplace
		}
		all = append(all, w)
	}
	for _, v := range d.Vaults {
		w := Wait{Vault: Vault{v.Vault, o[v.Vault]}, Shards: v.Shards, Bytes: v.Bytes}
		follows := slices.Contains(d.Following, v.Vault)
		switch {
		case v.NoRoom && slices.Contains(d.NoSuccessor, v.Vault): // the same admission answers both
			continue
		case v.NoRoom && follows:
			w.For = OperatorsAdmit
		case v.NoRoom && slices.Contains(d.VotesIn, v.Vault): // the same change answers both
			continue
		case v.NoRoom:
			w.For = OwnerAdds
		case v.Shards > 0:
			w.For = Nodes
		case v.Waits != "":
			w.For, w.Detail = Other, v.Waits
		default:
			continue
		}
		all = append(all, w)
	}
	return all
}
