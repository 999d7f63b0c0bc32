package root

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/backupcmd"
	"holdfast/cmd/holdfast/internal/bucketcmd"
	"holdfast/cmd/holdfast/internal/carrycmd"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/guardiancmd"
	"holdfast/cmd/holdfast/internal/inspectcmd"
	"holdfast/cmd/holdfast/internal/ipfscmd"
	"holdfast/cmd/holdfast/internal/jobcmd"
	"holdfast/cmd/holdfast/internal/keepcmd"
	"holdfast/cmd/holdfast/internal/labcmd"
	"holdfast/cmd/holdfast/internal/networkcmd"
	"holdfast/cmd/holdfast/internal/nodecmd"
	"holdfast/cmd/holdfast/internal/offsitecmd"
	"holdfast/cmd/holdfast/internal/recovercmd"
	"holdfast/cmd/holdfast/internal/releasecmd"
	"holdfast/cmd/holdfast/internal/restorecmd"
	"holdfast/cmd/holdfast/internal/servecmd"
	"holdfast/cmd/holdfast/internal/setupcmd"
	"holdfast/cmd/holdfast/internal/statuscmd"
	"holdfast/cmd/holdfast/internal/storecmd"
	"holdfast/cmd/holdfast/internal/vaultcmd"
	"holdfast/cmd/holdfast/internal/watchcmd"
)

// commands lists the verbs.
func commands(a *cli.App) []*cobra.Command {
	jobs := []*cobra.Command{backupcmd.BackupCommand(a), statuscmd.CheckCommand(a), keepcmd.WithKept(a, statuscmd.StatusCommand(a)), restorecmd.RestoreCommand(a), releasecmd.ForgetCommand(a), watchcmd.DrillCommand(a)}
	for _, c := range jobs {
		c.PreRun = func(*cobra.Command, []string) { a.Silent = a.Twice }
	}
	merchant := append(jobs,
		vaultCommand(a), inspectcmd.SnapshotsCommand(a), inspectcmd.LsCommand(a, recovercmd.NewRemains(a)), backupcmd.PutCommand(a), statuscmd.WhatifCommand(a), watchcmd.NewsCommand(a), watchcmd.WatchCommand(a),
		ipfscmd.WithRoots(a, statuscmd.ReceiptCommand(a)), inspectcmd.DumpCommand(a), ipfscmd.WithFiles(a, backupcmd.GetCommand(a)), recovercmd.RecoverCommand(a), guardiancmd.WithLines(a, guardiancmd.GuardianCommand(a)), releasecmd.ReleaseCommand(a),
		releasecmd.IncidentCommand(a), releasecmd.TrashCommand(a), jobcmd.DoctorCommand(a), releasecmd.TagCommand(a), releasecmd.HoldCommand(a),
	)
	merchant = append(merchant, ipfscmd.WithCAR(a, carrycmd.ImportCommand(a)))
	merchant = append(merchant, statuscmd.RepairCommand(a), carrycmd.RewriteCommand(a), carrycmd.CopyCommand(a))
	merchant = append(merchant, inspectcmd.MountCommand(a), inspectcmd.BrowseCommand(a), inspectcmd.UICommand(a))
	merchant = append(merchant, jobcmd.RunCommand(a), jobcmd.ConfigCommand(a), jobcmd.ScheduleCommand(a))
	merchant = append(merchant, inspectcmd.FindCommand(a, recovercmd.NewRemains(a)), inspectcmd.HistoryCommand(a), inspectcmd.DiffCommand(a), inspectcmd.StatsCommand(a))
	merchant = append(merchant, carrycmd.CompactCommand(a), watchcmd.LossCommand(a), offsiteCommand(a), setupcmd.Command(a))
	merchant = append(merchant, storecmd.Command(a), servecmd.ServeCommand(a, setupcmd.NewGatewayVault()), servecmd.S3Command(a, vaultcmd.PairCommand(a)), bucketcmd.Command(a),
		ipfscmd.Command(a, servecmd.TokenCommand(a), servecmd.IPFSServiceCommand(a)), ipfscmd.ExportCommand(a))
	merchant = append(merchant, resticCommands(a)...)
	for _, c := range merchant {
		a.VaultFlags(c)
	}
	return append(merchant, statuscmd.VerifyReceiptCommand(a), labcmd.DemoCommand(a), labcmd.TestnetCommand(a), servecmd.ContainerCommand(a, Execute), networkcmd.NetworkCommand(a), nodecmd.NodeCommand(a), nodecmd.OperatorCommand(a), manCommand(a), versionCommand(a))
}

// vaultCommand adds the one verb of vault that puts setup's questions.
func vaultCommand(a *cli.App) *cobra.Command {
	c := vaultcmd.VaultCommand(a)
	c.AddCommand(setupcmd.MoveCommand(a))
	return c
}

// offsiteCommand adds the one verb of offsite that is typed on the friend's machine.
func offsiteCommand(a *cli.App) *cobra.Command {
	c := offsitecmd.Command(a)
	c.AddCommand(keepcmd.Command(a))
	return c
}
