package friendcmd

import (
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/offsite/friend"
)

// dropMessage is printed by offsite keep --drop-after before it deletes anything.
type dropMessage struct {
	Name    string           `json:"name"`             // of the space
	After   cli.Time         `json:"after,omitzero"`   // what has arrived after this time goes
	Until   cli.Time         `json:"until,omitzero"`   // what has arrived later stays
	Days    []friend.DropDay `json:"days,omitempty"`   // what goes
	Stays   int              `json:"snapshots_before"` // that had arrived by then
	Newest  *cli.Time        `json:"newest,omitempty"` // the arrival of the last of them
	Missing int              `json:"missing"`          // objects that they lack
}

func (dropMessage) MessageType() string { return "keep_drop" }

func (k *keeping) drop(ctx context.Context, s friend.Space) error {
	after, err := typed.ParsePast(k.dropAfter, k.Clock())
	if err != nil {
		return exit.BadValue("drop-after", err)
	}
	d, err := k.home.PlanDrop(ctx, s, after)
	if errors.Is(err, friend.ErrNothingStays) {
		return exit.WithRemedy(fmt.Errorf("nothing was deleted: %w, so this would take the whole copy", err), exit.Usage,
			remedy.Stepf("give a later time, which the owner finds with %v; to delete it all: %v", remedy.Command{"recover", "--offsite", "ADDRESS", "--list"}, s.Command("--end", "--now")))
	}
	if err != nil {
		return err
	}
	k.Report(dropMessage{s.Label(), cli.Time(d.After), cli.Time(d.Until), d.Days, d.Stays, cli.TimeIfSet(d.Newest), d.Missing}, func() { k.printDrop(s, d) })
	if len(d.Days) == 0 || k.dry {
		return nil
	}
	if d.Missing > 0 {
		k.yes = false
		if !k.CanAsk() {
			return exit.WithHint(errors.New("nothing was deleted: what came later may repair the older backups"), exit.Usage,
				"once the owner needs nothing more from this copy, run the command on a terminal, and answer yes")
		}
	}
	if err := k.confirm(ctx, "has the owner recovered, and named this time? Delete for good?"); err != nil {
		return err
	}
	if err := k.home.Drop(ctx, s, d); err != nil {
		return err
	}
	k.Say("deleted; %s now takes %s", s.Label(), prose.FormatSize(k.home.HoldingOf(s).Counted()))
	if !d.KeyEnded && s.IsPaired() {
		k.Warn("the machine that sent this can still write; to end that: %v", s.Command("--new-line"))
	}
	k.Say("if the owner goes on with the same vault, that machine runs: %v", remedy.Command{"offsite", "run", "--verify"})
	return nil
}

func (k *keeping) printDrop(s friend.Space, d friend.Drop) {
	period := "after " + typed.FormatTime(d.After) + prose.Mark(d.KeyEnded, " and before the new line of "+typed.FormatTime(d.Until))
	if len(d.Days) == 0 {
		k.PrintFolded("  ", fmt.Sprintf("Nothing has arrived for %s %s.", s.Label(), period))
		return
	}
	k.PrintFolded("  ", fmt.Sprintf("This deletes all that has arrived for %s %s, honest or not:", s.Label(), period))
	for _, day := range d.Days {
		k.Printf("  %s  %s in %s%s\n", day.Date, prose.FormatSize(day.Bytes), prose.Plural(day.Objects, "object"),
			prose.Mark(day.Entries > 0, fmt.Sprintf("; backups and other changes: %d", day.Entries)))
	}
	k.PrintFolded("  ", fmt.Sprintf("What stays from before: %s; the last arrived at %s.", prose.Plural(d.Stays, "snapshot"), typed.FormatTime(d.Newest)))
	if d.Missing > 0 {
		k.PrintFolded("  ", fmt.Sprintf("That part is NOT complete: it lacks %s. A later time may keep it whole.", prose.Plural(d.Missing, "object")))
	}
}
