package health

import (
	"slices"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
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
		remedy.Stepf("%v, or dismiss this with %v", HowToDump(s), remedy.Command{"config", "change", job, "--without-dump", s.Dir}))
	c.Key, c.Brief = job+"/"+s.Dir, lack
	return c
}

// HowToDump is the next step for a server without a dump.
func HowToDump(s jobs.Server) remedy.Remedy {
	switch {
	case s.DumpJob != "":
		return remedy.Stepf("make one with %v", remedy.Command{"run", s.DumpJob})
	case s.SetupPath != "":
		return remedy.Stepf("add a dump with %v", remedy.Command{"setup", s.SetupPath})
	}
	return remedy.Stepf("add a job that stores a dump")
}
