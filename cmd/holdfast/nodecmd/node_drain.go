package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/leaving"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/drain"
	"holdfast/node/policy"
)

func nodeDrain(a *cli.App) *cobra.Command {
	var dir, verify, downTo string
	var cancel, noWait, dryRun bool
	var names []string
	var guard backupsGuard
	c := &cobra.Command{
		Use: "drain --dir DIR", Short: "move a node's shards, or a part of them, to other nodes", Args: cli.Exactly(0),
		Long: "The node accepts no new shards and keeps serving while other nodes copy its shards. The drain is\n" +
			"complete when a quorum of each vault's members has signed that nothing is left, and the new\n" +
			"holders confirm their shards. A receipt is then written to the node's folder. The drain continues\n" +
			"if this command is interrupted; --cancel stops it at any time.\n\n" +
			"A drain does not move the node's votes. The last line of the output says whether the node can be\n" +
			"stopped and wiped, or must first be replaced as a member. holdfast node leave also waits for that.\n\n" +
			"With --down-to, only a part moves, and the node stays in service. The command first says how\n" +
			"much can move, and when its space returns.",
		Example: "  holdfast node drain --dir /srv/holdfast\n  holdfast node drain --dir /srv/holdfast --down-to 3TB\n  holdfast node drain --dir /srv/holdfast --cancel\n  holdfast node drain --verify drain-20261128T075600Z.json",
		RunE: func(c *cobra.Command, _ []string) error {
			if c.Flags().Changed("down-to") {
				if cancel || verify != "" || len(names) > 0 {
					return exit.Usagef("--down-to goes with none of --cancel, --verify and --without")
				}
				return drainDownTo{App: a, Dir: dir, DryRun: dryRun, NoWait: noWait}.Run(c.Context(), downTo)
			}
			if dryRun {
				return exit.Usagef("--dry-run needs --down-to")
			}
			without, err := parseWithout(names)
			if err != nil {
				return err
			}
			if len(without) > 0 && (cancel || verify != "") {
				return exit.Usagef("--without goes with neither --cancel nor --verify")
			}
			if verify != "" {
				return verifyDrain(a, verify)
			}
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if cancel {
				return cancelDrain(c.Context(), a, dir)
			}
			if err := guard.check(c.Context(), a, dir, without); err != nil {
				return err
			}
			if err := policy.Drain(dir, a.Clock(), without...); err != nil {
				return err
			}
			return followDrain(c.Context(), a, dir, without, &drainReport{App: a, dir: dir, noWait: noWait})
		},
	}
	thisnode.DirFlag(c, &dir)
	withoutFlag(c, &names)
	guard.flag(c)
	c.Flags().BoolVar(&cancel, "cancel", false, "cancel the drain, and accept new shards again")
	cli.SizeFlag(c.Flags(), &downTo, "down-to", "", "move shards only until the node holds this size, such as 3TB")
	c.Flags().BoolVar(&dryRun, "dry-run", false, "with --down-to: only say how much can move")
	c.Flags().BoolVar(&noWait, "no-wait", false, "return as soon as the drain has started")
	c.Flags().StringVar(&verify, "verify", "", "verify this drain receipt, offline")
	return c
}

func cancelDrain(ctx context.Context, a *cli.App, dir string) error {
	live, err := leaving.Cancel(ctx, dir)
	if err != nil {
		return err
	}
	a.Report(drainCancelledMessage{Dir: dir, Cancelled: true, Live: live}, func() {
		if live {
			a.Printf("the drain is cancelled; the node accepts new shards again\n")
		} else {
			a.Printf("the drain is cancelled; the node is not running, or has not answered\n")
		}
	})
	return nil
}

// drainReport is what node drain prints. It ends when no needed shard is left.
type drainReport struct {
	*cli.App
	dir, last string
	noWait    bool
}

func (r *drainReport) over(d drain.Status) bool { return d.Done || r.noWait }

func (r *drainReport) end(_ context.Context, d drain.Status) error {
	return printDrained(r.App, r.dir, d)
}

func (r *drainReport) progress(_ context.Context, d drain.Status) bool {
	before := r.last
	r.last = printDraining(r.App, before, d)
	return r.last != before
}

// printDraining says how much is left, or what is waited for, unless it was said last.
// It returns what was said.
func printDraining(a *cli.App, last string, d drain.Status) string {
	text := fmt.Sprintf("draining: %d of %d shards are left here, %s", d.Shards, d.Of, prose.FormatSize(d.Bytes))
	if d.Shards == 0 {
		for _, v := range d.Vaults {
			if v.Waits != "" {
				text = fmt.Sprintf("draining: vault %s: %s", v.Vault, v.Waits)
			}
		}
		if d.Waits != "" {
			text = "draining: " + d.Waits
		}
	}
	if text != last {
		a.Record(drainProgressMessage{Stage: "drain", ShardsLeft: d.Shards, BytesLeft: d.Bytes, Shards: d.Of, Waits: d.Waits})
	}
	return sayOnce(a, last, text)
}

// sayOnce says something unless it was said last, and returns it.
func sayOnce(a *cli.App, last, text string) string {
	if text != last {
		a.Say("%s", text)
	}
	return text
}

var errUnsafeToWipe = errors.New("not safe to wipe")

// endUnconfirmed ends a drain that has its receipt, although not every shard is known to have another holder.
func endUnconfirmed(a *cli.App, d drain.Status) error {
	a.Report(drainMessage{d}, func() {
		a.Printf("the members count no shard here%s; receipt %s\n", printWithout(a, d.Without), d.Receipt)
		printVoting(a, d)
	})
	return exit.WithHint(errUnsafeToWipe, exit.CannotStop, d.Waits)
}

func printVoting(a *cli.App, d drain.Status) {
	byMembers := 0
	for _, w := range leaving.Waits(d, nil) {
		if w.For == leaving.MembersReplace || w.For == leaving.Held {
			byMembers++
		}
	}
	if byMembers > 0 {
		a.Printf("the node still votes in %s whose members take its vote over; %v says what they wait for\n", prose.Plural(byMembers, "vault"), remedy.Command{"node", "leave"})
	}
	if byOwners := d.Voting - byMembers; byOwners > 0 {
		a.Printf("the node still votes in %s: keep it running until each owner has replaced it with %v; their %v says if that needs guardians first\n",
			prose.Plural(byOwners, "vault"), remedy.Command{"vault", "change", "--replace", "OLD=NEW", "--phrase-file", "KIT"}, remedy.Command{"status"})
	}
}

func printDrained(a *cli.App, dir string, d drain.Status) error {
	a.Report(drainMessage{d}, func() {
		if !d.Done {
			a.Printf("the node is draining: %d shards are left here, %s\n", d.Shards, prose.FormatSize(d.Bytes))
			if d.Waits != "" {
				a.Say("%s", d.Waits)
			}
			a.Say("follow it with %v; --cancel stops it", remedy.Command{"node", "status"})
			return
		}
		apart := printWithout(a, d.Without)
		a.Printf("drained: no needed shard is left here%s; receipt %s\n", apart, d.Receipt)
		printVoting(a, d)
		if d.Voting == 0 {
			a.Printf("safe to stop and to wipe%s\n", apart)
		}
	})
	return nil
}

func verifyDrain(a *cli.App, path string) error {
	r, err := drain.VerifyReceipt(path)
	if err != nil {
		return err
	}
	printDrainReceipt(a, r)
	if r.Unconfirmed > 0 {
		return exit.WithRemedy(errUnsafeToWipe, exit.CannotStop,
			remedy.Stepf("keep the node running until its drain is complete, or keep its disks until the vaults' owners have run %v", remedy.Command{"check"}))
	}
	return nil
}

func printDrainReceipt(a *cli.App, r drain.Receipt) {
	a.ReportFunc(func() cli.Message {
		vaults := []string{}
		for _, v := range r.Vaults {
			vaults = append(vaults, v.Vault)
		}
		return drainReceiptMessage{
			Node: r.Node, Operator: r.Operator, Since: cli.Time(r.Since), Time: cli.Time(r.Time),
			Vaults: vaults, Unconfirmed: r.Unconfirmed, Without: prose.ListOf(r.Without),
		}
	}, func() {
		if r.Unconfirmed > 0 {
			a.Say("the node noted that no other holder confirmed %d of its shards", r.Unconfirmed)
		}
		apart := printWithout(a, r.Without)
		if len(r.Vaults) == 0 {
			a.Printf("node %s says that it held nothing of any vault on %s%s\n", r.Node, r.Time.Format(time.RFC3339), apart)
			return
		}
		a.Printf("node %s held nothing on %s, confirmed by a quorum of the members of each of %s%s\n", r.Node, r.Time.Format(time.RFC3339), prose.Plural(len(r.Vaults), "vault"), apart)
		for _, v := range r.Vaults {
			a.Printf("vault %s\n", v.Vault)
		}
	})
}
