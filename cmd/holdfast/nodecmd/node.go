package nodecmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
)

func NodeCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "node", Short: "set up and run a storage node",
		Example: "  holdfast node init --operator operator.key --capacity 500GB \\\n    --zone rack-1 --listen /ip4/0.0.0.0/tcp/4710 --bootstrap ADDR\n  holdfast node service install\n  holdfast node status",
	}
	c.AddCommand(nodeInit(a), nodeRun(a), nodeStatus(a), nodeUsage(a), nodeScrub(a), nodeResume(a), nodeVolume(a),
		nodeRequest(a), nodeCertificate(a), nodeAllow(a), nodePause(a), nodeDoctor(a), nodeAddress(a), nodeHostName(a),
		nodeMail(a), nodeService(a), nodeRestart(a), nodeCanStop(a), nodeDrain(a), nodeMove(a), nodeLeave(a), nodeSaveKeys(a))
	c.AddCommand(newExportCommand(a), newEvictCommand(a, func(dir string) bool {
		_, isStore := storeInPlaceOf(dir)
		return isStore
	}))
	return exit.AboutNodes(cli.Group(c))
}
