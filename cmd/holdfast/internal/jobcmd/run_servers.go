package jobcmd

import (
	"slices"

	"holdfast/cmd/holdfast/internal/app/setup"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/internal/alarm/health"
	"holdfast/vault/jobs"
)

// noteServers names the database servers whose files a job's backup has taken, and that no job dumps. The note stands
// until the next run.
func noteServers(a *cli.App, book jobs.Book, j jobs.Job, markers setup.Markers) {
	all := []jobs.Job{j}
	if len(markers) > 0 {
		if ofFile, err := LoadJobs(j.File, nil); err == nil { // the file may have been changed since the run began
			all = ofFile
		}
	}
	servers := markers.Undumped(j, all, func(job string) bool {
		s, _ := book.State(job, a.Clock())
		return !s.Succeeded.IsZero() || slices.Contains(a.Batch, job)
	})
	for _, s := range servers {
		a.Say("%s", health.OfServer(j.Name, s))
	}
	if err := book.SetUndumped(j.Name, servers); err != nil {
		a.Warn("job %s: %v", j.Name, err)
	}
}

// dismissServers ends the notes of the servers that a changed job accepts without a dump.
func dismissServers(a *cli.App, book jobs.Book, j jobs.Job) error {
	s, _ := book.State(j.Name, a.Clock())
	return book.SetUndumped(j.Name, slices.DeleteFunc(s.Undumped, func(server jobs.Server) bool { return setup.GoesWithoutDump(j, server.Dir) }))
}
