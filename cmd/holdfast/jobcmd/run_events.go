package jobcmd

import (
	"context"

	"holdfast/app/jobrun"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
)

// runMessage is printed by run at its end.
type runMessage struct {
	announce.JobMessage
	Code int `json:"code"` // the exit code
}

func (runMessage) MessageType() string { return "job" }

func (r jobRun) show(event jobrun.Event) {
	switch e := event.(type) {
	case jobrun.Began:
		r.follow(e.Job)
	case jobrun.Succeeded:
		e.State.Log = nil // its service has yet to take up the new base
		if len(r.a.Caption) == 0 {
			r.a.Say("%s", health.JobText(e.State))
		}
	case jobrun.Copying:
		unattended.SayStarted(r.a, "now")
	case jobrun.Ended:
		m := runMessage{JobMessage: announce.JobMessageOf(e.State)}
		if e.Err != nil {
			m.Code = exit.Explain(e.Err).Exit.Code
		}
		r.a.Record(m)
	case jobrun.Listed:
		listJobs(r.a, e.States)
	default:
		thisstore.Show(r.a, e)
	}
}

// follow has the commands of a job send their warnings on its routes, and note what its keep rules cannot delete.
func (r jobRun) follow(j jobs.Job) {
	r.a.Forward = func(ctx context.Context, vault ident.CID, all []news.News) {
		if err := r.work.ForwardEnds(ctx, r.a, j.Name, vault, unattended.RoutesOf(jobSetup(j)), all); err != nil {
			r.a.WarnAs(messages.WarnNotSent, "job %s: send a warning: %v", j.Name, err)
		}
	}
	r.a.Stranded = func(ids []string) { r.work.runner(r.a, r.book).NoteStranded(j, ids) }
	if j.Prepares() { // it may leave a program running
		r.a.ShareTerminal()
	}
}
