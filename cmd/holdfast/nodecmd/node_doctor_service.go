package nodecmd

import (
	"context"
	"os"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/timeralarm"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/node"
)

// examineService checks that a node's service can start, and that the node runs this program.
// These are warnings: a node can work without its service.
func examineService(ctx context.Context, dir string) (found []node.Finding) {
	warn := func(text string, hint remedy.Remedy) {
		found = append(found, node.Finding{Check: "service", Result: node.Dubious, Text: text}.With(hint))
	}
	h, homeless := cli.Home()
	own, err := thisnode.ServiceOf(dir, os.Geteuid() != 0)
	if homeless == nil && err == nil {
		units := slices.DeleteFunc(timeralarm.Installed(h.Dir), func(u timer.Unit) bool { return u.Name != own.Name })
		for _, t := range timeralarm.Examine(ctx, units) {
			warn(t.Text(), t.Next)
		}
		repairs, _ := unattended.Repairs(ctx) // it needs no more than ServiceOf
		for _, r := range repairs {
			if r.Name == own.Name && !r.Broken {
				warn("the service starts "+r.Program+", which differs from this program", timeralarm.RepairCommand().Step())
			}
		}
	}
	if unattended.RunsEarlierProgram(node.PID(dir)) {
		warn("the node still runs the program from before an upgrade", remedy.Command{"node", "restart"}.Step())
	}
	return found
}
