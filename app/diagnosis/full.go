package diagnosis

import (
	"context"
	"errors"
	"time"

	"holdfast/app/space"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/ownstore"
	"holdfast/vault"
)

// measureLimit is how long the error of a full store waits for the size of the checkpoints.
const measureLimit = 20 * time.Second

// withLeftovers adds to the error of a full store what unfinished backups hold there, and how that space returns.
//
// The error of a backup that did not fit names the space that its leftovers hold, and the command that frees it.
func (r Request) withLeftovers(ctx context.Context, s *vault.Session, err error) error {
	var full FolderError
	store := ownstore.Store{Home: s.Replica.Home.Dir}
	l, none := store.Layout()
	if !errors.As(err, &full) || none != nil || !r.planOf(err).Has(situation.SeeDeletable) {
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
	plan := r.Situation().Enlarge("exclude what is too large; ", "to add a disk")
	if store.CheckSole(s.Replica.Charter()) == nil {
		plan = append(plan, remedy.Remedy{
			Kind: situation.Delete, Text: "to free the leftovers today", Command: remedy.Command{"store", "free", "--phrase-file", "KIT"}, Destroys: true,
		})
	} else if use.Leftovers > 0 {
		until := use.LeftoversUntil.Local().Format(time.DateOnly)
		plan = append(plan, remedy.Remedy{Text: prose.FormatSize(use.Leftovers) + " of the leftovers is freed by itself after " + until})
	}
	return remedy.Fail(full, r.kindOf(err), plan...)
}

// heldByCheckpoints opens the vault anew, since the command has closed it. It returns 0 if that fails.
func heldByCheckpoints(ctx context.Context, closed *vault.Session) int64 {
	ctx, cancel := context.WithTimeout(ctx, measureLimit)
	defer cancel()
	s, err := reopen(ctx, closed)
	if err != nil {
		return 0
	}
	defer s.Close()
	if _, err := s.Replica.Sync(ctx); err != nil {
		return 0
	}
	held, _ := space.OfCheckpoints(ctx, s.Replica)
	return held
}
