package jobcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/cmd/holdfast/watchcmd"
	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/failure"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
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

// jobEvent is a job's alarm, or without one its recovery.
func jobEvent(s jobs.State) notify.Message {
	host := cli.Hostname()
	m := jobEventMessage{s.Alarm(), "job_" + string(s.Result()), host, true, cli.Time(s.Now), announce.JobMessageOf(s), unattended.OriginOf(s.Vault)}
	if alarms := health.OfJobs([]jobs.State{s}); len(alarms) > 0 {
		m.Message = host + ": " + alarms[0].String()
	} else {
		m.ID, m.Kind, m.Open = fmt.Sprintf("job_recovered/%s/%d", s.Name, s.Ended.UnixMilli()), "job_recovered", false
		m.Message = host + ": RECOVERED: " + health.JobText(s)
	}
	return m.Wrap(m.Kind, m.Open, m.Message, m)
}

// withCurrentRoutes prefers the routes in a job's file to the stored ones. A job whose record names no file is looked up in config.
func withCurrentRoutes(s jobs.State, config string) jobs.State {
	if current, unread := LoadJobs(cmp.Or(s.File, config), []string{s.Name}); unread == nil {
		s.File, s.Notify = current[0].File, current[0].Notify()
	}
	return s
}

// describeFailure returns failureText for the vault of a run.
func describeFailure(a *cli.App) func(error) string {
	return func(failed error) string {
		store := a.Situation()
		return a.Sprintf("%v", failureText(failed, store.Alone || store.Elsewhere))
	}
}

// failureText is what the alarm says of a failed run. Neither an interruption nor a long error hides a failed after hook.
// The owner of a store reads of its disks.
func failureText(failed error, isStore bool) remedy.Remedy {
	e, reword := exit.Explain(failed), failure.Reword
	subject, unreached := subjectOf(e.Exit), "the vault's operators cannot be reached"
	if isStore {
		reword, unreached = failure.RewordForDisks, "the store cannot be reached"
	}
	namesCause := errors.As(failed, new(diagnosis.FolderError)) || denial.In(failed)
	lacksDisks := isStore && e.Exit == exit.Network && !namesCause
	if lacksDisks {
		subject, e.Hint = "too few disks can take a backup now", remedy.Planf("see what they need with %v", remedy.Command{"status"})
	}
	text := failure.Shorten(prose.Gist(reword(e.Message, failed)), 2000)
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
	for _, cause := range slices.Compact([]string{cmp.Or(notify.Cause(failed), hookOutput(failed)), hookOutput(after)}) {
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

// findDiskAdvice returns adviceText for a failure that a faulty folder of the store has caused.
func findDiskAdvice(a *cli.App) func(error) string {
	return func(failed error) string {
		if !errors.As(failed, new(diagnosis.FolderError)) || !a.Situation().HasFault() {
			return ""
		}
		return a.Sprintf("%v", adviceText(failed, exit.Explain(failed).Hint))
	}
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

// hookOutput returns the last lines of the first hook that has failed.
func hookOutput(err error) string {
	hook, _ := errors.AsType[shell.Failure](err)
	return notify.LastLines(hook.Script, hook.Output)
}

// sendersOf returns a function for each route of a job's alarm or recovery. A monitor learns of the recovery by ping-success.
func sendersOf(ctx context.Context, s jobs.State) map[string]func() error {
	routes := unattended.RoutesOf(s.Setup)
	if url := s.Notify.PingFailure; url != "" && s.Alarm() != "" {
		routes = append(routes, notify.PingRoute(url))
	}
	senders := map[string]func() error{}
	for _, r := range routes {
		senders[r.Name] = func() error { return r.Send(ctx, jobEvent(s)) }
	}
	return senders
}

// tellUnrecorded sends the alarm of a run that cannot be recorded, as when its name belongs to another file.
func tellUnrecorded(ctx context.Context, a *cli.App, j jobs.Job, failure error) {
	now := a.Clock()
	s := jobs.State{Name: j.Name, Now: now, Setup: jobSetup(j), Runs: jobs.Runs{Started: now, Ended: now, Error: prose.OneLine(failure.Error())}}
	for _, send := range sendersOf(ctx, s) {
		if err := send(); err != nil {
			a.WarnAs(messages.WarnNotSent, "send the alarm of job %s: %v", j.Name, err)
		}
	}
}

// tellJob sends a job's alarm, or its end, where that was not sent yet.
func tellJob(ctx context.Context, book jobs.Book, s jobs.State) error {
	senders := sendersOf(ctx, s)
	maps.DeleteFunc(senders, func(route string, _ func() error) bool { return health.OnlyEmptied(s) && knowsOfLoss(route, s) })
	if err := book.Tell(s, senders); err != nil {
		return fmt.Errorf("send the alarm of job %s: %w", s.Name, err)
	}
	if err := book.TellRecovery(s, senders); err != nil {
		return fmt.Errorf("announce the recovery of job %s: %w", s.Name, err)
	}
	return nil
}

// knowsOfLoss reports whether a route has a standing alarm about a loss from after the job's last success.
func knowsOfLoss(route string, s jobs.State) bool {
	h, noHome := cli.Home()
	vault, noVault := ident.ParseCID(s.Vault)
	if noHome != nil || noVault != nil {
		return false
	}
	teller := concern.Teller{File: string(news.Watched(h, vault)) + "-told"}
	return teller.HasTold(route, lossalarm.SuddenLoss, s.Succeeded)
}

// forwardFor returns what sends the warnings of a backup on its job's routes, each once.
func forwardFor(a *cli.App, j jobs.Job) func(context.Context, ident.CID, []news.News) {
	return func(ctx context.Context, vault ident.CID, all []news.News) {
		if err := watchcmd.ForwardEnds(ctx, a, j.Name, vault, unattended.RoutesOf(jobSetup(j)), all); err != nil {
			a.WarnAs(messages.WarnNotSent, "job %s: send a warning: %v", j.Name, err)
		}
	}
}

// newsRoutes are those of the [notify] at the top of a job's file, or else the job's own.
func newsRoutes(book jobs.Book, s jobs.Setup) []notify.Route {
	if shared, _ := book.Shared(s.File); shared.Notify.Config().HasRoute() { // a broken file has its own alarm
		return unattended.RoutesOf(shared)
	}
	return unattended.RoutesOf(s)
}

// forwardNews sends the requests, charter changes and drill alarms of the jobs' vaults. A vault that
// cannot be reached is a warning; the error is that of the routes.
func forwardNews(ctx context.Context, a *cli.App, book jobs.Book, all ...jobs.State) (failed error) {
	routes := newsRoutesByVault(book, all)
	for _, vault := range slices.Sorted(maps.Keys(routes)) {
		if _, isAway := thisstore.UnmountedBy(a, vault); !isAway {
			_, err := forwardNewsOf(ctx, a, vault, routes[vault])
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// checkVaults is forwardNews for the hourly check, which lets a store sleep.
func checkVaults(ctx context.Context, a *cli.App, book jobs.Book, all []jobs.State) (failed error) {
	routes := newsRoutesByVault(book, all)
	for _, vault := range slices.Sorted(maps.Keys(routes)) {
		check := thisstore.BeginCheck(a, "jobs", vault)
		if check.SparesSleep(ctx) {
			continue
		}
		isSeen, err := forwardNewsOf(ctx, a, vault, routes[vault])
		if isSeen && err == nil {
			check.Done()
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

func newsRoutesByVault(book jobs.Book, all []jobs.State) map[string][]notify.Route {
	routes := map[string][]notify.Route{}
	for _, s := range all {
		routes[s.Vault] = unattended.AddRoutes(routes[s.Vault], newsRoutes(book, s.Setup))
	}
	return routes
}

func forwardNewsOf(ctx context.Context, a *cli.App, vault string, routes []notify.Route) (isSeen bool, _ error) {
	unseen, err := watchcmd.ForwardNews(ctx, a, vault, routes)
	if unseen != nil {
		a.Warn("%v", unseen)
	}
	return unseen == nil && ctx.Err() == nil, err
}

// routesToTest returns a job's routes, its monitor's log, and the routes of its vault's news.
func routesToTest(a *cli.App, book jobs.Book, j jobs.Job) []notify.Route {
	routes, untested := j.NotifyConfig().TestRoutes(unattended.ShellFor(j.File))
	for _, url := range untested {
		a.Say("job %s: %s is not called: the monitor would take a test for a result", j.Name, url)
	}
	return unattended.AddRoutes(routes, newsRoutes(book, jobSetup(j)))
}

func testRoutes(ctx context.Context, a *cli.App, book jobs.Book, j jobs.Job) error {
	routes := routesToTest(a, book, j)
	if len(routes) == 0 {
		return misconfigured(j, errors.New("notify has no exec, webhook or mail to test"))
	}
	if err := unattended.SendTest(ctx, a, routes, unattended.TestMessage(jobSetup(j).Vault, j.Name)); err != nil {
		return misconfigured(j, err)
	}
	return nil
}

// testInstalledRoutes sends one test message on each route, however many jobs share it.
func testInstalledRoutes(ctx context.Context, a *cli.App, book jobs.Book, all []jobs.Job) {
	var tested []notify.Route
	for _, j := range all {
		before := len(tested)
		tested = unattended.AddRoutes(tested, routesToTest(a, book, j))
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

// pingJob calls one of a job's ping URLs. A monitor that is down does not fail the backup.
func pingJob(ctx context.Context, a *cli.App, j jobs.Job, key string) {
	if url := j.Value(key); url != "" {
		if err := notify.PingRoute(url).Send(ctx, notify.Message{}); err != nil {
			a.Warn("job %s: %s: %v", j.Name, key, err)
		}
	}
}
