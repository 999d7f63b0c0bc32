package watchcmd

import (
	"context"
	"regexp"
	"time"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
)

// guardiansCommand finds the commands in a message that a guardian signs with.
var guardiansCommand = regexp.MustCompile(`\bholdfast\sguardian (approve|veto|undo) [0-9a-f]{8}\b`)

// whereOf returns the flags with which a command finds a vault on any machine; none if this machine guards it.
func whereOf(vault ident.CID, addrs []string) string {
	if _, err := access.Guarded(vault.String()); err == nil {
		return ""
	}
	where := " --vault " + vault.String()
	for _, addr := range addrs[:min(len(addrs), 2)] {
		where += " --bootstrap " + addr
	}
	return where
}

// forAnyMachine adds the key and the place to each of a guardian's commands in a text.
func (w *watcher) forAnyMachine(text string) string {
	if w.where == "" {
		return text
	}
	return guardiansCommand.ReplaceAllStringFunc(text, func(command string) string { return command + " --key FILE" + w.where })
}

// watchEach runs watch for the one vault that is meant. Of a guardian's several it checks each in turn.
func watchEach(ctx context.Context, a *cli.App, f WatchFlags, watch func(WatchFlags) error) error {
	if len(access.Vaults(a, f.Place)) < 2 || f.every < time.Second { // watch refuses that interval
		return watch(f)
	}
	one := f
	for one.once = true; ; one.wait = 0 {
		err := access.EachVault(a, f.Place, func(string) error { return watch(one) })
		if f.once || ctx.Err() != nil {
			return err
		}
		if err != nil {
			a.Warn("%v", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(f.every):
		}
	}
}
