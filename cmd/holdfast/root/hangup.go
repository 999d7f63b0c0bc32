package root

import (
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
)

// isService reports whether a command, with its parsed flags, is meant to run unattended until it is stopped.
// Commands such as ui and mount are not. They open files to one person, and have to end with that person's session.
func isService(c *cobra.Command) bool {
	isOn := func(flag string) bool { return c.Flag(flag).Value.String() == "true" }
	switch cli.VerbPath(c) {
	case "serve s3", "serve ipfs", "node run", "store run":
		return true
	case "run":
		return isOn("follow")
	case "watch":
		return !isOn("once")
	case "offsite keep":
		return isOn("serve")
	}
	return false
}

// withHangupRule lets the services below c survive SIGHUP, if they start without a terminal.
// The signal then comes from a program such as certbot or logrotate, and asks for a reload. That takes no action,
// because a gateway notices by itself when its certificate, its keys or its access log are replaced.
func withHangupRule(c *cobra.Command) {
	for _, sub := range c.Commands() {
		withHangupRule(sub)
	}
	run := c.RunE
	if run == nil {
		return
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if isService(c) && !hasTerminal() {
			discardHangups()
		}
		return run(c, args)
	}
}

// hasTerminal reports whether the process has a controlling terminal, wherever its output goes.
func hasTerminal() bool {
	tty, err := os.Open("/dev/tty")
	if err == nil {
		_ = tty.Close() // nothing was written
	}
	return err == nil
}

// discardHangups lasts until the process ends, so that a hangup does not cut a clean stop short either.
func discardHangups() {
	if signal.Ignored(syscall.SIGHUP) { // under nohup
		return
	}
	signal.Ignore(syscall.SIGHUP)                          // takes the signal away from Main's context
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // child processes would inherit ignoring it
}
