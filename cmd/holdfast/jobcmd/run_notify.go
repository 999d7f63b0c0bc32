package jobcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/failure"
	"holdfast/vault/jobs"
)

// jobEventMessage is sent on a route by run and schedule check, for a job's alarm and for its end.
type jobEventMessage struct {
	ID   string   `json:"id"`            // of the alarm
	Kind string   `json:"kind"`          // job_failed, job_missed, job_unknown or job_recovered
	Who  string   `json:"who"`           // the machine
	Open bool     `json:"open"`          // false for job_recovered
	Time cli.Time `json:"time,omitzero"` // of the event
	announce.JobMessage
	unattended.Origin
}

func (jobEventMessage) MessageType() string { return "news" }

// alarmOf is a job's alarm, or without one its recovery.
func alarmOf(s jobs.State) notify.Message {
	host := cli.Hostname()
	m := jobEventMessage{s.Alarm(), "job_" + string(s.Result()), host, true, cli.Time(s.Now), announce.JobMessageOf(s), unattended.OriginOf(s.Vault)}
	if alarms := health.OfJobs([]jobs.State{s}); len(alarms) > 0 {
		m.Message = host + ": " + alarms[0].String()
	} else {
		m.ID, m.Kind, m.Open = fmt.Sprintf("job_recovered/%s/%d", s.Name, max(s.Ended.UnixMilli(), s.LogHeard.UnixMilli())), "job_recovered", false
		m.Message = host + ": RECOVERED: " + health.JobText(s)
	}
	return m.Wrap(m.Kind, m.Open, m.Message, m)
}

// describe words a failure for the vault of a run. It has disk advice if a faulty folder of the store is the cause.
func (r jobRun) describe(failed error) jobs.Failure {
	store, explained := r.a.Situation(), exit.Explain(failed)
	words := jobs.Failure{Text: r.a.Sprintf("%v", failureText(failed, store.Alone || store.Elsewhere)), ExitName: explained.Exit.Name}
	if errors.As(failed, new(diagnosis.FolderError)) && store.HasFault() {
		words.DiskAdvice = r.a.Sprintf("%v", adviceText(failed, explained.Hint))
	}
	return words
}

// failureText is what the alarm says of a failed run. Neither an interruption nor a long error hides a failed after hook.
// The owner of a store reads of its disks.
func failureText(failed error, isStore bool) remedy.Remedy {
	e := exit.Explain(failed)
	subject, unreached := subjectOf(e.Exit), "the vault's operators cannot be reached"
	if isStore {
		unreached = "the store cannot be reached"
	}
	namesCause := errors.As(failed, new(diagnosis.FolderError)) || denial.In(failed)
	lacksDisks := isStore && e.Exit == exit.Network && !namesCause
	if lacksDisks {
		subject, e.Hint = "too few disks can take a backup now", remedy.Planf("see what they need with %v", remedy.Command{"status"})
	}
	text := failure.Shorten(prose.Gist(e.Message), 2000)
	switch {
	case errors.As(failed, new(diagnosis.FolderError)): // it names the cause
	case errors.Is(failed, poll.ErrNetwork) && errors.Is(failed, p2p.ErrUnreachable) && !denial.In(failed): // the run's log has the addresses that were tried
		text = unreached
	case lacksDisks: // the run's log has each step that has failed
		text = subject
	case subject != "":
		text = subject + "; " + text
	}
	after, afterFailed := errors.AsType[jobs.AfterError](failed)
	if afterFailed && !strings.Contains(text, prose.OneLine(after.Error())) {
		text += "; " + prose.OneLine(after.Error())
	}
	for _, cause := range slices.Compact([]string{cmp.Or(notify.Cause(failed), jobrun.HookOutput(failed)), jobrun.HookOutput(after)}) {
		if cause != "" {
			text += "; " + cause
		}
	}
	return adviceText(failed, e.Hint).After(text)
}

// adviceText ends failureText with what must be done before another run can succeed. It may be empty.
func adviceText(failed error, hint remedy.Plan) remedy.Remedy {
	if stuck := (diagnosis.StuckError{}); errors.As(failed, &stuck) {
		return remedy.Stepf("; %v", stuck.Plan())
	}
	isNeeded := subjectOf(exit.Explain(failed).Exit) != "" || isWorthAlarm(failed)
	return wholeHint(failed, hint).After(health.FirstStep).OnlyIf(isNeeded)
}

// subjectOf says in the owner's words why a run has failed, where its error names only a step of a protocol.
func subjectOf(k exit.Kind) string {
	switch k {
	case exit.Network:
		return "too few of the vault's operators can take a backup now"
	case exit.Full:
		return "there is no space left for the backup"
	case exit.NoRight:
		return "this machine lacks the right to do it"
	case exit.OutOfReach:
		return "some of the vault's data is out of reach"
	case exit.Lost:
		return "some of the vault's data is lost"
	}
	return ""
}

// routesToTest returns a job's routes, its monitor's log, and the routes of its vault's news.
func (w Work) routesToTest(a *cli.App, book jobs.Book, j jobs.Job) []notify.Route {
	routes, untested := j.NotifyConfig().TestRoutes(unattended.ShellFor(j.File))
	for _, url := range untested {
		a.Say("job %s: %s is not called: the monitor would take a test for a result", j.Name, url)
	}
	return notify.AddRoutes(routes, w.runner(a, book).NewsRoutes(jobSetup(j)))
}

func (w Work) testRoutes(ctx context.Context, a *cli.App, book jobs.Book, j jobs.Job) error {
	routes := w.routesToTest(a, book, j)
	if len(routes) == 0 {
		return misconfigured(j, errors.New("notify has no exec, webhook or mail to test"))
	}
	if err := unattended.SendTest(ctx, a, routes, unattended.TestMessage(jobSetup(j).Vault, j.Name)); err != nil {
		return misconfigured(j, err)
	}
	return nil
}

// testInstalledRoutes sends one test message on each route, however many jobs share it.
func (w Work) testInstalledRoutes(ctx context.Context, a *cli.App, book jobs.Book, all []jobs.Job) {
	var tested []notify.Route
	for _, j := range all {
		before := len(tested)
		tested = notify.AddRoutes(tested, w.routesToTest(a, book, j))
		unattended.TestInstalled(ctx, a, tested[before:], unattended.TestMessage(jobSetup(j).Vault, j.Name), a.Sprintf("%v", remedy.Command{"config", "check", "--notify"}))
	}
}

// checkWithoutJobs is config check for a file that has only [notify].
func checkWithoutJobs(c *cobra.Command, a *cli.App, test bool) error {
	f, err := FindJobs(c)
	if err != nil {
		return err
	}
	s, err := f.Book.Shared(f.Config)
	if err == nil && !s.Notify.Config().HasRoute() {
		err = errors.New("there is no job, and [notify] has no exec, webhook or mail")
	}
	if err = errors.Join(err, s.Notify.Config().CheckFiles()); err == nil && test {
		err = unattended.SendTest(c.Context(), a, unattended.RoutesOf(s), unattended.TestMessage("", ""))
	}
	if err != nil {
		return exit.WithRemedy(err, exit.Config, remedy.Stepf("correct %s, then run %v", f.Config, remedy.Command{"config", "check"}))
	}
	a.Say("[notify] is valid; the file has no job, so requests to delete reach it only through a watch: %v", remedy.Command{"watch", "install"})
	return nil
}
