package ipfscmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// pinMessage is printed by ipfs pins and import car for each pin, and by ipfs unpin as "ipfs_pin_removed".
type pinMessage struct {
	ID         string    `json:"id,omitempty"`          // the request ID of the Pinning Service API
	Root       string    `json:"root"`                  // the root's CID
	Name       string    `json:"name,omitempty"`        // of the pin
	Status     string    `json:"status"`                // queued, pinned or failed; unpinned for a published root without a pin
	Why        string    `json:"why,omitempty"`         // it has failed, or waits for another attempt
	Created    *cli.Time `json:"created,omitzero"`      // when the pin was requested
	Blocks     int64     `json:"blocks"`                // 0 unless it is pinned
	Bytes      int64     `json:"bytes"`                 // of those blocks
	Published  bool      `json:"published"`             // the root is served without a token
	ReplacedBy string    `json:"replaced_by,omitempty"` // this pin stays until the pin of that root is complete or removed

	removed bool
}

func (m pinMessage) MessageType() string {
	if m.removed {
		return "ipfs_pin_removed"
	}
	return "ipfs_pin"
}

// pinsMessage is printed by ipfs pins at its end.
type pinsMessage struct {
	Listed int  `json:"listed"` // how many were listed
	Stale  bool `json:"stale"`  // the newest changes may be missing
}

func (pinsMessage) MessageType() string { return "summary" }

func messageOf(p gateway.Pin) pinMessage {
	return pinMessage{
		ID: p.RequestID, Root: p.Root.String(), Name: p.Name, Status: cmp.Or(string(p.Status), "unpinned"), Why: p.Why,
		Created: cli.TimeIfSet(p.Created), Blocks: p.Blocks, Bytes: p.Bytes, Published: p.Published,
		ReplacedBy: prose.Mark(p.Replaced(), p.ReplacedBy.String()),
	}
}

func pinsCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "pins", Short: "list the pins and the published roots", Args: cli.Exactly(0),
		Long:    "Asks the gateway that runs on this machine. Without one, it reads the pins from the nodes.\n--json also prints each pin's ID and time.",
		Example: "  holdfast ipfs pins",
		RunE: func(c *cobra.Command, _ []string) error {
			return gateways.With(c.Context(), a, false, func(client *gateway.Client) error {
				listed := 0
				state, err := gateway.ListPins(c.Context(), client, func(p gateway.Pin) { listed++; printPin(a, p) })
				if err != nil {
					return err
				}
				if listed == 0 && state.Unsure {
					return fmt.Errorf("cannot tell whether the vault has pins: %w", table.ErrUnavailable)
				}
				endPins(a, pinsMessage{listed, state.Stale})
				return a.Written(nil, remedy.Stepf("free disk space and run the same command again"))
			})
		},
	}
}

func printPin(a *cli.App, p gateway.Pin) {
	m := messageOf(p)
	a.Report(m, func() {
		size, access := prose.Mark(p.Status == ipfs.Pinned, prose.FormatSize(p.Bytes)), cmp.Or(prose.Mark(p.Published, "published"), "private")
		a.Printf("%s\n", strings.TrimRight(fmt.Sprintf("%-8s  %-9s  %9s  %s  %s", m.Status, access, size, m.Root, prose.OneLine(p.Name)), " "))
		if p.Why != "" {
			a.Printf("  %s\n", prose.Cut(prose.OneLine(p.Why), 1000))
		}
		if p.Replaced() {
			a.Printf("  kept until the pin that replaces it is complete or removed: %s\n", p.ReplacedBy)
		}
	})
}

func endPins(a *cli.App, m pinsMessage) {
	a.Report(m, func() {
		if m.Listed == 0 {
			a.Printf("the vault has no IPFS pins\n")
			a.Say("next: %v, or %v", remedy.Command{"import", "car", "FILE"}, remedy.Command{"serve", "ipfs"})
		}
	})
	if m.Stale {
		a.Say("the newest changes may be missing, since the gateway that writes has not confirmed this list")
	}
}

func unpinCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "unpin CID|ID", Short: "remove all pins of a root, or the pin with an ID", Args: cli.Exactly(1),
		Long: "This frees nothing by itself. A gateway removes blocks that no pinned or published root has needed\n" +
			"for a week, and their space then returns as that of any deleted object.\n" +
			"Removing an unfinished or failed pin also removes the pin that it was to replace.",
		Example: "  holdfast ipfs unpin bafybei...",
		RunE: func(c *cobra.Command, args []string) error {
			name := args[0]
			if root, path, err := dag.ParsePath(name); err == nil && len(path) == 0 {
				name = root.String()
			}
			return gateways.With(c.Context(), a, true, func(client *gateway.Client) error {
				removed, err := gateway.Unpin().Do(c.Context(), client, name, gateway.Streams{})
				printRemoved(a, removed)
				return err
			})
		},
	}
}

// printRemoved tells of the named root first, and then of each root that its pins had replaced.
func printRemoved(a *cli.App, removed []gateway.Pin) {
	for len(removed) > 0 {
		first, before := removed[0], len(removed)
		removed = slices.DeleteFunc(removed, func(p gateway.Pin) bool {
			m, same := messageOf(p), ipfs.SameRoot(p.Root, first.Root)
			m.removed = true
			if same {
				a.Record(m)
			}
			return same
		})
		a.Annotatef("removed %s of %s; its blocks stay for at least a week\n", prose.Plural(before-len(removed), "pin"), first.Root)
		if first.Published {
			a.Say("it is still published, which keeps it too; to end that: %v", remedy.Command{"ipfs", "unpublish", first.Root.String()})
		}
	}
}
