package jobcmd

import (
	"slices"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/jobs"
)

// dismissServers ends the notes of the servers that a changed job accepts without a dump.
func dismissServers(a *cli.App, book jobs.Book, j jobs.Job) error {
	s, _ := book.State(j.Name, a.Clock())
	return book.SetUndumped(j.Name, slices.DeleteFunc(s.Undumped, func(server jobs.Server) bool { return setup.GoesWithoutDump(j, server.Dir) }))
}
