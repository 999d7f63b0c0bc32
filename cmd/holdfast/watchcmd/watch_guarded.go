package watchcmd

import (
	"context"
	"time"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
)

// whereOf returns the flags with which a command finds a vault on any machine; none if this machine guards it.
func whereOf(vault ident.CID, addrs []string) []string {
	if _, err := access.Guarded(vault.String()); err == nil {
		return nil
	}
	where := []string{"--vault", vault.String()}
	for _, addr := range addrs[:min(len(addrs), 2)] {
		where = append(where, "--bootstrap", addr)
	}
	return where
}

// forAnyMachine adds the key and the place to a guardian's command.
func (w *watcher) forAnyMachine(c remedy.Command) remedy.Command {
	if w.where == nil || c[0] != "guardian" {
		return c
	}
	return c.With("--key", "FILE").With(w.where...)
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
