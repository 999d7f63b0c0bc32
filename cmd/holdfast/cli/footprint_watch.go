package cli

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/health"
	"holdfast/internal/bg"
	"holdfast/internal/prose"
	"holdfast/internal/system/memory"
)

// WatchMemory tells of trouble with memory.
type WatchMemory struct {
	Dir  string // where running commands keep their notes
	Warn func(format string, args ...any)
}

// Need warns if the limit is below what a command is stated to need.
func (w WatchMemory) Need(needed int64) {
	if b := memory.Current(); b.Limit > 0 && b.Limit < needed {
		w.Warn("%s is %s, and this command needs %s; it may be slow or be killed",
			prose.Mark(b.IsSet, memory.Env)+prose.Mark(!b.IsSet, "the memory limit"), prose.FormatSize(b.Limit), prose.FormatSize(needed))
	}
}

// TellKills warns of each command that has kept its note here, and was lately killed for memory.
func (w WatchMemory) TellKills() {
	for _, k := range (memory.Notes{Dir: w.Dir}).Kills(time.Now()) {
		w.tellKill(k)
	}
}

func (w WatchMemory) tellKill(k memory.Kill) {
	w.Warn("`holdfast %s`, started at %s, was killed %s; give it more, or set %s to what other programs leave free",
		k.Command, health.Moment(k.Started, time.Now()), k.Cause, memory.Env)
}

// Run runs a command with a note, from which a later one learns if it is killed for memory. It tells of
// the same command's last kill, and of the kills that happen meanwhile, such as that of the store.
//
// SPEC: The next run of that command and `holdfast status` then say so, until the command has succeeded or a week has passed.
func (w WatchMemory) Run(ctx context.Context, command string, run func() error) error {
	notes := memory.Notes{Dir: w.Dir}
	before := notes.Kills(time.Now())
	same := slices.IndexFunc(before, func(k memory.Kill) bool { return k.Command == command })
	if same >= 0 {
		w.tellKill(before[same])
	}
	end := keepNote(ctx, notes, command)
	err := run()
	end()
	for _, k := range notes.Kills(time.Now()) {
		if !slices.ContainsFunc(before, func(known memory.Kill) bool { return known.File == k.File }) {
			w.tellKill(k)
		}
	}
	if err == nil && same >= 0 {
		before[same].Forget()
	}
	return err
}

// keepNote tries again until the folder exists, which setup and recover make only on their way.
func keepNote(ctx context.Context, notes memory.Notes, command string) (end func()) {
	started := time.Now()
	remove, err := notes.Begin(command, started)
	if err == nil {
		return remove
	}
	ctx, cancel := context.WithCancel(ctx)
	loop := bg.NewLoop("note the command", time.Second/2, func(context.Context) error {
		if err != nil {
			remove, err = notes.Begin(command, started)
		}
		if err == nil || time.Since(started) > time.Hour { // a service may have a folder that it cannot write to
			cancel()
		}
		return nil
	})
	var trying sync.WaitGroup
	trying.Go(func() { _ = loop.Run(ctx) }) // it ends only with ctx
	return func() {
		cancel()
		if trying.Wait(); err == nil {
			remove()
		}
	}
}
