package statuscmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/check"
	"holdfast/vault/datakind"
)

// mostDamageLines is how many damaged items a person is shown; --json has more.
const mostDamageLines = 100

// damageMessage is printed by check for each item that cannot be read whole; with --compat restic on standard error.
type damageMessage struct {
	Kind datakind.Kind `json:"kind"` // of data
	cli.Path
	Snapshot  string `json:"snapshot_id,omitempty"` // the newest in which the path is damaged
	Snapshots int    `json:"snapshots,omitempty"`   // how many those are
	Bucket    string `json:"bucket,omitempty"`
	ID        string `json:"id,omitempty"` // the CID of an object from put or of an IPFS root, or a version's ID
	Lost      bool   `json:"lost"`         // false if nodes that do not answer, or an off-site copy, may still have it
}

func (damageMessage) MessageType() string { return "damage" }

// printDamage calls no item lost while an off-site copy may give some back.
func printDamage(a *cli.App, h check.Health, inCopy bool) {
	isLost := func(d datakind.Damage) bool { return d.Lost && !inCopy }
	if a.JSON {
		emit := a.Emit
		if a.LikeRestic() {
			emit = a.EmitErr
		}
		for _, d := range h.Damaged {
			emit(damageMessage{d.Kind, cli.PathOf(d.Name), d.Snapshot, d.Snapshots, d.Bucket, d.ID, isLost(d)})
		}
		return
	}
	for _, d := range h.Damaged[:min(len(h.Damaged), mostDamageLines)] {
		a.Printf("%s: %s\n", cmp.Or(prose.Mark(isLost(d), "lost"), "out of reach"), damagedItem(d))
	}
	if more := h.DamagedCount - mostDamageLines; more > 0 {
		a.Printf("and %d more; to list them: %v\n", more, remedy.Command{"check", "--json"})
	}
	if slices.ContainsFunc(h.Damaged, func(d datakind.Damage) bool { return d.Kind == datakind.IPFSRoots && isLost(d) }) {
		a.Say("to repair a lost IPFS root from another copy: %v", remedy.Command{"import", "car", "FILE", "--repair"})
	}
}

func damagedItem(d datakind.Damage) string {
	name := d.Name
	switch {
	case d.Kind == datakind.IPFSRoots:
		return "IPFS root " + d.ID + prose.Mark(d.Name != "", " ("+name+")")
	case d.Kind == datakind.Objects && d.ID != "":
		return fmt.Sprintf("object %s (%s)", d.ID, strings.TrimPrefix(name, "/"))
	case d.Bucket == "":
		earlier := prose.Mark(d.Snapshots > 1, fmt.Sprintf(", and of %d earlier", d.Snapshots-1))
		return fmt.Sprintf("%s of snapshot %.8s%s", name, d.Snapshot, earlier)
	}
	version := prose.Mark(d.Kind == datakind.LockedVersions, "locked ") + "version " + d.ID
	return name + " of bucket " + d.Bucket + prose.Mark(d.ID != "", ", "+version)
}

// incompleteRoot is for vault.CheckOptions, whose package does not link the IPLD libraries.
func incompleteRoot(ctx context.Context, r table.Reader, root roots.Root) (bool, error) {
	_, err := ipfs.Measure(ctx, ipfs.Blocks(r), root.CID, dag.Limits{}, nil)
	return err != nil, context.Cause(ctx)
}
