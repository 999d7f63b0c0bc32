package nodecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/leaving"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/node/drain"
)

func nodeLeave(a *cli.App) *cobra.Command {
	var dir, notice string
	var cancel, noWait bool
	var names []string
	var guard backupsGuard
	c := &cobra.Command{
		Use: "leave", Short: "leave the network, and wait until the node can be switched off", Args: cli.Exactly(0),
		Long: "The node drains: it accepts no new shards, and keeps serving while other nodes take over.\n" +
			"In a vault that follows its operators, the other members take over its vote. The owners of other\n" +
			"vaults are told at their next backup, status or watch, with the command that replaces it.\n" +
			"This command says what the node waits for, and ends once no vault needs its shards or its votes,\n" +
			"and no other node needs it as its only relay.\n" +
			"If an owner has not answered by the end of the notice, it says what that vault would lose, and\n" +
			"how to go without it.\n" +
			"The node goes on leaving if the command is interrupted; run it again to see how far it is.\n" +
			"To replace a server and stay in the network, use holdfast node move instead.",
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
			r := &leaveReport{App: a, dir: dir, noWait: noWait}
			if r.notice, err = cli.ParseSpan(notice); err != nil {
				return err
			}
			if err := guard.check(c.Context(), a, dir, without); err != nil {
				return err
			}
			r.owners = leaving.OwnersOf(c.Context(), dir)
			r.warnOfFixedSeats(c.Context())
			if err := leaving.Begin(dir, a.Clock(), without...); err != nil {
				return err
			}
			return followDrain(c.Context(), a, dir, without, r)
		},
	}
	thisnode.DirFlag(c, &dir)
	withoutFlag(c, &names)
	guard.flag(c)
	c.Flags().BoolVar(&cancel, "cancel", false, "stay in the network, and accept new shards again")
	c.Flags().BoolVar(&noWait, "no-wait", false, "say what the node waits for now, and return")
	cli.TermFlag(c.Flags(), &notice, "notice", prose.FormatSpan(leaving.Notice), "how long the owners have to answer, counted from the first node leave")
	return c
}

// leaveMessage is printed by node leave at the end, or with --no-wait at once.
type leaveMessage struct {
	Safe    bool         `json:"safe"`    // the node can be switched off for good
	Waiting []string     `json:"waiting"` // what it waits for, in sentences
	Drain   drain.Status `json:"drain"`   // how far the shards have moved

	NoticeEnds cli.Time `json:"notice_ends"` // the end of the notice to the vaults' owners
	Overdue    []string `json:"overdue"`     // after the notice: what each vault would lose without the node, and the command for that
}

func (leaveMessage) MessageType() string { return "node_leave" }

// leaveReport is what node leave prints. It ends when the node is needed neither for shards nor for votes.
type leaveReport struct {
	*cli.App
	dir    string
	noWait bool
	notice time.Duration
	owners leaving.Owners

	last    []string
	advised []string // the vaults whose losses were said last
}

// warnOfFixedSeats names the way that needs no owner, where the node's vote cannot simply be handed over.
func (r *leaveReport) warnOfFixedSeats(ctx context.Context) {
	fixed := leaving.FixedSeats(ctx, r.dir, r.owners)
	if len(fixed) == 0 {
		return
	}
	which := prose.Plural(len(fixed), "vault")
	if len(fixed) == 1 {
		which = "the " + vaultName(fixed[0].ID, r.owners)
	}
	r.Warn("%s cannot give this node's vote to another node without guardians and a wait; if you only replace the server, move the node with its keys: %v, and then %v",
		which, remedy.Command{"node", "leave", "--cancel"}, remedy.Command{"node", "move", "--to", "HOST"})
}

func (r *leaveReport) over(d drain.Status) bool { return d.Left() || r.noWait }

func (r *leaveReport) progress(ctx context.Context, d drain.Status) bool {
	before := r.last
	r.last = awaited(d, r.owners, leaving.OwnObstacle(r.dir))
	changed, overdue := !slices.Equal(before, r.last), r.overdue(ctx, d)
	switch {
	case !changed && overdue == nil:
	default:
		r.ReportFunc(func() cli.Message {
			waits := strings.Join(slices.Concat(r.last, overdue), "; ")
			return drainProgressMessage{Stage: "drain", ShardsLeft: d.Shards, BytesLeft: d.Bytes, Shards: d.Of, Waits: waits}
		}, func() {
			if before == nil {
				r.Say("the node is leaving; keep it running until this command says that it is safe to switch off")
				r.sayNotice(d)
			}
			for _, line := range slices.Concat(r.last, overdue) {
				if !slices.Contains(before, line) {
					r.Say("%s", line)
				}
			}
		})
	}
	return changed
}

func (r *leaveReport) end(ctx context.Context, d drain.Status) error {
	overdue := r.overdue(ctx, d)
	r.Report(leaveMessage{d.Left(), prose.ListOf(awaited(d, r.owners, leaving.OwnObstacle(r.dir))), d, cli.Time(d.Since.Add(r.notice)), prose.ListOf(overdue)}, func() {
		if d.Left() {
			r.Printf("safe to switch off: no vault needs this node any more%s; receipt %s\n", printWithout(r.App, d.Without), d.Receipt)
			r.Say("next: %v, which stops the node; then its disks can be wiped", remedy.Command{"node", "service", "remove"})
		} else {
			r.Printf("the node is leaving, and must keep running for now\n")
			for _, line := range slices.Concat(awaited(d, r.owners, leaving.OwnObstacle(r.dir)), overdue) {
				r.Printf("%s\n", line)
			}
			if r.sayNotice(d); overdue == nil {
				r.Say("next: %v, which waits until the node can be switched off", remedy.Command{"node", "leave"})
			}
		}
	})
	return nil
}

func (r *leaveReport) sayNotice(d drain.Status) {
	needsOwner := func(w leaving.Wait) bool { return !slices.Contains(d.Following, w.ID) }
	if ends := d.Since.Add(r.notice); r.Clock().Before(ends) && slices.ContainsFunc(leaving.Unanswered(leaving.Waits(d, r.owners)), needsOwner) {
		r.Say("the owners have a notice of %s, until %s; after that, this command says how to go without a vault whose owner has not answered",
			prose.FormatSpan(r.notice), typed.FormatTime(ends))
	}
}

// overdue says what the vaults would lose that still wait after the notice, and how to go without them.
// It is nil before that, and while they are the same vaults as at the last call.
func (r *leaveReport) overdue(ctx context.Context, d drain.Status) []string {
	ends, waits := d.Since.Add(r.notice), leaving.Unanswered(leaving.Waits(d, r.owners))
	var vaults []string
	for _, w := range waits {
		vaults = append(vaults, w.ID)
	}
	if vaults = slices.Compact(slices.Sorted(slices.Values(vaults))); r.Clock().Before(ends) || len(vaults) == 0 || slices.Equal(vaults, r.advised) {
		return nil
	}
	r.advised = vaults
	lines := []string{"the notice ended on " + typed.FormatTime(ends) + "; if you switch the node off all the same:"}
	for _, l := range leaving.Losses(ctx, r.dir, waits) {
		lines = append(lines, "  "+vaultName(l.ID, r.owners)+" "+lossText(l))
		isLastReserve := l.Harm == leaving.Margin && l.Spare == 0
		if isLastReserve || l.Harm == leaving.Data || l.Harm == leaving.Unknown {
			lines = append(lines, r.Sprintf("    to keep its encrypted shards on another disk: %v", remedy.Command{"node", "export", l.ID, "--to", "FOLDER"}))
		}
	}
	leave := remedy.Command{"node", "leave"}
	for _, vault := range vaults {
		leave = leave.With("--without", vault)
	}
	return append(lines, r.Sprintf("tell the owners; then, to go without them: %v", leave))
}

func lossText(l leaving.Loss) string {
	text := "may lose data; this node cannot tell, so keep its disks"
	switch {
	case l.Harm == leaving.None:
		text = "would lose no data"
	case l.Harm == leaving.Data:
		text = "WOULD LOSE DATA, unless other nodes come back; keep this node's disks"
	case l.Harm == leaving.Margin && l.Spare == 0:
		text = "would lose no data, but all of its reserve: one more failure would destroy data"
	case l.Harm == leaving.Margin:
		text = "would lose no data, but a part of its reserve: " + prose.Plural(l.Spare, "spare piece") + " would be left"
	}
	return text + prose.Mark(l.Stops, "; IT WOULD TAKE NO MORE BACKUPS, because too few of its operators would be left")
}

// vaultName names a vault by its owner, and by its ID if that is not enough.
func vaultName(id string, o leaving.Owners) string {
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
func awaited(d drain.Status, o leaving.Owners, obstacle string) (lines []string) {
	for _, w := range leaving.Behind(obstacle, leaving.Waits(d, o)) {
		shards := fmt.Sprintf("%s (%s)", prose.Plural(int(w.Shards), "shard"), prose.FormatSize(w.Bytes))
		lines = append(lines, vaultName(w.ID, o)+": "+map[leaving.Cause]string{
			leaving.OwnerReplaces:  "waiting for its owner to replace this node as a member; the owner's next backup or status shows how",
			leaving.OwnerAdds:      "waiting for its owner to bring in another operator for " + shards,
			leaving.MembersReplace: "waiting for the other members to take over this node's vote",
			leaving.OperatorsAdmit: "waiting for the operators to admit a newcomer in this node's place, each with holdfast network admit NAME",
			leaving.Held:           w.Step.Sentence().String(),
			leaving.Nodes:          "waiting for the other nodes to take over " + shards,
			leaving.Other:          w.Detail,
		}[w.For])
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
