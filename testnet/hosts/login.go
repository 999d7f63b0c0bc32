package hosts

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"time"

	"holdfast/internal/system/shell"
)

// Root is the administrator of every host.
const Root = "root"

// ssh logs in from the host's own loopback, which also works behind a router.
func (h *Host) ssh(user, commands string, input io.Reader) (screen string, _ error) {
	ctx, cancel := context.WithTimeout(h.t.Context(), patience)
	defer cancel()
	args := []string{"-F", "none", "-i", h.image.key()}
	for _, option := range []string{
		"IdentitiesOnly=yes", "IdentityAgent=none", "BatchMode=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=ERROR",
	} {
		args = append(args, "-o", option)
	}
	cmd := exec.CommandContext(ctx, "ssh", append(args, user+"@127.0.0.1", shell.Words("bash", "-lec", commands))...)
	cmd.Stdin = input
	out, err := h.Line.Run(cmd)
	return string(out), errors.Join(err, ctx.Err())
}

// Try logs in, types commands up to the first that fails, and logs out. It returns the screen and the exit code.
func (h *Host) Try(user, commands string) (screen string, code int) {
	h.t.Helper()
	screen, err := h.ssh(user, commands, nil)
	h.t.Logf("%s@%s$ %s\n%s", user, h.name, commands, screen)
	if exited, ok := errors.AsType[*exec.ExitError](err); ok && exited.Exited() {
		return screen, exited.ExitCode()
	}
	h.must(err)
	return screen, 0
}

// Run is Try for commands that must succeed.
func (h *Host) Run(user, commands string) (screen string) {
	h.t.Helper()
	screen, code := h.Try(user, commands)
	if code != 0 {
		h.t.Fatalf("%s: exit code %d", h.name, code)
	}
	return screen
}

// Await repeats commands as root until they succeed. No other user logs in for that.
func (h *Host) Await(condition string) {
	h.t.Helper()
	limit := time.After(patience)
	for {
		screen, err := h.ssh(Root, "until ("+condition+"); do sleep 0.5; done", nil)
		if err == nil {
			return
		}
		select {
		case <-h.power.off:
			h.t.Fatalf("%s is off:\n%s", h.name, h.console())
		case <-limit:
			h.t.Fatalf("%s: still false: %s: %v\n%s", h.name, condition, err, screen)
		case <-time.After(time.Second / 2): // sshd may not listen yet
		}
	}
}

// AddUser makes an ordinary user, who has no sudo and owns some more folders.
func (h *Host) AddUser(name string, folders ...string) {
	h.t.Helper()
	commands := shell.Words("useradd", "--create-home", "--shell", "/bin/bash", "--password", "*", name)
	for _, dir := range folders {
		commands += "\n" + shell.Words("install", "-d", "-o", name, "-g", name, dir)
	}
	h.Run(Root, commands)
}

// Put copies a file of this machine to the host, where every user may read it.
func (h *Host) Put(file, path string) {
	h.t.Helper()
	f, err := os.Open(file)
	h.must(err)
	defer f.Close()
	if screen, err := h.ssh(Root, "umask 022; cat >"+shell.Quote(path), f); err != nil {
		h.t.Fatalf("copy %s to %s: %v\n%s", file, h.name, err, screen)
	}
}
