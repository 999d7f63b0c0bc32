package cli

import (
	"cmp"
	"context"
	"errors"
	"time"

	"holdfast/cmd/holdfast/internal/app/space"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/format/prose"
	"holdfast/internal/node/ownstore"
	"holdfast/internal/vault/seating"
	"holdfast/internal/vault/situation"
	"holdfast/vault"
	"holdfast/vault/local"
)

// measureLimit is how long the error of a full store waits for the size of the checkpoints.
const measureLimit = 20 * time.Second

// withLeftovers adds to the error of a full store what unfinished backups hold there, and how that space returns.
//
// SPEC: The error of a backup that did not fit names the space that its leftovers hold, and the command that frees it.
func (a *App) withLeftovers(ctx context.Context, s *vault.Session, err error) error {
	var full FolderError
	e := exit.Explain(err)
	store := ownstore.Store{Home: s.Home.Dir}
	l, none := store.Layout()
	if !errors.As(err, &full) || none != nil || e.Hint != a.Situation().MakeRoom() {
		return err
	}
	var use ownstore.Use
	for _, f := range ownstore.Survey(ctx, l) {
		use = use.Plus(f.Use)
	}
	held := use.Leftovers + heldByCheckpoints(ctx, s)
	if held == 0 {
		return err
	}
	full.text += "; leftovers of failed backups hold " + prose.FormatSize(held)
	more := cmp.Or(situation.LargerDisks(seating.Measure(l)), "to add a disk: holdfast store add DIR")
	next := "to free that today: holdfast store free --phrase-file KIT; " + more
	if store.CheckSole(s.Charter()) != nil {
		next = more
		if use.Leftovers > 0 {
			next = prose.FormatSize(use.Leftovers) + " of that is freed by itself after " + use.LeftoversUntil.Local().Format(time.DateOnly) + "; " + next
		}
	}
	return exit.WithHint(full, e.Exit, "exclude what is too large; "+next)
}

// heldByCheckpoints opens the vault anew, since the command has closed it. It returns 0 if that fails.
func heldByCheckpoints(ctx context.Context, closed *vault.Session) int64 {
	ctx, cancel := context.WithTimeout(ctx, measureLimit)
	defer cancel()
	s, err := vault.Open(ctx, closed.Home, closed.Profile.Name, local.Options{Now: closed.Options.Now})
	if err != nil {
		return 0
	}
	defer s.Close()
	if _, err := s.Sync(ctx); err != nil {
		return 0
	}
	held, _ := space.OfCheckpoints(ctx, s.Replica)
	return held
}
