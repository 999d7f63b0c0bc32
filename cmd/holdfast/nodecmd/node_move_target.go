package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/shell"
	"holdfast/node/relocate"
)

const usualProgram = "holdfast"

// moveTarget is where a node moves.
type moveTarget struct {
	host    string // empty for a folder of this machine
	dir     string // empty for the usual folder of the host's user
	program string
	options []string // of ssh
	volumes map[string]string
}

// target reads --to as scp does, except that a bare name is a host.
func (m *moveFlags) target() (t moveTarget, err error) {
	t = moveTarget{program: m.program, volumes: map[string]string{}}
	afterAddress := 0
	if first, _, _ := strings.Cut(m.to, ":"); strings.Contains(first, "[") { // an IPv6 address stands in brackets
		afterAddress = strings.Index(m.to, "]") + 1
	}
	host, dir, _ := strings.Cut(m.to[afterAddress:], ":")
	host = strings.NewReplacer("[", "", "]", "").Replace(m.to[:afterAddress] + host)
	switch {
	case filepath.VolumeName(m.to) != "", strings.ContainsAny(host, `/\`), strings.HasPrefix(host, "."):
		t.dir = cli.Absolute(m.to)
	case host == "" || strings.HasPrefix(host, "-") || strings.ContainsAny(host, " \t\n"):
		return t, exit.BadValuef("to", "%q is not HOST, HOST:FOLDER or a folder's path", m.to)
	default:
		t.host, t.dir = host, strings.TrimPrefix(dir, "~/") // ssh begins in the user's home
	}
	for _, v := range m.volumes {
		name, path, _ := strings.Cut(v, "=")
		if path == "" {
			return t, exit.BadValuef("volume", "%q is not NAME=PATH", v)
		}
		if t.host == "" {
			path = cli.Absolute(path)
		}
		t.volumes[name] = path
	}
	return t, nil
}

// command returns a step of the move as the new machine's shell reads it.
func (t moveTarget) command(step string) string {
	line := t.program + " node move " + step
	if t.dir != "" {
		line += " --dir " + shell.Quote(t.dir)
	}
	return line
}

// moveIn returns the last step as it is typed on this machine.
func (t moveTarget) moveIn() string {
	if t.host == "" {
		return t.command("--in")
	}
	line := t.command("--in")
	if words := strings.Fields(line); shell.Words(words...) != line { // it must survive two shells
		line = shell.Quote(line)
	}
	return "ssh " + shell.Words(t.sshArgs()...) + " " + line
}

func (t moveTarget) sshArgs(command ...string) []string {
	return slices.Concat(t.options, []string{t.host}, command)
}

// sshOptions overrides what ssh's configuration has for logins to a host: a terminal would alter the stream, and
// RemoteCommand allows no other command. It adds nothing else, since older clients and wrappers may lack an option.
func sshOptions(ctx context.Context, host string) (options []string) {
	show := exec.CommandContext(ctx, "ssh", "-G", host)
	show.WaitDelay = time.Second
	config, err := show.Output()
	if err != nil {
		return nil // the connection reports any fault that matters
	}
	for line := range strings.Lines(string(config)) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), " "); {
		case key == "requesttty" && value == "force":
			options = append(options, "-T")
		case key == "remotecommand":
			options = append(options, "-o", "RemoteCommand=none")
		}
	}
	return options
}

// moveLink is a stream to the new folder's end of a move.
type moveLink struct {
	in   io.Reader
	out  io.WriteCloser
	wait func() error
}

// close returns when the other end has finished, and so has given its folder free.
func (l moveLink) close() error { return errors.Join(l.out.Close(), l.wait()) }

func (t moveTarget) dial(ctx context.Context, a *cli.App, from string) (l moveLink, err error) {
	if t.host == "" {
		if err := relocate.CheckApart(from, append(slices.Collect(maps.Values(t.volumes)), t.dir)...); err != nil {
			return l, err
		}
		return receiveHere(ctx, t.dir)
	}
	ssh := exec.CommandContext(ctx, "ssh", t.sshArgs(t.command("--receive"))...)
	ssh.Stderr, ssh.WaitDelay, l.wait = a.Err, time.Second, ssh.Wait
	if l.out, err = ssh.StdinPipe(); err != nil {
		return l, err
	}
	if l.in, err = ssh.StdoutPipe(); err != nil {
		return l, err
	}
	if err := ssh.Start(); err != nil {
		return l, exit.WithHint(fmt.Errorf("reach %s: %w", t.host, err), exit.Failed, "install ssh; or mount the new disk here, and give --to the path of a folder on it")
	}
	return l, nil
}

// receiveHere uses the system's pipes, whose buffers let the receiver refuse while the sender writes.
func receiveHere(ctx context.Context, dir string) (moveLink, error) {
	requests, out, err := os.Pipe()
	if err != nil {
		return moveLink{}, err
	}
	in, replies, err := os.Pipe()
	if err != nil {
		return moveLink{}, errors.Join(err, requests.Close(), out.Close())
	}
	done := make(chan error)
	go func() {
		done <- errors.Join(relocate.Receive(ctx, dir, requests, replies), requests.Close(), replies.Close())
	}()
	return moveLink{in, out, func() error { return errors.Join(in.Close(), <-done) }}, nil
}

// explain names what can keep the two ends from talking.
func (t moveTarget) explain(ctx context.Context, err error) error {
	isLink := errors.Is(err, relocate.ErrCut) || errors.Is(err, relocate.ErrStream)
	switch {
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	case !isLink || t.host == "":
		return err
	}
	return exit.WithHint(fmt.Errorf("copy to %s: %w", t.host, err), exit.Network,
		"run the same command again; ssh must reach that machine, print nothing of its own, and find this version of the program there; --remote-program says how to run it")
}
