package setupcmd

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/app/backup/servers"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/system/shell"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

// settleDumps keeps the database servers whose dump is wanted.
func (s *session) settleDumps(ctx context.Context) (err error) {
	s.servers = slices.DeleteFunc(s.servers, func(server servers.Server) bool {
		if _, present := server.In(s.jobsOfVault()); present || err != nil {
			return false
		}
		s.say("\n%s is running in %s. A copy of its files may not start, so it needs a job that stores a dump.", server.Product, server.Dir)
		if server.Command != nil {
			s.line("  %s", strings.Join(server.Command, " "))
		}
		wanted := !s.noDumps
		if s.asks(wanted && !s.onStore()) {
			wanted, err = s.confirm(ctx, "Try that, and add the job?")
		}
		return !wanted
	})
	return err
}

// dumpStep adds a job for each server whose dump works. It runs like the job of the folders.
func (s *session) dumpStep(ctx context.Context) error {
	for _, server := range s.servers {
		if name, present := server.In(s.jobsOfVault()); present {
			s.step("dump", statePresent, "Job %s stores a dump of %s.", name, server.Product)
			s.addJobName(name)
			s.endNotesOf(server.Dir)
			continue
		}
		err := unattended.AsTimer(func() (err error) {
			server, err = server.Try(ctx, filepath.Dir(s.draft.File))
			return err
		})
		if err != nil {
			s.failed("dump", server.Product+" in "+server.Dir+" is NOT backed up safely, because its dump has failed", err)
			if server.Obstacle == nil {
				s.say("The dump was tried as a timer will run it, without this shell's own variables. A password belongs in %s.", server.LoginFile)
			}
			s.todo("dump", "Or write a job for "+server.Product+" from a recipe of the manual, or run setup with --no-dumps.")
			continue
		}
		j := setup.DumpJob(server, s.jobBase(), s.nameTaken)
		if err := s.save(s.draft.WithJob(j)); err != nil {
			return err
		}
		s.addJobName(j.Name)
		s.endNotesOf(server.Dir)
		s.step("dump", stateDone, "Job %s stores a dump of %s as %s.", j.Name, server.Product, j.StdinName)
		s.say("The dump leaves out %s.", server.Lacks())
	}
	return nil
}

// endNotesOf ends the jobs' notes that the server in a folder has no dump.
func (s *session) endNotesOf(dir string) {
	book := jobs.OpenBook(s.home.Dir)
	isIt := func(server jobs.Server) bool { return server.Dir == dir }
	for _, job := range book.Look(s.Clock()) {
		if slices.ContainsFunc(job.Undumped, isIt) {
			_ = book.SetUndumped(job.Name, slices.DeleteFunc(job.Undumped, isIt)) // the job's next run writes it again
		}
	}
}

// serversWithoutJob looks at all processes of the machine, so tests replace it.
var serversWithoutJob = servers.WithoutJob

// nameOtherServers names the database servers of this machine that no job dumps. It connects to none of them.
func (s *session) nameOtherServers() {
	for _, server := range serversWithoutJob(s.draft.Jobs, s.servers) {
		place := "on this machine"
		if server.Dir != "" {
			place = "in " + server.Dir
		}
		verdict := server.Product + " is running " + place + ", and is NOT backed up: no job stores a dump of it."
		if server.Command == nil {
			s.todo("dump", verdict+` To add one, see "Back up a database" in the manual.`)
		} else {
			s.todo("dump", verdict+" To add one, run:", s.command("setup", shell.Quote(server.Dir)))
		}
	}
}

func (s *session) addJobName(name string) {
	if !slices.Contains(s.jobNames, name) {
		s.jobNames = append(s.jobNames, name)
	}
}

// offersSmallChunks reports whether the setting is off by default, and no flag has decided.
func (s *session) offersSmallChunks() bool { return !s.onStore() && !s.given(setup.SmallChunksKey) }

// smallChunksStep writes the setting into the jobs if a flag or a person has chosen it. Otherwise it offers it once for
// each job with a database. It puts no question, so the answers of a script keep their meaning.
func (s *session) smallChunksStep() error {
	isChosen := s.smallChunks || s.given(setup.SmallChunksKey)
	var edits []jobs.Edit
	var commands []string
	for _, j := range s.jobsOfVault() {
		switch {
		case !slices.Contains(s.jobNames, j.Name):
		case isChosen:
			edits = append(edits, jobs.Edit{Job: j.Name, Key: setup.SmallChunksKey, Values: []string{strconv.FormatBool(s.smallChunks)}})
		case s.couldUseSmallChunks(j) && setup.NoteSmallChunksNamed(s.home, j.Name):
			commands = append(commands, s.command("config", "change", j.Name, "--"+setup.SmallChunksKey))
		}
	}
	if len(commands) > 0 && !s.summarizes {
		s.say("Setup has found a database. %s To turn them on, run:", setup.SmallChunksOffer)
		for _, command := range commands {
			s.line("  %s", command)
		}
	}
	if len(edits) == 0 {
		return nil
	}
	return s.save(s.draft.WithEdits(edits...))
}

// couldUseSmallChunks reports whether a job has a database and lacks the setting, and a person reads the offer.
func (s *session) couldUseSmallChunks(j jobs.Job) bool {
	if !s.offersSmallChunks() || j.Value(setup.SmallChunksKey) != "" || s.JSON || s.Quiet {
		return false
	}
	if command := j.Values("command"); len(command) > 0 {
		_, isDump := settings.DumpOf(command)
		return isDump
	}
	return s.hasSQL
}
