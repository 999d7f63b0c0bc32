package root

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/backupcmd"
	"holdfast/cmd/holdfast/bucketcmd"
	"holdfast/cmd/holdfast/carrycmd"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/friendcmd"
	"holdfast/cmd/holdfast/guardiancmd"
	"holdfast/cmd/holdfast/inspectcmd"
	"holdfast/cmd/holdfast/ipfscmd"
	"holdfast/cmd/holdfast/labcmd"
	"holdfast/cmd/holdfast/networkcmd"
	"holdfast/cmd/holdfast/nodecmd"
	"holdfast/cmd/holdfast/offsitecmd"
	"holdfast/cmd/holdfast/recovercmd"
	"holdfast/cmd/holdfast/releasecmd"
	"holdfast/cmd/holdfast/restorecmd"
	"holdfast/cmd/holdfast/servecmd"
	"holdfast/cmd/holdfast/statuscmd"
	"holdfast/cmd/holdfast/vaultcmd"
	"holdfast/cmd/holdfast/watchcmd"
)

// commands lists the verbs.
func commands(a *cli.App) []*cobra.Command {
	jobs := []*cobra.Command{backupcmd.BackupCommand(a), statuscmd.CheckCommand(a), friendcmd.WithKept(a, statuscmd.StatusCommand(a)), restorecmd.RestoreCommand(a), releasecmd.ForgetCommand(a), watchcmd.DrillCommand(a)}
	for _, c := range jobs {
		c.PreRun = func(*cobra.Command, []string) { a.Silent = a.Twice }
	}
	merchant := append(jobs,
		vaultCommand(a), inspectcmd.SnapshotsCommand(a), inspectcmd.LsCommand(a, recovercmd.NewRemains(a)), backupcmd.PutCommand(a), statuscmd.WhatifCommand(a), watchcmd.NewsCommand(a), watchcmd.WatchCommand(a),
		ipfscmd.WithRoots(a, statuscmd.ReceiptCommand(a)), inspectcmd.DumpCommand(a), ipfscmd.WithFiles(a, backupcmd.GetCommand(a)), recovercmd.RecoverCommand(a), guardiancmd.WithLines(a, guardiancmd.GuardianCommand(a)), releasecmd.ReleaseCommand(a),
		releasecmd.IncidentCommand(a), releasecmd.TrashCommand(a), jobWork().DoctorCommand(a), releasecmd.TagCommand(a), releasecmd.HoldCommand(a),
	)
	merchant = append(merchant, ipfscmd.WithCAR(a, carrycmd.ImportCommand(a)))
	merchant = append(merchant, statuscmd.RepairCommand(a), carrycmd.RewriteCommand(a), carrycmd.CopyCommand(a))
	merchant = append(merchant, inspectcmd.MountCommand(a), inspectcmd.BrowseCommand(a), inspectcmd.UICommand(a))
	merchant = append(merchant, jobWork().RunCommand(a), jobWork().ConfigCommand(a), jobWork().ScheduleCommand(a))
	merchant = append(merchant, inspectcmd.FindCommand(a, recovercmd.NewRemains(a)), inspectcmd.HistoryCommand(a), inspectcmd.DiffCommand(a), inspectcmd.StatsCommand(a))
	merchant = append(merchant, carrycmd.CompactCommand(a), watchcmd.LossCommand(a), offsiteCommand(a), setupWork().Command(a))
	merchant = append(merchant, storeWork().Command(a), servecmd.ServeCommand(a, setupWork().NewGatewayVault(), offsitecmd.Update), servecmd.S3Command(a, vaultcmd.PairCommand(a)), bucketcmd.Command(a),
		ipfscmd.Command(a, servecmd.TokenCommand(a), servecmd.IPFSServiceCommand(a)), ipfscmd.ExportCommand(a))
	merchant = append(merchant, resticCommands(a)...)
	for _, c := range merchant {
		a.VaultFlags(c)
	}
	return append(merchant, statuscmd.VerifyReceiptCommand(a), labcmd.DemoCommand(a, servecmd.UpdateCopies(offsitecmd.Update).Disposable), labcmd.TestnetCommand(a), servecmd.ContainerCommand(a, Execute), networkcmd.NetworkCommand(a), nodecmd.NodeCommand(a), nodecmd.OperatorCommand(a), manCommand(a), versionCommand(a))
}

// vaultCommand adds the one verb of vault that puts setup's questions.
func vaultCommand(a *cli.App) *cobra.Command {
	c := vaultcmd.VaultCommand(a)
	c.AddCommand(setupWork().MoveCommand(a))
	return c
}

// offsiteCommand adds the one verb of offsite that is typed on the friend's machine.
func offsiteCommand(a *cli.App) *cobra.Command {
	c := offsitecmd.Command(a, vaultcmd.ReportOn)
	c.AddCommand(friendcmd.Command(a))
	return c
}
