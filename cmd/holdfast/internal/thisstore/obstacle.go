package thisstore

import (
	"errors"
	"path/filepath"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/format/seats"
	"holdfast/internal/node/ownstore"
	"holdfast/internal/system/shell"
	"holdfast/internal/vault/situation"
)

// explainObstacle names the way to the data in a folder that cannot be used as it is.
func explainObstacle(err error, path string) error {
	read := situation.ReadOffline(path)
	switch {
	case errors.Is(err, ownstore.ErrDenied):
		return exit.WithHint(err, exit.Usage, situation.GiveAccess(path))
	case errors.Is(err, ownstore.ErrReadOnly):
		return exit.WithHint(err, exit.Network, "mount it for writing; or read it as it is, with --store for each disk: "+read)
	case errors.Is(err, ownstore.ErrDamaged):
		return exit.WithHint(err, exit.Failed, "the backups do not need those keys; read them with --store for each disk: "+read)
	case errors.Is(err, ownstore.ErrCopy):
		return exit.WithHint(err, exit.Usage, "nothing was changed; only one of the two may run, so to use this one, unmount the other first; to read it as it is: "+read)
	case errors.Is(err, ownstore.ErrOlder):
		return exit.WithHint(err, exit.Usage, "nothing was changed; plug in the disk itself; if that is dead, go on with the copy: "+situation.TakeUp(path)+" --accept-loss")
	}
	h, _ := cli.Home()        // without one there is no store
	l, _ := seats.Load(h.Dir) // likewise
	if f, isOurs := l.HeldBy(path); isOurs {
		if ownstore.CheckFolder(l, f) == nil {
			return exit.WithHint(err, exit.Usage, "nothing was changed; it is a copy of "+f.Path+", which works; to read the copy: "+read)
		}
		return exit.WithHint(err, exit.Usage, "nothing was changed; it is this machine's store, which was in "+f.Path+"; to use it here: "+situation.TakeUp(path))
	}
	return exit.WithHint(err, exit.Usage, "nothing was written there; to leave it as it is, name a new folder such as "+
		shell.Quote(filepath.Join(path, "new"))+"; to read it: "+read)
}
