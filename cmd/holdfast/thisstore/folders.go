package thisstore

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/stall"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
	"holdfast/vault/local"
)

// Of returns this machine's store, which need not exist.
func Of(a *cli.App) (ownstore.Store, error) {
	h, err := cli.Home()
	return ownstore.Store{Home: cli.Absolute(h.Dir), Now: a.Now, Process: a.Process}, err
}

// Folders are the values of --store.
type Folders []string

// Flag adds --store to a command.
func (f *Folders) Flag(fl *pflag.FlagSet, usage string) {
	fl.StringArrayVar((*[]string)(f), "store", nil, usage)
}

// PathOf returns the folder that a person means, who may have named the store's own part of it.
func PathOf(given string) (string, error) {
	if given == "" {
		return "", exit.Usagef("the store's folder: %w", cli.ErrEmptyValue)
	}
	path := cli.Absolute(given)
	if filepath.Base(path) != seats.Subfolder {
		return path, nil
	}
	if _, err := seats.ReadFile(path); err == nil {
		path = filepath.Dir(path)
	}
	return path, nil
}

func (f Folders) read(a *cli.App) (s ownstore.Store, paths []string, err error) {
	for _, given := range f {
		path, err := PathOf(given)
		if err != nil {
			return s, nil, err
		}
		paths = append(paths, path)
	}
	s, err = Of(a)
	return s, paths, err
}

// Plan checks the folders, and writes nothing.
func (f Folders) Plan(a *cli.App) (ownstore.Plan, error) {
	s, paths, err := f.read(a)
	if err != nil {
		return ownstore.Plan{}, err
	}
	p, err := s.Plan(paths)
	return p, Explain(err)
}

// PlanAnew is Plan for a machine that is about to give its store up.
func (f Folders) PlanAnew(a *cli.App) (ownstore.Plan, error) {
	s, paths, err := f.read(a)
	if err != nil {
		return ownstore.Plan{}, err
	}
	p, err := s.PlanAnew(paths)
	return p, Explain(err)
}

// Apply makes the store, or lets this machine use the one in the folders. It returns the seats' addresses.
func (f Folders) Apply(ctx context.Context, a *cli.App) (addrs []string, _ error) {
	s, paths, err := f.read(a)
	if err != nil {
		return nil, err
	}
	p, err := s.Apply(ctx, paths)
	if err != nil {
		return nil, Explain(err)
	}
	WarnOf(a, p)
	return s.Addrs(p.Layout)
}

// WarnOf names the folders that an applied plan has left out, or uses under new paths.
func WarnOf(a *cli.App, p ownstore.Plan) {
	for _, why := range p.Unused {
		a.Warn("%v", why)
	}
	for _, moved := range p.Moved {
		a.Warn("the store now uses %s in the place of %s", moved.To, moved.From)
	}
}

// CheckKit refuses folders in which a kit's vault cannot be.
func CheckKit(p ownstore.Plan, kit local.Kit) error {
	switch {
	case p.New:
		return exit.WithHint(fmt.Errorf("%s holds no store: %w", p.Folders[0].Path, ownstore.ErrAbsent), exit.Config,
			"give --store the folders that hold "+seats.Subfolder+"; nothing was made")
	case kit.Network != "" && kit.Network != p.Network():
		return exit.WithHint(errors.New("the kit is not for the store in these folders"), exit.WrongPhrase,
			"if you have started over on new disks, they hold a newer vault: give its newer kit; nothing was made")
	}
	return nil
}

// Explain adds the next step to an error of the store.
func Explain(err error) error {
	if err == nil {
		return nil
	}
	if obstacle := new(ownstore.ObstacleError); errors.As(err, obstacle) && !errors.As(err, new(remedy.Error)) {
		return explainObstacle(err, obstacle.Path)
	}
	hinted := explain(err)
	if e := exit.Explain(hinted); lacksDisks(err, e.Exit) {
		if store := goneStore(); store.HasFault() {
			return exit.WithRemedy(err, e.Exit, store.Next()...)
		}
	}
	return hinted
}

// lacksDisks reports whether a refusal may be due to the disks of the store, and not to a new folder.
func lacksDisks(err error, kind exit.Kind) bool {
	isAbsent := errors.Is(err, ownstore.ErrAbsent) && !errors.Is(err, ownstore.ErrUnfit)
	return isAbsent || errors.Is(err, ownstore.ErrForeign) || kind == exit.OutOfReach || kind == exit.Network
}

// goneStore returns this machine's store if too little of it is left to replace a disk, or if a disk has another path.
func goneStore() situation.Store {
	h, _ := cli.Home() // without one there is no store
	if store := situation.OfProfile(h, ""); store.Alone && !store.Readable() || len(store.Moved()) > 0 {
		return store
	}
	return situation.Store{}
}

func explain(err error) error {
	isOfNewDisk := errors.As(err, new(ownstore.NewDiskError))
	switch {
	case isOfNewDisk && diskfault.Of(err).LacksRoom():
		return exit.WithHint(err, exit.Full, "nothing was given up; name a folder on a larger disk")
	case isOfNewDisk && diskfault.Of(err).IsBroken():
		return exit.WithHint(err, exit.Failed, "nothing was given up; check the new disk and its cable, and run the command again, or name another disk")
	case errors.Is(err, ownstore.ErrGaps), errors.As(err, new(ownstore.UnmovableError)):
		return exit.WithRemedy(err, exit.Failed, situation.Replace("that disk is failing, so replace it first", "OLD", "NEW"))
	case errors.Is(err, ownstore.ErrUnfit) && errors.Is(err, ownstore.ErrAbsent):
		return exit.WithHint(err, exit.Config, "nothing was written there; mount the disk; or, if none belongs there, make a folder in it and name that")
	case errors.Is(err, ownstore.ErrUnfit) && linkguard.IsDenied(err):
		return exit.WithHint(err, exit.Usage, "nothing was written there; give this user access to that folder, as with chown, or run the command as its owner")
	case errors.Is(err, ownstore.ErrUnfit) && errors.Is(err, linkguard.ErrForeignLink):
		return exit.WithHint(err, exit.Usage, "nothing was written there; "+linkguard.Advice)
	case errors.Is(err, ownstore.ErrUnfit):
		return exit.WithHint(err, exit.Usage, "nothing was written there; correct that, or name another folder")
	case errors.Is(err, seats.ErrDiverged):
		return exit.WithRemedy(err, exit.Config,
			remedy.Stepf("nothing was changed; use only the folders of one side here; to read the other, run %v with another %s", remedy.Command{"recover", "--store", "DIR"}, cli.EnvHome))
	case errors.Is(err, ownstore.ErrAbsent), errors.Is(err, ownstore.ErrSuperseded):
		return exit.WithRemedy(err, exit.Network, remedy.Remedy{Kind: situation.PlugIn, Text: "mount the disk, and run the command again"},
			situation.Replace("if it is dead", "OLD", "NEW"))
	case errors.Is(err, stall.ErrHung):
		return exit.WithHint(err, exit.Network, "check that disk's cable or its server, and run the command again")
	case errors.Is(err, ownstore.ErrForeign):
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("%v shows the folders, and %v adds one", remedy.Command{"store", "list"}, remedy.Command{"store", "add", "DIR"}))
	case errors.Is(err, ownstore.ErrJoined):
		return exit.WithHint(err, exit.Usage, "leave out --store; or give the store a home of its own, by setting "+cli.EnvHome)
	case errors.Is(err, ownstore.ErrBusy):
		return exit.WithHint(err, exit.Busy, "end the backup, off-site run, gateway, web UI or other program that uses it, and run the command again")
	case errors.Is(err, seats.ErrNone):
		return exit.WithRemedy(err, exit.NoVault, remedy.Stepf("to make one: %v", remedy.Command{"setup", "PATH", "--store", "DIR"}))
	}
	return err
}
