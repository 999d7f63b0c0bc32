package nodecmd

import (
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/backupwatch"
)

func nodeStatus(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "status", Short: "show the status of a node", Args: cli.Exactly(0),
		Example: "  holdfast node status",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			cli.WatchMemory{Dir: dir, Warn: a.Warn}.TellKills()
			s, err := node.Ask(c.Context(), dir)
			if err != nil {
				return err
			}
			keys := site.Site{Dir: dir}.KeysState()
			a.Report(statusMessage{s, keys}, func() {
				PrintNode(a, s)
				if note := keysNote(keys); note != "" {
					a.Printf("note: %s; save them on a USB stick: %v\n", note, thisnode.HintSaveKeys())
				}
			})
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	return c
}

func PrintNode(a *cli.App, s node.Status) {
	a.Printf("node %s   %s   up %s   %s\n", s.PeerID, s.State, prose.FormatSpan(time.Since(s.Started)), s.Version)
	a.Printf("operator %s   network %s   zone %s   %d peers\n", s.Name, s.Network, s.Zone, s.Peers)
	a.Printf("volume   %s used of %s, %s free, %s of %s\n", prose.FormatSize(s.Used), prose.FormatSize(s.Capacity), prose.FormatSize(s.Free), prose.Plural(int(s.Shards), "shard"), prose.Plural(len(s.Vaults), "vault"))
	if len(s.Volumes) > 1 {
		ShowVolumes(a, s.Volumes)
	}
	a.Printf("trash    %s; %s erased of %s a day\n", prose.FormatSize(s.Trash), prose.FormatSize(s.Erased), prose.FormatSize(s.Budget))
	if s.PartialDrain != nil {
		a.Printf("drain    %s\n", partialDrainText(*s.PartialDrain))
	}
	if s.Logs.Files > 0 {
		a.Printf("logs     %s in %s of buckets, not yet in a commit\n", prose.FormatSize(s.Logs.Bytes), prose.Plural(int(s.Logs.Files), "log"))
	}
	a.Printf("certificate %d until %s\n", s.Serial, s.Expires.Format(time.DateOnly))
	printAddresses(a, s)
	PrintStanding(a, s)
	if v, found := s.Weakest(); found {
		a.Printf("margin   %s%s\n", v.Report, prose.Mark(len(s.Vaults) > 1, " (vault "+v.Vault+", the weakest)"))
	}
	if s.ClockBad && s.Doubt == "" {
		a.Printf("the clock is %s from that of the other nodes: correct it\n", prose.FormatSpan(time.Duration(math.Abs(s.Skew)*float64(time.Second))))
	}
	for _, one := range s.Alerts {
		a.Printf("%s: %s: %s\n", one.Severity, one.Category, one.Text)
		if one.Detail != "" {
			a.Printf("  detail: %s\n", one.Detail)
		}
		if one.Hint != "" && one.Severity != node.Info {
			a.Say("%v", stepOf(one.Remedy, one.Hint))
		}
	}
	switch s.State {
	case node.StateServing:
		a.Printf("the node serves; %v\n", next(s))
	case node.StatePaused:
		a.Printf("the volume is paused; see the alerts above\n")
	default:
		a.Printf("the node is %s %s\n", s.State, s.Reason)
	}
}

// printAddresses says how the node is reached.
func printAddresses(a *cli.App, s node.Status) {
	for _, addr := range s.Addrs {
		a.Printf("address  %s\n", addr)
	}
	for _, addr := range s.LocalAddrs {
		if !slices.Contains(s.Addrs, addr) {
			a.Printf("local    %s\n", addr)
		}
	}
	if s.Page != "" {
		a.Printf("page     %s\n", s.Page)
	}
	a.Printf("way in   %s\n", s.Reach.Text)
	for _, addr := range s.Reach.Via {
		a.Printf("via      %s\n", addr)
	}
	if s.Reach.Relaying > 0 {
		a.Printf("relay    for %s\n", prose.Plural(s.Reach.Relaying, "other node"))
	}
	if s.Reach.Router != "" {
		a.Printf("router   %s\n", s.Reach.Router)
	}
}

// next is what the operator of a node that serves has to do.
func next(s node.Status) remedy.Remedy {
	if slices.ContainsFunc(s.Alerts, func(one node.Alert) bool { return one.Severity != node.Info }) {
		return remedy.Stepf("see the alerts above")
	}
	if s.Peers == 0 {
		return remedy.Stepf("it sees no other node; %v says why", remedy.Command{"node", "doctor"})
	}
	if s.Reach.Asked == 0 {
		return remedy.Stepf("whether others can dial it is not known yet")
	}
	if n := s.Unrecoverable(); n > 0 {
		return remedy.Stepf("%s of its vaults cannot be rebuilt from the nodes that are up: if nodes are away, their operators must bring them back; if none is, tell the vault's owner that data is lost",
			prose.Plural(int(n), "segment"))
	}
	if slices.ContainsFunc(s.Backups.Rows(), func(r backupwatch.Row) bool { return r.State == backupwatch.Missed }) {
		return remedy.Stepf("for the missed backup, see: %v", remedy.Command{"network", "status"})
	}
	return remedy.Stepf("nothing to do")
}
