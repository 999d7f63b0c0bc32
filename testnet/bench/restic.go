package bench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

const resticPassword = "RESTIC_PASSWORD=bench" //nolint:gosec // it guards generated data

// restic is the restic that is installed, with repositories in a folder on this disk. Nil is
// none, with which nothing is measured.
type restic struct {
	program, dir string
	server       string   // the URL under which the repositories are instead; may be empty
	env          []string // for that server
	repositories int
}

// restic looks for restic, and makes a new repository.
func (r *round) restic(ctx context.Context) (*restic, error) {
	if r.rival == nil {
		program := r.findPeer("restic")
		if program == "" {
			return nil, nil
		}
		r.rival = &restic{program: program, dir: filepath.Join(r.dir, "restic")}
	}
	return r.rival, r.rival.begin(ctx)
}

// begin makes another repository, which the commands after it use.
func (c *restic) begin(ctx context.Context) error {
	if c == nil {
		return nil
	}
	c.repositories++
	return c.run(ctx, "init")
}

// forget empties its cache.
func (c *restic) forget() error {
	if c == nil {
		return nil
	}
	return removeTree(filepath.Join(c.dir, "cache"))
}

func (c *restic) run(ctx context.Context, args ...string) error {
	if c == nil {
		return nil
	}
	_, err := c.cost(ctx, args...)
	return err
}

// measure notes what a command takes, beside the sample of the same work.
func (c *restic) measure(ctx context.Context, r *round, s sample, args ...string) (err error) {
	if c == nil {
		return nil
	}
	settle()
	s.op = "restic: " + s.op
	if s.client, err = c.cost(ctx, args...); err == nil {
		r.note(s)
	}
	return err
}

// restore measures a restore until it is on the disk, where holdfast's is when it ends.
func (c *restic) restore(ctx context.Context, r *round, s sample, args ...string) (err error) {
	if c == nil {
		return nil
	}
	target := filepath.Join(r.dir, "restic-restored")
	defer removeTree(target)
	settle()
	s.op = "restic: " + s.op
	if s.client, err = c.cost(ctx, append(args, "--target", target)...); err != nil {
		return err
	}
	ended := time.Now()
	settle()
	s.client.seconds += time.Since(ended).Seconds()
	r.note(s)
	return nil
}

func (c *restic) cost(ctx context.Context, args ...string) (cost, error) {
	env := append(os.Environ(), resticPassword, "RESTIC_CACHE_DIR="+filepath.Join(c.dir, "cache"),
		"RESTIC_REPOSITORY="+cmp.Or(c.server, c.dir+string(filepath.Separator))+fmt.Sprint(c.repositories))
	return peerCost(ctx, c.program, append(env, c.env...), args...)
}

// peerCost runs a command of another program to its end.
func peerCost(ctx context.Context, program string, env []string, args ...string) (cost, error) {
	return commandCost(ctx, peerCommand(ctx, program, env, args...))
}

// peerCommand prepares a command that is interrupted when the context ends.
func peerCommand(ctx context.Context, program string, env []string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Env, cmd.WaitDelay = env, endPatience
	return cmd
}

// commandCost runs a prepared command to its end.
func commandCost(ctx context.Context, cmd *exec.Cmd) (cost, error) {
	name := filepath.Base(cmd.Path) + " " + cmd.Args[1]
	var said bytes.Buffer
	cmd.Stderr = &said
	begun := time.Now()
	if err := cmd.Start(); err != nil {
		return cost{}, fmt.Errorf("run %s: %w", name, err)
	}
	peak := watchPeak(cmd.Process.Pid)
	err := cmd.Wait()
	took := time.Since(begun)
	if err != nil {
		return cost{}, fmt.Errorf("run %s: %w: %s", name, errors.Join(err, ctx.Err()), strings.TrimSpace(said.String()))
	}
	return cost{seconds: took.Seconds(), cpu: cpuOf(cmd.ProcessState), memory: peak(cmd.ProcessState)}, nil
}
