package setupcmd

import (
	"context"
	"slices"

	"holdfast/app/backup/servers"
	"holdfast/internal/system/shell"
)

// settleDumps keeps the database servers whose dump is wanted.
func (s *installer) settleDumps(ctx context.Context) (err error) {
	s.plan.Servers = slices.DeleteFunc(s.plan.Servers, func(server servers.Server) bool {
		if _, present := server.In(s.plan.JobsOfVault()); present || err != nil {
			return false
		}
		s.session.say("\n%s is running in %s. A copy of its files may not start, so it needs a job that stores a dump.", server.Product, server.Dir)
		if server.Command != nil {
			s.session.line("  %s", server.Shown())
		}
		wanted := !s.plan.NoDumps
		if s.session.asks(wanted && !s.plan.OnStore()) {
			wanted, err = s.session.confirm(ctx, "Try that, and add the job?")
		}
		return !wanted
	})
	return err
}

// serversWithoutJob looks at all processes of the machine, so tests replace it.
var serversWithoutJob = servers.WithoutJob

// nameOtherServers names the database servers of this machine that no job dumps. It connects to none of them.
func (s *installer) nameOtherServers() {
	for _, server := range serversWithoutJob(s.plan.Draft.Jobs, s.plan.Servers) {
		place := "on this machine"
		if server.Dir != "" {
			place = "in " + server.Dir
		}
		verdict := server.Product + " is running " + place + ", and is NOT backed up: no job stores a dump of it."
		if !server.MayBeReached() {
			s.session.todo("dump", verdict+` To add one, see "Back up a database" in the manual.`)
		} else {
			s.session.todo("dump", verdict+" To add one, run:", s.session.command("setup", shell.Quote(server.Dir)))
		}
	}
}
