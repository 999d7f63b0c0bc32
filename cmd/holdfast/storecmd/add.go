package storecmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

func (w Work) addCommand(a *cli.App) *cobra.Command {
	var words ownerFlags
	c := &cobra.Command{
		Use: "add DIR", Short: "add a disk to the store", Args: cli.Exactly(1),
		Long: "Moves some of the store's four parts to DIR, or adds its space to one part. Among the layouts that survive as much as today's, it\n" +
			"takes the one with the most free space, or one that survives more and has enough. One part is stopped at a time,\n" +
			"so backups go on. Run it again after an interruption.\n\n" +
			"If DIR is a disk of the store that has another path now, the store uses it there.\n\n" +
			"Backups then need the new disk too. For disks that take turns, use holdfast offsite add.\n\n" +
			"It needs no kit. With one, it also writes the new disk into the vault's rules.",
		Example: "  holdfast store add /mnt/c",
		RunE: w.onStore(a, func(ctx context.Context, m *machine, args []string) error {
			path, err := newPath(args[0])
			if err != nil {
				return err
			}
			if err := words.read(m); err != nil {
				return err
			}
			known, isOurs := m.layout.HeldBy(path)
			if there, _ := ownstore.FolderAt(m.layout, path); isOurs && there != known {
				return m.takeUp(ctx, known, path, words)
			}
			return m.add(ctx, path, words)
		}),
	}
	words.define(c)
	c.Flags().BoolVar(&words.yes, "yes", false, "ask nothing")
	c.Flags().BoolVar(&words.acceptsLoss, "accept-loss", false, "use DIR even if it is an older copy of a disk of the store")
	return c
}

func (m *machine) add(ctx context.Context, path string, words ownerFlags) error {
	if err := ownstore.CheckExtensible(m.layout); err != nil {
		return err
	}
	f, err := m.store.Candidate(m.layout, path, seats.Folder{})
	if err != nil {
		return err
	}
	now := m.measure(nil, f)
	next := now.Add(f)
	if err := m.reviewPromise(ctx, now.Today(), next, words.yes); err != nil {
		return err
	}
	f, _ = next.Folder(f.ID)
	addition := ownstore.Addition{Path: path, VolumeOf: f.VolumeOf}
	for _, seat := range now.Moving(next) {
		addition.Seats = append(addition.Seats, seat.Number)
	}
	if err := m.store.Add(ctx, addition, m.tell); err != nil {
		return err
	}
	if err := m.conclude(ctx, path, words); err != nil {
		return err
	}
	m.sayOutcome(now.Today(), next)
	m.warnOfNoGain(now, next)
	m.sayWhatBackupsNeed()
	return nil
}

func (m *machine) tell(text string) { m.Say("%s", text) }

// newPath reads a folder that is to join the store.
func newPath(given string) (string, error) {
	path, err := thisstore.PathOf(given)
	if err != nil {
		return "", err
	}
	h, err := cli.Home()
	for _, kit := range setup.LastKit(h).Files() {
		if ownstore.Holds(path, kit) {
			return "", fmt.Errorf("%s %w: it holds the kit %s, which opens the data", path, ownstore.ErrUnfit, kit)
		}
	}
	return path, err
}

// conclude brings the vault up to date with the folders, and lists them.
func (m *machine) conclude(ctx context.Context, path string, words ownerFlags) (err error) {
	if m.layout, err = m.store.Layout(); err != nil {
		return err
	}
	mounted, unsure := m.layout.AsMounted()
	added, _ := ownstore.FolderAt(mounted, path)
	verb := "is"
	if len(unsure) > 0 {
		verb = "may be"
	}
	for _, f := range mounted.Folders {
		if f.Disk == added.Disk && f.ID != added.ID {
			m.Warn("%s %s on the same disk as %s, so both can be lost at once", path, verb, f.Path)
			break
		}
	}
	if err := m.updateVault(ctx, words); err != nil {
		return err
	}
	return m.list(ctx)
}
