package unattended

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/offsite/destination"
	"holdfast/placement/holdings"
	"holdfast/vault/local"
)

// This file holds the rule of how the off-site copies follow a command, whichever it is.
//
// SPEC: A command that has stored data starts a run in the background when it ends, and warns if the copy is behind all the same.

// BackgroundFlag makes holdfast offsite run such a run. It then prints one line, as soon as it has its place in the queue.
const BackgroundFlag = "background"

const (
	// startTime is how long a command waits for that line. It usually takes a few milliseconds.
	startTime = 10 * time.Second
	// usualRun is how long a copy may lack the last command's data without a warning.
	usualRun = 5 * time.Minute
)

// FollowStored is called when a command has ended. It changes neither its results nor its exit code.
func FollowStored(ctx context.Context, a *cli.App) {
	for _, vault := range a.Stored.Take() {
		h, _ := cli.Home() // the vault was opened from it
		for _, name := range health.Profiles(h, vault) {
			if !destination.Any(h, name) {
				continue
			}
			if err := follow(ctx, a, h, name); err != nil {
				a.WarnAs(messages.WarnCopyBehind, "the off-site copy is behind: %s; to update it: %v", err.Error(), remedy.Command{"offsite", "run"}.With(vaultFlag(h, name)...))
			}
		}
	}
}

func vaultFlag(h local.Home, name string) []string {
	if found, err := h.Find(os.Getenv(cli.EnvVault)); err == nil && found == name {
		return nil
	}
	return []string{"--vault", name}
}

// follow returns why the copy is behind, or is likely to stay so.
func follow(ctx context.Context, a *cli.App, h local.Home, name string) error {
	p, err := h.Load(name)
	if err != nil {
		return err
	}
	book, now := destination.Open(h, p), a.Clock()
	before, err := book.NoteStored(now)
	switch {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return errors.New("the command was interrupted")
	case a.Program == "" || os.Getpid() == 1:
		return errors.New("nothing can go on after this command")
	}
	known := whyBehind(book, before, now)
	if err := startBackground(a, h, name); err != nil {
		return fmt.Errorf("its update has not started: %w", err)
	}
	SayStarted(a, "in the background")
	if known == nil && endsWithCaller(a) {
		return errors.New("its update has started, but ends with this service or container")
	}
	return known
}

// endsWithCaller reports whether what the command leaves running is likely to be killed soon. A desktop's terminal is a service too.
func endsWithCaller(a *cli.App) bool {
	return !cli.Terminal(a.Err) && (os.Getenv("INVOCATION_ID") != "" || os.Getppid() == 1)
}

// whyBehind returns nil if some copy is likely to follow. So one of two disks may be away.
func whyBehind(book destination.Book, stored, now time.Time) error {
	records, why := book.List()
	if asked, found, _ := book.Asked(); found { // status tells of a damaged note
		why = fmt.Errorf("%s could not be added yet", destination.Settings{Address: asked.Address}.Place())
	}
	for _, r := range slices.Backward(records) {
		isStuck := holdings.Copy{Complete: r.Complete}.Lacks(stored) && now.Sub(stored) > usualRun
		switch isDisk := r.Address.IsFolder(); {
		case isDisk && destination.IsAway(r.Address.Folder()):
			why = fmt.Errorf("%s is not there", r.Address)
		case isDisk && r.Failure.Cause == destination.Away: // it has come back
			return nil
		case r.Address.IsFriend() && r.Failure.Cause == destination.Away && now.Before(r.Due()): // he may be off for days
			return nil
		case r.Failure.Cause != "":
			why = fmt.Errorf("the last update of %s has failed", r.Place())
		case isStuck:
			why = fmt.Errorf("%s still lacks what was stored at %s", r.Place(), health.Moment(stored, now))
		default:
			return nil
		}
	}
	return why
}

// startBackground leaves a process that holds none of the caller's files, nor its folder, which may be about to be unmounted.
func startBackground(a *cli.App, h local.Home, name string) error {
	cmd := exec.Command(a.Program, "offsite", "run", "--"+BackgroundFlag, "--vault="+name) //nolint:noctx // it outlives this command
	if a.Up > 0 {
		cmd.Args = append(cmd.Args, fmt.Sprintf("--limit-upload=%dB", a.Up))
	}
	cmd.Dir = cli.Absolute(h.Dir)
	cmd.Env = append(os.Environ(), cli.EnvHome+"="+cmd.Dir, local.EnvCache+"="+cli.Absolute(h.Cache))
	shell.Detach(cmd)
	queued, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer queued.Close()
	read := make(chan error, 1)
	go func() {
		_, err := queued.Read(make([]byte, 1))
		read <- err
	}()
	select {
	case err = <-read:
	case <-time.After(startTime):
	}
	return errors.Join(err, cmd.Process.Release())
}
