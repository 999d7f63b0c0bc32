package shell

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// Undo is a hook that has to run because another one will, such as the start of a service that is about to be
// stopped. From Owe until Run has returned, no signal that can be caught ends this process. On Unix, a second
// process runs the hook if this one crashes or is killed.
type Undo struct {
	hook    Hook
	standby standby
	release func()
}

// Owe begins an Undo; the caller must call Run or Drop. The hook's variables are for the case that this process dies.
// The context ends at the first signal, and lasts beyond Run without one.
func Owe(ctx context.Context, h Hook) (context.Context, *Undo) {
	ctx, cancel := context.WithCancel(ctx)
	signalled, stop := signal.NotifyContext(context.Background(), AndHangup(os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT)...)
	unlink, undo := context.AfterFunc(signalled, cancel), OutliveOutput()
	return ctx, &Undo{h, startStandby(h), func() { undo(); unlink(); stop() }}
}

// Do runs the hook that is to be undone. If this process dies meanwhile, the hook is killed first: it would
// otherwise stop the service after that has been started.
func (u *Undo) Do(ctx context.Context, h Hook) error {
	defer u.standby.killFirst(0)
	return h.run(h.command(ctx, false), u.standby.killFirst)
}

// Run runs the hook out of the reach of Ctrl-C. If a signal stops it all the same, as one to all processes of
// a service does, it runs once more.
func (u *Undo) Run(ctx context.Context, env []string) error {
	defer u.release()
	defer u.standby.leave()
	h := u.hook
	h.Env = env
	return h.runShielded(ctx, func(int) { u.standby.dismiss() })
}

// RunPart runs another hook as Run would, and leaves the Undo owed. It is for a caller that takes the hook's steps
// itself, and then calls Drop in place of Run.
func (u *Undo) RunPart(ctx context.Context, h Hook) error { return h.runShielded(ctx, func(int) {}) }

// Drop ends the Undo without running its hook.
func (u *Undo) Drop() {
	u.standby.dismiss()
	u.release()
}

func (h Hook) runShielded(ctx context.Context, started func(pid int)) error {
	c := h.command(ctx, true)
	err := h.run(c, started)
	if ctx.Err() == nil && c.ProcessState != nil && askedToStop(c.ProcessState) {
		err = h.run(h.command(ctx, true), func(int) {})
	}
	return err
}
