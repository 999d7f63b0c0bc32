package carrycmd

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/jobs"
)

// adviseExcluding names the command for each job of the vault that would back up the removed files again.
// Of the flags for patterns, config change has a counterpart only for --exclude.
func adviseExcluding(a *cli.App, s *vault.Session, plan *carry.Rewrite, f backupflags.Settings) {
	patterns, err := setup.Exclusions(f.Exclude)
	if err != nil || len(slices.Concat(f.Iexclude, f.ExcludeFiles, f.Restic.IexcludeFiles)) > 0 {
		return
	}
	config, _ := jobs.Load(cmp.Or(os.Getenv(unattended.EnvConfig), filepath.Join(s.Replica.Home.Dir, jobs.FileName))) // many machines have no jobs
	for _, j := range config.Jobs {
		var flags []string
		for _, pattern := range patterns {
			if !slices.Contains(j.Values("exclude"), pattern) {
				flags = append(flags, "--add-exclude", pattern)
			}
		}
		name, _ := s.Replica.Home.Find(j.Value("vault")) // empty for a vault that this machine lacks
		isConcerned := name == s.Replica.Name() && coversRemoved(j, plan)
		if isConcerned && len(flags) > 0 {
			a.Say("to leave the files out of job %s: %v", j.Name, remedy.Command{"config", "change", j.Name}.With(flags...))
		}
	}
}

// coversRemoved reports whether a job's folders include a path that a replacement lacks.
func coversRemoved(j jobs.Job, plan *carry.Rewrite) bool {
	sources := setup.SourcesOfJob(j)
	isCovered := func(path string) bool { return sources.CheckKit(filepath.FromSlash(path)) != nil }
	return slices.ContainsFunc(plan.With(carry.Replaced), func(f *carry.Finding) bool { return slices.ContainsFunc(f.Paths, isCovered) })
}
