package jobcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"holdfast/app/jobrun"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/system/workdir"
	"holdfast/ledger"
	"holdfast/vault/jobs"
)

// checkMessage is printed by config check for each job.
type checkMessage struct {
	Job   string `json:"job"`
	File  string `json:"file"`  // that defines the job
	Valid bool   `json:"valid"` // the job has no mistake
}

func (checkMessage) MessageType() string { return "config_check" }

func (w Work) configCheck(a *cli.App) *cobra.Command {
	var notify bool
	c := &cobra.Command{
		Use: "check [JOB...]", Short: "check jobs without running them", Example: "  holdfast config check --notify",
		Long: "Checks the file, each job's vault, paths and program, and its values as backup, forget and watch\n" +
			"would. It runs no hook and asks no node. Exit code 65 means that a job has a mistake, such as\n" +
			"keep rules that can never delete in its vault.",
		RunE: withJobs(a, func(c *cobra.Command, book jobs.Book, all []jobs.Job) (failed error) {
			if len(all) == 0 {
				return checkWithoutJobs(c, a, notify)
			}
			for _, j := range all {
				override(a, j, overridesOf(a, c))
				err := w.checkJob(c.Context(), a, book, j)
				if err == nil && notify {
					err = w.testRoutes(c.Context(), a, book, j)
				}
				if s, _ := book.State(j.Name, a.Clock()); err == nil {
					warnUninstalled(a, j, s)
				}
				if j.Value("command") != "" && j.Value("ignore-file") != "" {
					a.Warn("the key ignore-file has no effect: %s", storesStream(j))
				}
				failed = errors.Join(failed, err)
				a.Report(checkMessage{j.Name, j.File, err == nil}, func() {
					if err == nil {
						a.Printf("job %s is valid\n", j.Name)
					}
				})
			}
			return failed
		}),
	}
	c.Flags().BoolVar(&notify, "notify", false, "send a test message on each route")
	return c
}

func warnUninstalled(a *cli.App, j jobs.Job, s jobs.State) {
	if text, next := logMismatch(j, s); text != "" {
		a.Warn("%s; next: %v", text, next)
	}
	switch {
	case j.Schedule.String() == s.Schedule.String():
	case j.Schedule.IsZero():
		a.Warn("job %s has no schedule, but %q is still installed; next: %v", j.Name, s.Schedule, remedy.Command{"schedule", "remove", j.Name})
	default:
		a.Warn("the schedule %q of job %s is not installed; next: %v", j.Schedule, j.Name, remedy.Command{"schedule", "install", j.Name})
	}
}

func (w Work) checkJob(ctx context.Context, a *cli.App, book jobs.Book, j jobs.Job) error {
	if err := jobrun.CheckName(book, j); err != nil {
		return err
	}
	p, noVault := jobProfile(j)
	found := []error{noVault, w.checkSources(ctx, a, j), jobrun.CheckLog(j), j.NotifyConfig().Check(), j.NotifyConfig().CheckFiles()}
	var rules deleting.KeepRules
	if j.Keeps() && noVault == nil {
		var err error
		rules, err = w.keepRulesOf(a, j, p)
		found = append(found, err)
		if g, err := ledger.ReadGrant(p.Grant); len(p.Identities) == 0 || err == nil && g.Rights != ledger.Full {
			found = append(found, errors.New("keep rules need a device that may read and delete; run holdfast forget on a machine with full rights"))
		}
	}
	if err := errors.Join(found...); err != nil {
		return misconfigured(j, err)
	}
	if !j.Keeps() {
		return nil
	}
	return rules.Check(j)
}

func (w Work) checkSources(ctx context.Context, a *cli.App, j jobs.Job) (failed error) {
	dir := workdir.Dir(j.Dir())
	failed = w.CheckBackup(ctx, a, j)
	var found []error
	if command := j.Values("command"); len(command) > 0 && failed == nil { // backup looks only for a bare name
		_, err := dir.LookPath(command[0])
		found = append(found, err)
	}
	for _, path := range j.Values("paths") {
		_, err := setup.Stat(dir.Path(path))
		found = append(found, workdir.AsGiven(err, path))
	}
	for _, err := range found {
		if errors.Is(err, fs.ErrNotExist) && j.Prepares() {
			a.Warn("job %s: %v; the job fails unless its %s hook creates that", j.Name, err, firstHook(j))
			continue
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

func misconfigured(j jobs.Job, err error) error {
	return exit.WithRemedy(fmt.Errorf("job %s: %s", j.Name, jobs.Redact(err.Error())), exit.Config, remedy.Stepf("correct %s, then run %v", j.File, remedy.Command{"config", "check"}))
}

// firstHook is for a job that has a hook before its backup.
func firstHook(j jobs.Job) jobs.Hook {
	if j.Text(jobs.Mount) != "" {
		return jobs.Mount
	}
	return jobs.Before
}
