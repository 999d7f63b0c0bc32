//go:build slow

package scenario

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"holdfast/testnet/street"
)

// unprivileged is the user and group of a lone machine.
const unprivileged = 65534

// loneMachine is an empty machine with an unprivileged user, whose crontab is a plain file.
type loneMachine struct {
	t         *testing.T
	host      *street.Host
	home, bin string
}

// usersFolder makes a folder of the unprivileged user.
func usersFolder(t *testing.T, in string) string {
	dir, err := os.MkdirTemp(in, "holdfast-alone-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	must(t, os.Chown(dir, unprivileged, unprivileged))
	return dir
}

func usersPrograms(t *testing.T) string {
	bin := usersFolder(t, "/var/tmp")
	must(t, exec.Command("install", program, bin).Run())
	for name, script := range map[string]string{
		"crontab":   `if [ "$1" = -l ]; then touch ~/crontab; cat ~/crontab; else cat >~/crontab; fi`,
		"systemctl": cronRuns, "loginctl": "exit 1",
	} {
		must(t, os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
	}
	return bin
}

func newLoneMachine(t *testing.T, on *street.Street, bin string) loneMachine {
	m := loneMachine{t: t, host: on.Public(), home: usersFolder(t, "/var/tmp"), bin: bin}
	t.Cleanup(m.cutPower)
	return m
}

// run types commands, and returns the screen.
func (m loneMachine) run(commands string) string {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), longest)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-exc", commands)
	cmd.Dir = m.home
	cmd.WaitDelay = time.Minute
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: unprivileged, Gid: unprivileged}}
	cmd.Env = []string{"HOME=" + m.home, m.mark() + m.bin + ":" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true", "HOLDFAST_GRACE=off"}
	screen, err := m.host.Run(cmd)
	m.t.Logf("%s", screen)
	must(m.t, err)
	return string(screen)
}

// mark begins a variable that all processes of the machine inherit, and no others.
func (m loneMachine) mark() string { return "PATH=" + m.home + ":" }

// cutPower kills all processes of the machine.
func (m loneMachine) cutPower() {
	wait(m.t, "the machine is off", func() bool {
		files, _ := filepath.Glob("/proc/[0-9]*/environ")
		off := true
		for _, file := range files {
			if env, _ := os.ReadFile(file); bytes.Contains(env, []byte(m.mark())) {
				pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended
				off = false
			}
		}
		return off
	})
}

// boot does what cron does.
func (m loneMachine) boot() {
	m.run(`sed -n 's/^@reboot //p' crontab | while read -r line; do sh -c "$line" >/dev/null 2>&1 & done`)
}

func (m loneMachine) awaitSeats(running int) {
	m.run(fmt.Sprintf(`set +x; until [ "$(holdfast store list | grep -c 'is running')" = %d ]; do sleep 0.5; done`, running))
}
