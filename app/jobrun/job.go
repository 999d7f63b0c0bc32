package jobrun

import (
	"errors"
	"fmt"
	"io/fs"

	"holdfast/internal/errkind"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Load returns the jobs of a file that have some names, or all.
func Load(path string, names []string) (all []jobs.Job, err error) {
	config, err := jobs.Load(path)
	if err == nil {
		all, err = config.Select(names...)
	}
	hint := remedy.Stepf("correct the file, then run %v; %v lists the keys", remedy.Command{"config", "check"}, remedy.Command{"config", "--help"})
	switch {
	case err == nil:
		return all, nil
	case errors.Is(err, fs.ErrNotExist):
		hint = remedy.Stepf("create the file, or name another with --config; %v shows an example", remedy.Command{"config", "--help"})
	case errors.Is(err, jobs.ErrWritable):
		hint = remedy.Stepf("check its commands, then let only this user write to it and its folders, as with chown and chmod go-w")
	case errors.Is(err, jobs.ErrNoJob):
		hint = remedy.Stepf("name one of these; for a job that is gone: %v", remedy.Command{"schedule", "remove", "JOB"})
	}
	return nil, remedy.Fail(err, errkind.Config, hint)
}

// CheckName refuses a job whose name belongs to a job of another file.
func CheckName(book jobs.Book, j jobs.Job) error {
	if err := book.CheckName(j); err != nil {
		return remedy.Fail(fmt.Errorf("job %s: %w", j.Name, err), errkind.Config, remedy.Stepf("rename one of them"), remedy.Command{"schedule", "remove", j.Name}.Step().When("if the job has moved"))
	}
	return nil
}

// ProfileOf returns the profile of a job's vault.
func ProfileOf(h local.Home, j jobs.Job) (local.Profile, error) {
	name, err := h.Find(j.Value("vault"))
	if err != nil {
		return local.Profile{}, err
	}
	return h.Load(name)
}

// SetupOf returns what the records of a job keep of its settings.
func SetupOf(h local.Home, j jobs.Job) jobs.Setup {
	s := jobs.Setup{File: j.File, Notify: j.Notify()}
	if p, err := ProfileOf(h, j); err == nil { // otherwise the backup says why
		s.Vault = p.Vault.String()
	}
	return s
}

// AfterHookFailed is the step for a run whose after hook has failed.
func AfterHookFailed(job string) remedy.Remedy {
	return remedy.Stepf("the after hook failed; start what the job has stopped, then: %v", remedy.Command{"run", job})
}

// HookOutput returns the last lines of the first hook that has failed.
func HookOutput(err error) string {
	hook, _ := errors.AsType[shell.Failure](err)
	return notify.LastLines(hook.Script, hook.Output)
}
