package setup

import (
	"context"
	"slices"

	"holdfast/app/backup/servers"
	"holdfast/internal/system/subpath"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/jobs"
)

const keyWithoutDump = "without-dump"

// Survey walks the sources once, for the data folders of PostgreSQL and MySQL, and for links that lead outside.
func (p *Plan) Survey(ctx context.Context) {
	var markers servers.Markers
	links := NewLinkSearch(p.Draft.Jobs)
	p.Sources.walk(ctx, p.Sources.Paths, archiver.Options{Seen: markers.Watch(), LinkOutside: links.add})
	p.Servers = nil
	for _, server := range markers.WithRecipe() {
		p.Servers = append(p.Servers, server.Reached(ctx))
	}
	excluded, _ := snapshot.Excluding(p.Exclude, nil) // they have been checked
	p.Links = slices.DeleteFunc(links.Found, func(l Link) bool { return excluded.Excludes(snapshot.PathIn(l.Path)) })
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
