package root

import (
	"holdfast/cmd/holdfast/backupcmd"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/jobcmd"
	"holdfast/cmd/holdfast/offsitecmd"
	"holdfast/cmd/holdfast/releasecmd"
	"holdfast/cmd/holdfast/servecmd"
	"holdfast/cmd/holdfast/setupcmd"
	"holdfast/cmd/holdfast/storecmd"
	"holdfast/cmd/holdfast/vaultcmd"
	"holdfast/cmd/holdfast/watchcmd"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// This file gives each command the work of other commands that it runs. No command's package imports another's.

func jobWork() jobcmd.Work {
	readRules := func(a *cli.App, j jobs.Job, p local.Profile) (jobcmd.KeepRules, error) {
		return releasecmd.ReadJobRules(a, j, p)
	}
	return jobcmd.Work{
		Backup: backupcmd.ForJob, CheckBackup: backupcmd.CheckJob, ReadRules: readRules, UpdateCopies: offsitecmd.Update,
		ForwardNews: watchcmd.ForwardNews, ForwardEnds: watchcmd.ForwardEnds,
	}
}

func setupWork() setupcmd.Work {
	return setupcmd.Work{
		RunJob: jobWork().Run, ChangeJob: jobWork().Change, InstallJobs: jobcmd.InstallJobs, HasTimer: jobcmd.HasTimer,
		EnsureDrill: watchcmd.EnsureDrill, AddCopy: offsitecmd.Add, InstallGateway: servecmd.InstallGateway,
		NoteKit: vaultcmd.NoteKit, Inherit: vaultcmd.Inherit, Revoke: vaultcmd.Revoke,
	}
}

func storeWork() storecmd.Work {
	return storecmd.Work{ReportOn: vaultcmd.ReportOn, MoveAgain: setupWork().MoveAgain}
}
