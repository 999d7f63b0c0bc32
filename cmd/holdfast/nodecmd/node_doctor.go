package nodecmd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/identity"
)

func nodeDoctor(a *cli.App) *cobra.Command {
	var dir string
	var notify bool
	c := &cobra.Command{
		Use: "doctor", Short: "check a node's clock, disk, limits, ports, certificate and reachability", Args: cli.Exactly(0),
		Long: "Checks for common problems and suggests a fix for each. If the node is running, up to three\n" +
			"other nodes try to connect to it. Exits with 0 if the node can work, and with 1 otherwise.\n" +
			"On a machine that has a store and no node, it checks the store's seats.",
		Example: "  holdfast node doctor",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if err := identity.CheckNoMove(dir); err != nil {
				return PrintFindings(a, []node.Finding{node.Finding{Check: "running", Result: node.Bad, Text: err.Error()}.With(remedy.Stepf("%v", exit.Explain(err).Hint))})
			}
			if l, isStore := storeInPlaceOf(dir); isStore {
				return examineStore(c.Context(), a, l)
			}
			found, err := examineNode(c.Context(), dir)
			if err != nil {
				return err
			}
			found = append(found, examineService(c.Context(), dir)...)
			if notify {
				found = append(found, node.ExamineRoutes(c.Context(), dir)...)
			}
			return PrintFindings(a, found)
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVar(&notify, "notify", false, "also send a test message on each route of [notify] in node.toml")
	return c
}

// examineNode asks the node itself, or looks into its folder if it does not run.
func examineNode(ctx context.Context, dir string) ([]node.Finding, error) {
	found, err := node.Doctor(ctx, dir)
	if errors.Is(err, node.ErrNotRunning) {
		return node.Examine(ctx, dir, time.Now())
	}
	return found, err
}

var errUnwell = errors.New("the node has a problem that keeps it from working")

func PrintFindings(a *cli.App, found []node.Finding) error {
	worst := node.Worst(found)
	for i, f := range found {
		found[i] = f.With(stepOf(f.Remedy, f.Hint).Each(a.Hints.Complete))
	}
	a.Record(doctorMessage{Result: worst, Checks: found})
	for _, f := range found {
		thisnode.PrintDiagnosis(a, f)
	}
	switch worst {
	case node.Bad:
		return exit.WithRemedy(errUnwell, exit.Failed, remedy.Stepf("fix the checks marked bad above, then run %v again", remedy.Command{"node", "doctor"}))
	case node.Dubious:
		a.Say("the node can work; see the warnings above")
	default:
		a.Say("%s", goodVerdict(found))
	}
	return nil
}

// goodVerdict is for findings without a problem. What could not be checked is not healthy.
func goodVerdict(found []node.Finding) string {
	var unchecked []string
	for _, f := range found {
		if f.Result == node.Skipped && !slices.Contains(unchecked, f.Check) {
			unchecked = append(unchecked, f.Check)
		}
	}
	if len(unchecked) > 0 {
		return "no problem was found, but these could not be checked: " + strings.Join(unchecked, ", ")
	}
	return "the node is healthy; nothing to do"
}

// stepOf returns the step of a node's finding or alert. A node of the last release sends only its words.
func stepOf(step remedy.Remedy, words string) remedy.Remedy {
	if step.IsZero() {
		return remedy.Remedy{Text: words}
	}
	return step
}
