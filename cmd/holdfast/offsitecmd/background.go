package offsitecmd

import (
	"context"
	"errors"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/system/shell"
	"holdfast/offsite"
	"holdfast/offsite/destination"
)

// inBackground is the run that a command leaves behind. No one reads its output: the records keep its failures.
func (r *running) inBackground(ctx context.Context) error {
	defer shell.OutliveOutput()()
	book := r.config.Book()
	end, err := book.Background(ctx, func() {
		r.Printf("queued\n")
		r.DiscardResults()
	})
	if errors.Is(err, destination.ErrBusy) {
		return nil
	}
	if err != nil {
		return err
	}
	defer end()
	if thisstore.Rests(r.App, r.config.Profile.Vault.String()) {
		return nil
	}
	records, _ := book.List() // status tells of those that cannot be read
	stored := book.Stored()
	hasFollowed := func(record destination.Record) bool {
		return record.Attempt.After(stored) && record.Complete.After(stored)
	}
	return r.each(ctx, slices.DeleteFunc(records, hasFollowed), nil)
}

// afterBackground lets a run in the background end first, and keeps the next one waiting until end is called.
func afterBackground(ctx context.Context, a *cli.App, c offsite.Config) (end func()) {
	return c.Book().Foreground(ctx, func() { a.Say("waiting for the update that the last command has started") })
}
