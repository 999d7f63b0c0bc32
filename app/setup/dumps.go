package setup

import (
	"context"
	"slices"

	"holdfast/app/backup/servers"
	"holdfast/internal/system/subpath"
	"holdfast/snapshot/archiver"
	"holdfast/vault/jobs"
)

const keyWithoutDump = "without-dump"

// FindServers walks the sources for the data folders of PostgreSQL and MySQL.
func FindServers(ctx context.Context, s Sources) []servers.Server {
	var markers servers.Markers
	s.walk(ctx, s.Paths, archiver.Options{Seen: markers.Watch()})
	return markers.WithRecipe()
}

// DumpJob returns the job that stores a server's dump, with the vault, schedule and keep rules of another.
func DumpJob(s servers.Server, like jobs.NewJob, taken func(name string) bool) jobs.NewJob {
	name := NameAfter(s.Product, taken)
	return jobs.NewJob{Name: name, Vault: like.Vault, Command: s.Command, StdinName: name + ".sql", Schedule: like.Schedule, Keep: like.Keep}
}

// GoesWithoutDump reports whether a job accepts that the database at a path has no dump.
func GoesWithoutDump(j jobs.Job, path string) bool {
	return slices.ContainsFunc(j.AbsolutePaths(keyWithoutDump), func(accepted string) bool {
		_, inside := subpath.Within(accepted, path)
		return inside
	})
}
