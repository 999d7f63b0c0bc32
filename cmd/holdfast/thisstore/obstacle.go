package thisstore

import (
	"errors"
	"path/filepath"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// explainObstacle names the way to the data in a folder that cannot be used as it is.
func explainObstacle(err error, path string) error {
	orRead := func(kind exit.Kind, text string) error {
		return exit.WithRemedy(err, kind, situation.ReadOffline(text, path))
	}
	switch {
	case errors.Is(err, ownstore.ErrDenied):
		return exit.WithRemedy(err, exit.Usage, situation.GiveAccess(path)...)
	case errors.Is(err, ownstore.ErrReadOnly):
		return orRead(exit.Network, "mount it for writing; or read it as it is, with --store for each disk")
	case errors.Is(err, ownstore.ErrDamaged):
		return orRead(exit.Failed, "the backups do not need those keys; read them with --store for each disk")
	case errors.Is(err, ownstore.ErrCopy):
		return orRead(exit.Usage, "nothing was changed; only one of the two may run, so to use this one, unmount the other first; to read it as it is")
	case errors.Is(err, ownstore.ErrOlder):
		return exit.WithRemedy(err, exit.Usage, remedy.Remedy{Kind: situation.PlugInNewest, Text: "nothing was changed; plug in the disk itself"},
			situation.GivingUp("if the disk is dead, go on with this older copy", situation.TakeUp(path).With("--accept-loss")))
	}
	h, _ := cli.Home()        // without one there is no store
	l, _ := seats.Load(h.Dir) // likewise
	if f, isOurs := l.HeldBy(path); isOurs {
		if ownstore.CheckFolder(l, f) == nil {
			return orRead(exit.Usage, "nothing was changed; it is a copy of "+f.Path+", which works; to read the copy")
		}
		return exit.WithHint(err, exit.Usage, "nothing was changed; it is this machine's store, which was in "+f.Path+"; to use it here: "+situation.TakeUp(path).String())
	}
	return orRead(exit.Usage, "nothing was written there; to leave it as it is, name a new folder such as "+
		shell.Quote(filepath.Join(path, "new"))+"; to read it")
}
