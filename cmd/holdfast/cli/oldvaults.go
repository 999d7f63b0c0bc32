package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/internal/remedy"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/oldvault"
)

// This file holds how the commands that read point to history that a move has left in an old vault. They ask none of its nodes.

// ErrNoBucket says that a vault has no bucket of some name, or had none at some time.
var ErrNoBucket = errors.New("no bucket")

// withOldVaults adds the pointer to the error of a command that has not found something, and warns after any search of the past.
func (a *App) withOldVaults(c *cobra.Command, err error) error {
	isAbsent := errors.Is(err, snapshot.ErrNotFound) || errors.Is(err, catalog.ErrNoSnapshot) || errors.Is(err, ErrNoBucket)
	flags := c.Flags()
	switch {
	case c.Context().Err() != nil:
	case isAbsent && IsUnder(c, "restore", "ls", "dump"):
		again := a.again(c)
		if flags.Changed("delete") { // an older state must not decide unseen what is deleted
			again = listSnapshots
		}
		if pointers := a.pointers(again); len(pointers) > 0 {
			return diagnosis.MoreHint{Err: err, Step: remedy.Stepf("%v", pointers)}
		}
	case IsUnder(c, "find", "history") && !flags.Changed("restore"):
		a.warnOf(a.pointers(a.again(c)))
	case IsUnder(c, "restore") && flags.Changed("at"), IsUnder(c, "history") && err != nil:
		a.PointToOldVaults()
	}
	return err
}

// PointToOldVaults warns of each old vault that may have snapshots which the vault in use lacks.
func (a *App) PointToOldVaults() { a.warnOf(a.pointers(listSnapshots)) }

func listSnapshots(vault string) remedy.Command { return remedy.Command{"snapshots", "--vault", vault} }

func (a *App) warnOf(pointers remedy.Plan) {
	for _, step := range pointers {
		a.Warn("%v", step)
	}
}

func (a *App) pointers(command func(vault string) remedy.Command) (all remedy.Plan) {
	s := a.lastVault.Load()
	if s == nil {
		return nil
	}
	for _, left := range oldvault.Behind(s.Replica) {
		all = append(all, remedy.Stepf("the old vault %s may have more, because %s; to look there, run: %v", left.Name, left.Why, command(left.Reader)))
	}
	return all
}

// again returns the typed command for another vault.
func (a *App) again(c *cobra.Command) func(vault string) remedy.Command {
	naming := []string{"--vault", "--repo", "--repository-file"}
	if c.Flags().Changed("repo") {
		naming = append(naming, "-r")
	}
	rest := withoutFlags(a.Args, naming)
	if i := slices.Index(rest, c.CalledAs()); i >= 0 {
		rest = slices.Delete(rest, i, i+1)
	}
	return func(vault string) remedy.Command { return remedy.Command{c.Name(), "--vault", vault}.With(rest...) }
}

// withoutFlags takes some flags out of a command line, with their values.
func withoutFlags(args, flags []string) (rest []string) {
	for i := 0; i < len(args); i++ {
		name, _, hasValue := strings.Cut(args[i], "=")
		switch {
		case args[i] == "--":
			return append(rest, args[i:]...)
		case !slices.Contains(flags, name):
			rest = append(rest, args[i])
		case !hasValue:
			i++
		}
	}
	return rest
}
