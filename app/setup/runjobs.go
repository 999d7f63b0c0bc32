package setup

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"

	"holdfast/app/backup/servers"
	"holdfast/internal/notify"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

// Notify saves new routes only after they have taken a test message, so a mistyped one can be given again.
func (r Run) Notify(ctx context.Context) error {
	routes, isNew := r.Draft.Notify.Config(), false
	if !routes.HasRoute() {
		routes, isNew = r.Tell, true
	}
	all := r.routesOf(routes)
	switch {
	case len(all) == 0 && r.JobsNotify():
		r.Show(RoutesInJobs{})
		return nil
	case len(all) == 0:
		r.Show(RoutesMissing{})
		return nil
	case !isNew && !r.NeedsJob():
		r.Show(RoutesPresent{all})
		return nil
	}
	if err := r.Commands.SendTest(ctx, all); err != nil {
		r.Show(RoutesFailed{Config: routes, IsNew: isNew, Err: err})
		return ctx.Err()
	}
	if isNew {
		if routes.SMTP == notify.DefaultSMTP {
			routes.SMTP = ""
		}
		if err := r.Save(r.Draft.WithNotify(routes)); err != nil {
			return err
		}
	}
	r.Show(RoutesTested{all})
	return nil
}

// routesOf returns routes as the jobs of the plan's file would use them.
func (r Run) routesOf(c notify.Config) []notify.Route {
	return c.Routes(jobs.AlarmShell(r.Draft.File, r.Home.Dir))
}

// Jobs changes the jobs of the paths, and adds those for the other paths and for the dumps.
func (r Run) Jobs(ctx context.Context) error {
	for _, name := range r.JobNames {
		if err := r.changeJob(ctx, name); err != nil {
			return err
		}
	}
	if err := r.addJobs(); err != nil {
		return err
	}
	if err := r.addDumps(ctx); err != nil {
		return err
	}
	return r.setSmallChunks()
}

// changeJob brings a job of an earlier run in line with the request.
func (r Run) changeJob(ctx context.Context, name string) error {
	found, err := r.Draft.Select(name)
	if err != nil {
		return err
	}
	change, reschedules := r.changeFor(found[0])
	if len(change.Exclude) == 0 && change.IgnoreFile == nil && !reschedules {
		if !slices.Contains(r.Resumed, name) {
			r.Show(JobKept{name})
		}
		return nil
	}
	if err := r.Commands.ChangeJob(ctx, found[0], change); err != nil {
		r.Show(JobNotChanged{name, err})
		return ctx.Err()
	}
	if r.Draft, err = jobs.OpenDraft(r.Draft.File); err != nil {
		return refuse(BadConfig, err)
	}
	r.Show(JobChanged{name, change, reschedules})
	return nil
}

func (r Run) addJobs() error {
	for _, j := range r.Successor().Heirs() {
		if err := r.Save(j.add(r.Draft)); err != nil {
			return err
		}
		r.JobNames = append(r.JobNames, j.Name)
		r.Show(JobAdded{j})
	}
	return nil
}

// addDumps adds a job for each server whose dump works. It runs like the job of the folders.
func (r Run) addDumps(ctx context.Context) error {
	for _, server := range r.Servers {
		if name, present := server.In(r.JobsOfVault()); present {
			r.Show(DumpPresent{name, server})
			r.addJobName(name)
			r.endNotesOf(server.Dir)
			continue
		}
		tried, err := r.tryDump(ctx, server)
		if err != nil {
			r.Show(DumpFailed{tried, err})
			continue
		}
		j := DumpJob(tried, r.jobBase(), r.nameTaken)
		if err := r.Save(r.Draft.WithJob(j)); err != nil {
			return err
		}
		r.addJobName(j.Name)
		r.endNotesOf(tried.Dir)
		r.Show(DumpAdded{j, tried})
	}
	return nil
}

// tryDump runs a server's dump as a timer would, and returns the server with the command that has worked.
func (r Run) tryDump(ctx context.Context, server servers.Server) (servers.Server, error) {
	err := r.Commands.AsTimer(func() (err error) {
		server, err = server.Try(ctx, filepath.Dir(r.Draft.File))
		return err
	})
	return server, err
}

// endNotesOf ends the jobs' notes that the server in a folder has no dump.
func (r Run) endNotesOf(dir string) {
	book := jobs.OpenBook(r.Home.Dir)
	isIt := func(server jobs.Server) bool { return server.Dir == dir }
	for _, job := range book.Look(r.Now()) {
		if slices.ContainsFunc(job.Undumped, isIt) {
			_ = book.SetUndumped(job.Name, slices.DeleteFunc(job.Undumped, isIt)) // the job's next run writes it again
		}
	}
}

// setSmallChunks writes the setting into the jobs if a flag or a person has chosen it. Otherwise it offers it once for
// each job with a database. It puts no question, so the answers of a script keep their meaning.
func (r Run) setSmallChunks() error {
	isChosen := r.SmallChunks || r.Given.SmallChunks
	var edits []jobs.Edit
	var offered []string
	for _, j := range r.JobsOfVault() {
		switch {
		case !slices.Contains(r.JobNames, j.Name):
		case isChosen:
			edits = append(edits, jobs.Edit{Job: j.Name, Key: SmallChunksKey, Values: []string{strconv.FormatBool(r.SmallChunks)}})
		case r.couldUseSmallChunks(j) && NoteSmallChunksNamed(r.Home, j.Name):
			offered = append(offered, j.Name)
		}
	}
	if len(offered) > 0 {
		r.Show(SmallChunksUnused{offered})
	}
	if len(edits) == 0 {
		return nil
	}
	return r.Save(r.Draft.WithEdits(edits...))
}

// couldUseSmallChunks reports whether a job has a database and lacks the setting, and a person reads the offer.
func (r Run) couldUseSmallChunks(j jobs.Job) bool {
	if !r.OffersSmallChunks() || j.Value(SmallChunksKey) != "" || !r.Watched {
		return false
	}
	if command := j.Values("command"); len(command) > 0 {
		_, isDump := settings.DumpOf(command)
		return isDump
	}
	return r.HasSQL
}
