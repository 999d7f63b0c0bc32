package storecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/remedy"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

func (w Work) replaceCommand(a *cli.App) *cobra.Command {
	var words ownerFlags
	c := &cobra.Command{
		Use: "replace OLD NEW", Short: "replace a disk of the store, dead or working", Args: cli.Exactly(2),
		Long: "The store's parts that still work are moved to NEW. Those of a dead disk are made anew, which needs the kit, and the\n" +
			"other parts rebuild their data. The vault and the kit stay. Only if two of the four parts are dead in a vault with\n" +
			"guardians, or in a network, does everything move to a new vault.\n\n" +
			"A part goes to another disk of the store if that keeps what the data survives, or gives more space.\n" +
			"NEW may be the same path as OLD, with a new disk. To go on without a new disk, name a folder that the store\n" +
			"has already. The dead folder is never used again, and never wiped. Run the command again after an interruption.",
		Example: "  holdfast store replace /mnt/b /mnt/c --phrase-file kit.txt\n  holdfast store replace /mnt/b /mnt/a --phrase-file kit.txt",
		RunE: w.onStore(a, func(ctx context.Context, m *machine, args []string) error {
			old, badOld := thisstore.PathOf(args[0])
			path, badNew := newPath(args[1])
			if err := cmp.Or(badOld, badNew, words.read(m)); err != nil {
				return err
			}
			if err := ordering.RestartOld(ctx, a); err != nil && !errors.Is(err, ownstore.ErrOldProgram) { // only a rescue needs orders
				return err
			}
			words.mends = true
			return m.replace(ctx, old, path, words)
		}),
	}
	words.define(c)
	c.Flags().BoolVar(&words.yes, "yes", false, "ask nothing")
	c.Flags().BoolVar(&words.acceptsLoss, "accept-loss", false, "go on even if some data cannot be read without the dead disk")
	return c
}

func (m *machine) replace(ctx context.Context, oldPath, path string, words ownerFlags) error {
	old, hasOld := ownstore.FolderAt(m.layout, oldPath)
	successor, hasNew := ownstore.FolderAt(m.layout, path)
	if !hasOld && hasNew {
		m.Say("%s is not in the store any more", oldPath)
		return m.conclude(ctx, path, words)
	} else if !hasOld {
		return fmt.Errorf("%s %w", oldPath, ownstore.ErrForeign)
	}
	if err := m.checkNotMoved(old); err != nil {
		return err
	}
	if err := thisstore.Start(ctx); err != nil {
		return err
	}
	r := ownstore.Replacement{Old: old, Path: path}
	r.Lost = slices.DeleteFunc(m.layout.In(old), func(seat seats.Seat) bool { return m.store.Check(ctx, m.layout, seat) == nil })
	works := len(r.Lost) == 0 && ownstore.CheckFolder(m.layout, old) == nil
	if works && old == successor {
		m.Say("the disk in %s works, and stays", path)
		return m.conclude(ctx, path, words)
	}
	return m.carryOut(ctx, r, words)
}

// carryOut chooses the seats' new folders, asks what has to be asked, and moves or remakes them.
func (m *machine) carryOut(ctx context.Context, r ownstore.Replacement, words ownerFlags) error {
	f, err := m.store.Candidate(m.layout, r.Path, r.Old)
	if err != nil {
		return err
	}
	now := m.measure(r.Lost, f)
	next := now.Replace(r.Old, f)
	r.To = map[int]seats.Folder{}
	for _, seat := range now.Moving(next) {
		if to, isKnown := m.layout.Folder(seat.Folder); isKnown && to.ID != f.ID {
			r.To[seat.Number] = to
		}
	}
	r.Review = func(ctx context.Context, g ownstore.Gaps) error {
		return m.reviewGaps(ctx, r.Old, g, words.acceptsLoss)
	}
	if len(r.Lost) > 0 {
		if err := m.reviewLoss(ctx, &r, &words); err != nil {
			return err
		}
	}
	if err := m.reviewPromise(ctx, now.Today(), next, words.yes); err != nil {
		return err
	}
	if _, isKept := m.layout.Folder(f.ID); isKept && now.Today().Promise.DisksMayFail == 0 { // otherwise that was the warning
		m.Say("the data will not survive the loss of %s; when you have a new disk: %v", f.Path, remedy.Command{"store", "add", "DIR"})
	}
	if err := m.confirmDead(ctx, r, words.yes); err != nil {
		return err
	}
	err = m.store.Replace(ctx, r, m.tell)
	if stuck, isStuck := errors.AsType[ownstore.UnmovableError](err); isStuck {
		return m.remakeInstead(ctx, r, stuck, words)
	}
	if err != nil {
		return err
	}
	if err := m.conclude(ctx, r.Path, words); err != nil {
		return err
	}
	m.sayOutcome(now.Today(), next)
	return nil
}

// remakeInstead goes on with a replacement in which a move has failed. Each call gives up one more seat, so it ends.
//
// SPEC: A seat that its disk is too broken to move is made anew, which needs the kit.
func (m *machine) remakeInstead(ctx context.Context, r ownstore.Replacement, stuck ownstore.UnmovableError, words ownerFlags) (err error) {
	m.Warn("%v; it has to be made anew", stuck)
	if m.layout, err = m.store.Layout(); err != nil {
		return err
	}
	lost := append(slices.Clone(r.Lost), stuck.Seat)
	r.Lost = slices.DeleteFunc(m.layout.In(r.Old), func(seat seats.Seat) bool { return !slices.Contains(lost, seat) })
	return m.carryOut(ctx, r, words)
}
