package timer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"

	"holdfast/internal/system/shell"
)

// supervisor is the script that does for cron what the other schedulers do themselves. It waits for its children
// in the background, because a shell runs no trap while a command is in the foreground.
const supervisor = `umask 077
cd /
exec </dev/null >>%s 2>&1
echo $$ >%s
trap 'kill "$!" 2>/dev/null; wait; exit 0' TERM
while [ -e "$0" ]; do
	%s &
	wait "$!"
	case $? in %s) exit ;; esac
	sleep %d &
	wait "$!"
done
`

func (cron) serviceFiles(s Service) ([]File, error) {
	t, args := s.timer(), s.Args
	if s.Account != "" {
		script := `exec setpriv --reuid="$0" --regid="$(id -g "$0")" --init-groups "$@"` // unlike su, it passes signals on
		args = append([]string{"/bin/sh", "-c", script, s.Account}, args...)
	}
	return []File{
		{t.ownFile(".sh"), exports(s.Env) + fmt.Sprintf(supervisor, shell.Quote(t.ownFile(".log")), shell.Quote(t.ownFile(".pid")),
			shell.Words(args...), numbers(append([]int{0}, s.Final...), "|"), int(restartAfter.Seconds()))},
		{"crontab", "@reboot " + CronCommand("/bin/sh", t.ownFile(".sh")) + " # " + s.Name + "\n"},
	}, nil
}

// installService starts the script itself, since cron does that only at the next boot.
func (cron) installService(ctx context.Context, s Service, files []File) error {
	if err := write(0o700, files[0]); err != nil {
		return err
	}
	if runningScript(ctx, s) == nil {
		if err := startScript(s); err != nil {
			return err
		}
	}
	if err := replaceLines(ctx, s.timer(), files[1].Text); err != nil {
		return fmt.Errorf("%w; install cron or allow its use, and install the service again (%w)", ErrNotLasting, err)
	}
	return nil
}

func startScript(s Service) error {
	t := s.timer()
	cmd := exec.Command("/bin/sh", t.ownFile(".sh"))
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")} // the rest may hold secrets, and is gone after a reboot
	detach(cmd)
	if err := cmd.Start(); err != nil {
		return err
	}
	err := write(0o700, File{t.ownFile(".pid"), fmt.Sprintln(cmd.Process.Pid)}) // the script may not have come so far
	return errors.Join(err, cmd.Process.Release())
}

// runningScript returns the process of a service's script; nil if there is none. The number in the file may have
// passed to another program, so its command line is compared.
func runningScript(ctx context.Context, s Service) *os.Process {
	text, _ := os.ReadFile(s.timer().ownFile(".pid")) // without it no script has started
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || pid <= 1 {
		return nil
	}
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	line := strings.ReplaceAll(string(raw), "\x00", " ")
	if err != nil {
		line, _ = tool(ctx, "", "ps", "-ww", "-o", "args=", "-p", strconv.Itoa(pid)) // it fails for a process that has ended
	}
	if !strings.Contains(line, "/bin/sh "+s.timer().ownFile(".sh")) {
		return nil
	}
	p, _ := os.FindProcess(pid) // nil if it has just ended
	return p
}

func (c cron) removeService(ctx context.Context, s Service) error {
	if err := c.remove(ctx, s.timer()); err != nil {
		return err
	}
	if p := runningScript(ctx, s); p != nil {
		if err := p.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return err
		}
	}
	return removeFiles(s.timer().ownFile(".pid"))
}

func (cron) hasService(ctx context.Context, s Service) bool { return Cron.Has(ctx, s.timer()) }
