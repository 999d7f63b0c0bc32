package web

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"time"

	"holdfast/health"
	"holdfast/vault/jobs"
)

type jobsView struct {
	Jobs   []jobView
	File   string
	Unread phrase // that the file cannot be read; zero if it can
	Why    string // in the words of the parser
}

type jobView struct {
	jobs.State
	Mark  mark
	Paths []string
	Edits []link
	Next  time.Time // zero without an installed schedule
	Why   string    // of its alarm, in English
	Log   []jobs.Logged
	Task  *taskView // its last run from this page

	mayUnmount bool
}

// recordedJobs returns the jobs that have run or are installed, and may be of a vault.
func (s *Server) recordedJobs(v *vaultState) []jobs.State {
	p, unread := s.cfg.Home.Load(v.name)
	return slices.DeleteFunc(jobs.OpenBook(s.cfg.Home.Dir).Look(s.now()), func(j jobs.State) bool {
		return unread == nil && j.Vault != "" && j.Vault != p.Vault.String()
	})
}

// loadJobs reads the jobs file, which may be missing or empty.
func (s *Server) loadJobs() (jobs.Config, error) {
	config, err := jobs.Load(s.cfg.JobsFile)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, jobs.ErrEmpty) {
		return config, nil
	}
	return config, err
}

func (s *Server) sayJobsUnread(err error) phrase {
	if mistake, ok := errors.AsType[jobs.FileError](err); ok && mistake.Line > 0 {
		return say("jobs_unread_line", "file", s.cfg.JobsFile, "line", mistake.Line)
	}
	return say("jobs_unread", "file", s.cfg.JobsFile)
}

// jobsOf adds the jobs of the file that have not run yet.
func (s *Server) jobsOf(v *vaultState) jobsView {
	view := jobsView{File: s.cfg.JobsFile}
	for _, j := range s.recordedJobs(v) {
		view.Jobs = append(view.Jobs, s.jobViewOf(j))
	}
	config, err := s.loadJobs()
	if err != nil {
		view.Unread, view.Why = s.sayJobsUnread(err), foreign(err.Error())
	}
	for _, j := range config.Jobs {
		i := slices.IndexFunc(view.Jobs, func(known jobView) bool { return known.Name == j.Name })
		if name, unknown := s.cfg.Home.Find(j.Value("vault")); i < 0 && (unknown != nil || name == v.name) {
			i, view.Jobs = len(view.Jobs), append(view.Jobs, s.jobViewOf(jobs.State{Name: j.Name, Now: s.now(), Setup: jobs.Setup{File: j.File}}))
		}
		if i >= 0 {
			view.Jobs[i].Paths = slices.Concat(j.Values("paths"), j.Values("stdin-name"))
			view.Jobs[i].mayUnmount = j.CleansUp()
			view.Jobs[i].Edits = jobButtons(v, j)
		}
	}
	slices.SortFunc(view.Jobs, func(a, b jobView) int { return cmp.Compare(a.Name, b.Name) })
	return view
}

func (s *Server) jobViewOf(j jobs.State) jobView {
	view := jobView{State: j, Mark: mark{still, say("job_" + string(j.Result()))}, Why: cmp.Or(causeOf(j.Unread), health.JobError(j)), Task: s.task(taskKey{"job", j.Name})}
	view.Log = jobs.OpenBook(s.cfg.Home.Dir).Log(j.Name)
	if view.Task != nil && j.Started.After(view.Task.ended) && !view.Task.Running { // a later run has its own result
		view.Task = nil
	}
	if view.Task != nil { // each job on that page shows its own failure
		view.Task.Result.Also = slices.DeleteFunc(view.Task.Result.Also, func(c concern) bool { return c.Text.Key == "concern_job_failed" })
	}
	view.Open = j.Open || view.Task != nil && view.Task.Running
	switch {
	case j.Alarm() != "":
		view.Mark.Tone = bad
	case view.Open:
		view.Mark.Word = say("job_running")
	case view.Task != nil:
		view.Mark.Tone = view.Task.Result.Tone
	case j.Result() == jobs.OK:
		view.Mark.Tone = sound
	}
	if !j.Schedule.IsZero() {
		view.Next = j.Due()
	}
	return view
}

func (s *Server) showJobs(w http.ResponseWriter, r *http.Request, v *vaultState) {
	p := vaultPage(v, "jobs", "jobs", s.jobsOf(v))
	p.Live = liveQuick
	s.render(w, r, p)
}

// startJobs runs the jobs that a form names, one after the other.
func (s *Server) startJobs(w http.ResponseWriter, r *http.Request, v *vaultState) {
	_ = r.ParseForm() // a form that cannot be read names no job
	named := slices.DeleteFunc(s.jobsOf(v).Jobs, func(j jobView) bool { return !slices.Contains(r.PostForm["job"], j.Name) })
	if len(named) == 0 {
		s.refuse(w, r, http.StatusNotFound, say("no_such_job"), nil)
		return
	}
	for _, j := range named {
		t := &task{view: taskView{Title: say("job_run")}, vault: v}
		s.start(taskKey{"job", j.Name}, t, func(ctx context.Context) concern { return s.runJob(ctx, t, j) })
	}
	http.Redirect(w, r, v.url+"/jobs", http.StatusSeeOther)
}

func (s *Server) runJob(ctx context.Context, t *task, j jobView) concern {
	t.vault.backingUp.Lock()
	defer t.vault.backingUp.Unlock()
	if ctx.Err() != nil { // the server ends, and waits only for a job that has begun
		return concern{}
	}
	defer t.vault.changed()
	if j.mayUnmount && s.usesStore(t.vault) {
		defer s.lendStore()()
	}
	if heard, err := s.converse(t, "", "run", "--config="+cmp.Or(j.File, s.cfg.JobsFile), "--", j.Name); err != nil {
		return failed(t, heard, say("job_run_failed"), err)
	}
	return concern{Tone: sound, Text: say("job_run_done")}
}
