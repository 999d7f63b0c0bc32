package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	os.Exit(run())
}

// run ends the command's context at the first signal; the second one ends the
// program at once. A closed terminal is a signal too: whatever was begun is cleaned
// up.
func run() int {
	ctx, stop := signal.NotifyContext(context.Background(), andHangup(os.Interrupt, syscall.SIGTERM)...)
	defer stop()
	defer context.AfterFunc(ctx, stop)()
	return execute(ctx, os.Args[1:], stdio())
}

// andHangup adds SIGHUP, except under nohup: catching it would undo that, for child processes too.
func andHangup(signals ...os.Signal) []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return signals
	}
	return append(signals, syscall.SIGHUP)
}
