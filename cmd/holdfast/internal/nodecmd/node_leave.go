package nodecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/thisnode"
	"holdfast/internal/format/prose"
	"holdfast/internal/visible"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/node/policy"
)

func nodeLeave(a *cli.App) *cobra.Command {
	var dir string
	var cancel, noWait bool
	var names []string
	c := &cobra.Command{
		Use: "leave", Short: "leave the network, and wait until the node can be switched off", Args: cli.Exactly(0),
		Long: "The node drains: it accepts no new shards, and keeps serving while other nodes take over. The owners\n" +
			"of its vaults are told at their next backup, status or watch, with the command that replaces it.\n" +
			"This command says what the node waits for, and ends once no vault needs its shards or its votes,\n" +
			"and no other node needs it as its only relay.\n" +
			"The node goes on leaving if the command is interrupted; run it again to see how far it is.",
		Example: "  holdfast node leave\n  holdfast node leave --no-wait\n  holdfast node leave --cancel",
		RunE: func(c *cobra.Command, _ []string) error {
			without, err := parseWithout(names)
			if err != nil {
				return err
			}
			if cancel && (len(without) > 0 || noWait) {
				return exit.Usagef("--cancel goes with neither --without nor --no-wait")
			}
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if cancel {
				return cancelDrain(c.Context(), a, dir)
			}
			if err := policy.Drain(dir, a.Clock(), without...); err != nil {
				return err
			}
			return followDrain(c.Context(), a, dir, without, &leaveReport{App: a, noWait: noWait, owners: ownersOf(c.Context(), dir)})
		},
	}
	thisnode.DirFlag(c, &dir)
	withoutFlag(c, &names)
	c.Flags().BoolVar(&cancel, "cancel", false, "stay in the network, and accept new shards again")
	c.Flags().BoolVar(&noWait, "no-wait", false, "say what the node waits for now, and return")
	return c
}

// leaveMessage is printed by node leave at the end, or with --no-wait at once.
type leaveMessage struct {
	Safe    bool         `json:"safe"`    // the node can be switched off for good
	Waiting []string     `json:"waiting"` // what it waits for, in sentences
	Drain   drain.Status `json:"drain"`
}

func (leaveMessage) MessageType() string { return "node_leave" }

// leaveReport is what node leave prints. It ends when the node is needed neither for shards nor for votes.
type leaveReport struct {
	*cli.App
	noWait bool
	owners owners
	last   []string
}

func (r *leaveReport) over(d drain.Status) bool { return d.Left() || r.noWait }

func (r *leaveReport) progress(d drain.Status) bool {
	before := r.last
	r.last = awaited(d, r.owners)
	changed := !slices.Equal(before, r.last)
	switch {
	case !changed:
	case r.JSON:
		r.Emit(drainProgressMessage{Stage: "drain", ShardsLeft: d.Shards, BytesLeft: d.Bytes, Shards: d.Of, Waits: strings.Join(r.last, "; ")})
	default:
		if before == nil {
			r.Say("the node is leaving; keep it running until this command says that it is safe to switch off")
		}
		for _, line := range r.last {
			if !slices.Contains(before, line) {
				r.Say("%s", line)
			}
		}
	}
	return changed
}

func (r *leaveReport) end(d drain.Status) error {
	switch {
	case r.JSON:
		r.Emit(leaveMessage{Safe: d.Left(), Waiting: prose.ListOf(awaited(d, r.owners)), Drain: d})
	case d.Left():
		r.Printf("safe to switch off: no vault needs this node any more%s; receipt %s\n", printWithout(r.App, d.Without), d.Receipt)
		r.Say("next: holdfast node service remove, which stops the node; then its disks can be wiped")
	default:
		r.Printf("the node is leaving, and must keep running for now\n")
		for _, line := range awaited(d, r.owners) {
			r.Printf("%s\n", line)
		}
		r.Say("next: holdfast node leave, which waits until the node can be switched off")
	}
	return nil
}

// owners holds the participant's name for the ID of each vault that a closed network knows.
type owners map[string]string

// ownersOf leaves out what it cannot read, since a vault's ID serves as well.
func ownersOf(ctx context.Context, dir string) owners {
	_ = node.SaveUsage(ctx, dir) // it also saves the newest names
	now, o := time.Now(), owners{}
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

// vault names a vault by its owner, and by its ID if that is not enough.
func (o owners) vault(id string) string {
	name, known := o[id]
	if !known {
		return "vault " + id
	}
	for other, same := range o {
		if same == name && other != id {
			return "vault " + id + " of " + visible.Name(name)
		}
	}
	return "vault of " + visible.Name(name)
}

// mostAwaited is how many lines about vaults are printed at once.
const mostAwaited = 12

// awaited says what a leaving node waits for, and from whom.
func awaited(d drain.Status, o owners) (lines []string) {
	for _, vault := range d.VotesIn {
		lines = append(lines, o.vault(vault)+": waiting for its owner to replace this node as a member; the owner's next backup or status shows how")
	}
	if len(d.VotesIn) == 0 && d.Voting > 0 { // an older node names none
		lines = append(lines, "waiting for the owners of "+prose.Plural(d.Voting, "vault")+" to replace this node as a member")
	}
	for _, v := range d.Vaults {
		shards := fmt.Sprintf("%s (%s)", prose.Plural(int(v.Shards), "shard"), prose.FormatSize(v.Bytes))
		switch {
		case v.NoRoom && slices.Contains(d.VotesIn, v.Vault): // the same change answers both
		case v.NoRoom:
			lines = append(lines, o.vault(v.Vault)+": waiting for its owner to bring in another operator for "+shards)
		case v.Shards > 0:
			lines = append(lines, o.vault(v.Vault)+": waiting for the other nodes to take over "+shards)
		case v.Waits != "":
			lines = append(lines, o.vault(v.Vault)+": "+v.Waits)
		}
	}
	if len(lines) > mostAwaited {
		lines = append(lines[:mostAwaited], "holdfast node status --json shows the other vaults")
	}
	if len(d.CutsOff) > 0 {
		lines = append(lines, "waiting for another relay for "+prose.Some(d.CutsOff)+", which would be out of reach without this node; ask an operator with an open port to set `relay = true`")
	}
	if d.Waits != "" {
		lines = append(lines, d.Waits)
	}
	return lines
}
