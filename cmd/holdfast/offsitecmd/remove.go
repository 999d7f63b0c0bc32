package offsitecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/vault/local"
)

// removedMessage is printed by offsite remove.
type removedMessage struct {
	ID          string    `json:"id"`                     // of the copy
	Address     string    `json:"address"`                // of the copy
	LongestLock *cli.Time `json:"longest_lock,omitempty"` // from then on, all of the copy can be deleted
}

func (removedMessage) MessageType() string { return "offsite_removed" }

func removeCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "remove ADDRESS|NAME|ID", Short: "stop updating a copy, and forget its key", Args: cli.Exactly(1),
		Long:    "Deletes nothing there. The copy can still be restored from, and its locks run\nout. To go on with it later, add it again.",
		Example: "  holdfast offsite remove /media/usb-monday",
		RunE:    func(c *cobra.Command, args []string) error { return remove(c.Context(), a, args[0]) },
	}
}

func remove(ctx context.Context, a *cli.App, which string) error {
	c, err := configOf(a)
	if err != nil {
		return err
	}
	if asked, found, err := removeAsked(c.Book(), which); found {
		if err == nil {
			tellRemoved(a, c.Home, destination.Record{Settings: destination.Settings{Address: asked.Address}})
		}
		return err
	}
	limited, cancel := context.WithTimeout(ctx, local.DefaultWait)
	defer cancel()
	defer afterBackground(limited, a, c)()
	records, unread := c.Book().List()
	if records, err = named(records, which); err != nil {
		return cmp.Or(unread, err)
	}
	if len(records) > 1 {
		return exit.WithRemedy(fmt.Errorf("%d disks were last seen at %s", len(records), which), exit.Usage, remedy.Stepf("give the ID that %v shows", remedy.Command{"offsite", "list"}))
	}
	r := records[0]
	if err := offsite.Remove(limited, c, r.ID); err != nil {
		return explain(err, r.Address)
	}
	tellRemoved(a, c.Home, r)
	return nil
}

func tellRemoved(a *cli.App, h local.Home, r destination.Record) {
	a.Report(removedMessage{r.ID, r.Address.String(), cli.TimeIfSet(r.LongestLock)}, func() {
		if r.Address.IsFriend() {
			a.PrintFolded("", a.Sprintf("%s is no longer updated. %v", heading(a, r.Settings), spaceText(r, destination.KnownIn(h), a.Clock())))
			return
		}
		a.PrintFolded("", r.Address.String()+" is no longer updated. Its data stays there until you delete it.")
		if now := a.Clock(); r.LongestLock.After(now) {
			a.PrintFolded("", "Its last lock ends on "+health.Date(r.LongestLock, now)+".")
		}
	})
}

// spaceText says what becomes of the space at a friend. His command to end it names no copy, so it is advised only
// while it can hit no other.
func spaceText(r destination.Record, others []destination.Record, now time.Time) remedy.Remedy {
	switch {
	case slices.ContainsFunc(others, func(other destination.Record) bool { return other.Address.SameFriend(r.Address) }):
		return remedy.Stepf("This machine has another copy at the same friend, so do not ask him to end a space unless he can tell the two apart.")
	case r.Failure.Cause == destination.Gone || r.HasEnded(now):
		return remedy.Stepf("Your friend no longer keeps it, so he has nothing to do.")
	case !r.IsComplete() || r.Former.Vault.Defined():
		return remedy.Stepf("The space may also hold the copy of an earlier vault. Tell your friend when you need nothing there any more.")
	}
	return remedy.Stepf("Your friend gets his space back with: %v", remedy.Command{"offsite", "keep", "--end", "--now"})
}
