package shell

import (
	"os"
	"os/signal"
	"syscall"
)

// AndHangup adds SIGHUP, except under nohup: catching it would undo that, for child processes too.
func AndHangup(signals ...os.Signal) []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return signals
	}
	return append(signals, syscall.SIGHUP)
}
