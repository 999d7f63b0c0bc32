package timer

import (
	"context"
	"fmt"
	"html"
	"os/user"
	"strings"
)

// serviceScript restarts the command: a task's own setting for that covers only a failure to start. It waits with
// ping, since timeout needs a console.
const serviceScript = `@echo off
chcp 65001 >nul
:again
%s
for %%%%c in (%s) do if %%errorlevel%%==%%%%c exit /b %%%%c
ping -n %d 127.0.0.1 >nul
goto again
`

func (tasks) serviceFiles(s Service) ([]File, error) {
	t, trigger := s.timer(), "<BootTrigger/>"
	if s.User { // only an administrator may set a task for the boot, or for every user's logon
		u, err := user.Current()
		if err != nil {
			return nil, err
		}
		trigger = "<LogonTrigger><UserId>" + html.EscapeString(u.Username) + "</UserId></LogonTrigger>"
	}
	command := strings.ReplaceAll(batchEnv(t)+batchWords(s.Args)+` >>"`+t.ownFile(".log")+`" 2>&1`, "%", "%%")
	return []File{
		{t.ownFile(".cmd"), fmt.Sprintf(serviceScript, command, numbers(append([]int{0}, s.Final...), " "), int(restartAfter.Seconds())+1)},
		taskFile(t, trigger),
	}, nil
}

func (w tasks) installService(ctx context.Context, s Service, files []File) error {
	err := w.install(ctx, s.timer(), files)
	if err == nil {
		err = call(ctx, "schtasks", "/Run", "/TN", s.Name)
	}
	return whileLoggedIn(s, err)
}

func (w tasks) removeService(ctx context.Context, s Service) error {
	_ = call(ctx, "schtasks", "/End", "/TN", s.Name) // it fails for a task that does not run
	return w.remove(ctx, s.timer())
}

func (tasks) hasService(ctx context.Context, s Service) bool { return Windows.Has(ctx, s.timer()) }
