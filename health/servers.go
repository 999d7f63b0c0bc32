package health

import (
	"slices"

	"holdfast/internal/concern"
	"holdfast/internal/system/shell"
	"holdfast/vault/jobs"
)

func (f Facts) ofServers() (all []concern.Concern) {
	for _, s := range f.Jobs {
		for _, server := range s.Undumped {
			hasDumped := func(other jobs.State) bool { return other.Name == server.DumpJob && !other.Succeeded.IsZero() }
			if !slices.ContainsFunc(f.Jobs, hasDumped) {
				all = append(all, OfServer(s.Name, server))
			}
		}
	}
	return all
}

// OfServer is the note on a database server whose files a job stores, and that no job dumps.
func OfServer(job string, s jobs.Server) concern.Concern {
	lack := s.Product + " is running in " + s.Dir + " without a dump"
	if s.DumpJob != "" {
		lack = s.Product + " in " + s.Dir + " has no dump yet, because job " + s.DumpJob + " has never succeeded"
	}
	c := note(DumpMissing, lack+", and a copy of its files may not start",
		HowToDump(s)+", or dismiss this with holdfast config change "+job+" --without-dump "+shell.Quote(s.Dir))
	c.Key, c.Brief = job+"/"+s.Dir, lack
	return c
}

// HowToDump is the next step for a server without a dump.
func HowToDump(s jobs.Server) string {
	switch {
	case s.DumpJob != "":
		return "make one with holdfast run " + s.DumpJob
	case s.SetupPath != "":
		return "add a dump with holdfast setup " + shell.Quote(s.SetupPath)
	}
	return "add a job that stores a dump"
}
