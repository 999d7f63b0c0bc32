package backupcmd

import (
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/remedy"
	"holdfast/vault/backuprun"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// nameSmallChunks names the setting once for each job, and once for plain backups, where a person may read it.
func nameSmallChunks(a *cli.App, h local.Home, r backuprun.Result) {
	if !r.SmallChunksUnused || !a.ShowsStatus() {
		return
	}
	job, step := "", remedy.Stepf("add --small-chunks to this command")
	for _, tag := range r.Snapshot.Tags {
		if name, ok := jobs.NameInTag(tag); ok {
			job, step = name, remedy.Stepf("run: %v", remedy.Command{"config", "change", name, "--small-chunks"})
		}
	}
	if setup.NoteSmallChunksNamed(h, job) {
		a.Say("this backup has a database. %s To turn them on, %v", setup.SmallChunksOffer, step)
	}
}
