package unattended

import (
	"context"
	"errors"
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/notify"
	"holdfast/internal/system/timer"
)

// fileMessage is printed by schedule install for each file of a timer, and by watch install, drill install, node service install and s3 service install with --dry-run.
type fileMessage struct {
	Unit   string `json:"unit"`
	Path   string `json:"path"` // "crontab" for lines of the crontab
	Text   string `json:"text"` // without passwords, a proxy's login and the paths of URLs
	DryRun bool   `json:"dry_run"`
}

func (fileMessage) MessageType() string { return "schedule_file" }

// Print prints what Install writes, without secrets: the output may end in a log.
func (f Flags) Print(a *cli.App, t timer.Timer) error {
	t, err := resolved(t)
	if err != nil {
		return err
	}
	files, err := f.Scheduler.Files(withoutSecrets(t))
	return errors.Join(refused(t, err), f.PrintFiles(a, t.Name, files))
}

// PrintFiles prints the files of a timer or a service.
func (f Flags) PrintFiles(a *cli.App, name string, files []timer.File) (err error) {
	for _, file := range files {
		a.Report(fileMessage{name, file.Path, file.Text, f.Dry}, func() {
			a.Printf("# %s\n", cli.FileName(file.Path))
			err = errors.Join(err, a.PrintFile(file.Text+"\n"))
		})
	}
	return err
}

func withoutSecrets(t timer.Timer) timer.Timer {
	each := func(texts []string, hide func(string) string) (out []string) {
		for _, text := range texts {
			out = append(out, hide(text))
		}
		return out
	}
	t.Args, t.Env = each(t.Args, withoutPasswords), each(t.Env, withoutLogin)
	return t
}

// withoutPasswords leaves a path as it is: only an argument of several words can be a command.
func withoutPasswords(arg string) string {
	if strings.ContainsAny(arg, " \t\n") {
		return notify.RedactCommand(arg)
	}
	return notify.Redact(arg)
}

// withoutLogin masks the login in a proxy variable. The value need not be a valid URL.
func withoutLogin(variable string) string {
	const mask = "USER:PASSWORD"
	name, value, _ := strings.Cut(variable, "=")
	at := strings.LastIndexByte(value, '@')
	if at < 0 || !strings.HasSuffix(strings.ToLower(name), "_proxy") {
		return variable
	}
	scheme, _, found := strings.Cut(value[:at], "://")
	if !found || strings.Contains(scheme, ":") {
		return name + "=" + mask + value[at:]
	}
	return name + "=" + scheme + "://" + mask + value[at:]
}

// SayDry ends a dry run.
func SayDry(a *cli.App) { a.Say("nothing was written; next: run the same command without --dry-run") }

// WarnLogout says what a user's timer needs to run unattended.
func (f Flags) WarnLogout(ctx context.Context, a *cli.App, what string) {
	switch {
	case f.User && f.Scheduler == timer.Systemd && (f.Lingers || timer.Lingers(ctx)):
	case f.User && f.Scheduler == timer.Systemd && timer.UserSystemdIsOff(ctx):
		a.WarnAs(messages.WarnNeedsLogin, "the %s does not start until an administrator runs: %s", what, timer.LingerCommand())
	case f.User && f.Scheduler == timer.Systemd:
		a.WarnAs(messages.WarnNeedsLogin, "the %s stops when you log out, unless lingering is on; to turn it on: loginctl enable-linger", what)
	case f.User && (f.Scheduler == timer.Launchd || f.Scheduler == timer.Windows):
		a.WarnAs(messages.WarnNeedsLogin, "the %s runs only while you are logged in; an administrator can install it with --user=false", what)
	}
}
