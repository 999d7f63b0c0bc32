package setup

import (
	"cmp"
	"fmt"
	"slices"

	"holdfast/internal/notify"
	"holdfast/recovery/resume"
	"holdfast/vault/jobs"
)

// JobsOfVault returns the jobs of the file that back up into the vault.
func (p *Plan) JobsOfVault() []jobs.Job {
	return slices.DeleteFunc(slices.Clone(p.Draft.Jobs), func(j jobs.Job) bool {
		name, _ := p.Home.Find(j.Value("vault")) // a vault that is still to be made is not found
		return cmp.Or(name, j.Value("vault"), p.Name) != p.Name
	})
}

// FindJobs sorts the paths into those that have a job, and the others.
func (p *Plan) FindJobs() (err error) {
	var rest []string
	p.JobNames, rest = Split(p.JobsOfVault(), p.Sources.Paths)
	takesAllJobs := p.Recalls && len(p.Sources.Paths) == 0
	if p.StartOver || takesAllJobs {
		p.JobNames = nil
		for _, j := range p.JobsOfVault() {
			p.JobNames = append(p.JobNames, j.Name)
		}
	}
	p.JobNames = resume.Union(p.JobNames, p.Resumed)
	p.Unlisted, err = SourcesOf(rest, p.OwnFolders())
	for _, file := range p.KitsHere() {
		p.Unlisted = p.Unlisted.WithoutKitOnOtherDisk(file)
	}
	return err
}

// RereadJobs reads holdfast.toml anew, and finds the jobs in it.
func (p *Plan) RereadJobs() (err error) {
	if p.Draft, err = jobs.OpenDraft(p.Draft.File); err != nil {
		return refuse(BadConfig, err)
	}
	return p.FindJobs()
}

// OwnJobs returns the jobs of JobNames.
func (p *Plan) OwnJobs() ([]jobs.Job, error) {
	all, err := p.Draft.Select(p.JobNames...)
	if err != nil || len(p.JobNames) == 0 { // without names, Select has returned the jobs of other vaults
		return nil, err
	}
	return all, nil
}

// NeedsJob reports whether any path lacks a job.
func (p *Plan) NeedsJob() bool { return len(p.Unlisted.Paths) > 0 }

// JobsNotify reports whether each path has a job with routes of its own.
func (p *Plan) JobsNotify() bool {
	hasAllJobs := len(p.JobNames) > 0 && !p.NeedsJob()
	lacksRoute := func(j jobs.Job) bool { return slices.Contains(p.JobNames, j.Name) && !j.NotifyConfig().HasRoute() }
	return hasAllJobs && !slices.ContainsFunc(p.Draft.Jobs, lacksRoute)
}

// CheckAdditions finds out early whether holdfast.toml can take the routes and the job that the request asks for.
func (r Run) CheckAdditions() (err error) {
	d := r.Draft
	have := r.routesOf(d.Notify.Config())
	isNew := func(wanted notify.Route) bool {
		return !slices.ContainsFunc(have, func(route notify.Route) bool { return route.Name == wanted.Name })
	}
	switch {
	case len(have) > 0 && slices.ContainsFunc(r.routesOf(r.Tell), isNew):
		return refuse(OtherRoutes, fmt.Errorf("%s says already who is told", d.File))
	case len(have) == 0 && r.Tell.HasRoute():
		d, err = d.WithNotify(r.Tell)
	}
	if err == nil && r.NeedsJob() {
		_, err = d.WithJob(r.NewJob())
	}
	if err != nil {
		return refuse(BadConfig, err)
	}
	return nil
}

// jobBase is what all new jobs have in common.
func (p *Plan) jobBase() jobs.NewJob {
	j := jobs.NewJob{Vault: p.Name}
	if p.StaysFull() {
		j.Keep = KeepFor(p.Charter)
	}
	if !p.NoSchedule {
		j.Schedule = p.Schedule
	}
	return j
}

// NewJob returns the job for the paths that have none.
func (p *Plan) NewJob() jobs.NewJob {
	j := p.jobBase()
	j.Name, j.Paths, j.Exclude = NameAfter(p.Unlisted.Paths[0], p.nameTaken), p.Unlisted.Paths, slices.Concat(p.Unlisted.Exclude, p.Exclude)
	j.IgnoreFile = p.IgnoreFile
	return j
}

func (p *Plan) nameTaken(name string) bool {
	old, known := jobs.OpenBook(p.Home.Dir).State(name, p.Now())
	isOfOtherFile := known && !old.IsFrom(p.Draft.File)
	return isOfOtherFile || slices.ContainsFunc(p.Draft.Jobs, func(j jobs.Job) bool { return j.Name == name })
}

func (p *Plan) addJobName(name string) {
	if !slices.Contains(p.JobNames, name) {
		p.JobNames = append(p.JobNames, name)
	}
}

// OffersSmallChunks reports whether the setting is off by default, and no flag has decided.
func (p *Plan) OffersSmallChunks() bool { return !p.OnStore() && !p.Given.SmallChunks }

func isSchedule(text string, want jobs.Schedule) bool {
	got, err := jobs.ParseSchedule(text)
	return err == nil && got.String() == want.String()
}

// changeFor returns the change that gives a job the exclusions and the time of this run.
func (p *Plan) changeFor(j jobs.Job) (change Change, reschedules bool) {
	if len(j.Values("command")) == 0 {
		for _, pattern := range p.Exclude {
			if !slices.Contains(j.Values("exclude"), pattern) {
				change.Exclude = append(change.Exclude, pattern)
			}
		}
		if p.IgnoreFile != "" && p.IgnoreFile != j.Value("ignore-file") {
			change.IgnoreFile = &p.IgnoreFile
		}
	}
	reschedules = p.Given.Schedule && !isSchedule(p.Schedule, j.Schedule)
	if reschedules {
		change.Schedule = p.Schedule
	}
	return change, reschedules
}

// HasBackedUp reports whether a job has succeeded in this vault and not failed since, so that setup need not run it.
func (p *Plan) HasBackedUp(j jobs.Job, state jobs.State) bool {
	hasSucceeded := !state.Succeeded.IsZero() && state.Error == "" && state.Vault == p.ID.String()
	hadVault := p.Start == StartExisting && !p.Carried
	isResumedNow := slices.Contains(p.Resumed, j.Name)
	isKept := state.Log != nil && !state.Log.Since.IsZero() && state.Log.Error == ""
	if j.HasLog() && !isKept {
		return false
	}
	return hasSucceeded && hadVault && !isResumedNow
}
