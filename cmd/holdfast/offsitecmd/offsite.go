package offsitecmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/move"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

// Command returns holdfast offsite.
func Command(a *cli.App, reportOn vaulttext.ReportOn) *cobra.Command {
	c := &cobra.Command{
		Use: "offsite", Short: "keep a copy at a friend, in a locked bucket, or on disks",
		Long: "An off-site copy has all of a vault, encrypted, and follows each backup.\n" +
			"At a friend, or in a bucket with object lock, even root on this machine cannot\n" +
			"destroy it for 60 days. To restore from it, see holdfast recover --offsite.",
		Example: "  holdfast offsite add s3:https://s3.example.com/shop-copy --key-file key.txt\n  holdfast offsite add /media/usb-monday\n  holdfast offsite list",
	}
	c.AddCommand(addCommand(a), runCommand(a, reportOn), stopCommand(a), withVerbose(a, listCommand(a)), removeCommand(a), checkCommand(a))
	return cli.Group(c)
}

// configOf finds the vault that the command is about. It uses no network.
func configOf(a *cli.App) (c offsite.Config, err error) {
	if c.Options, err = a.PromptOptions(); err != nil {
		return c, err
	}
	if a.CheckOnly {
		return c, cli.ErrChecked
	}
	if c.Home, err = cli.Home(); err != nil {
		return c, err
	}
	name, err := c.Home.Find(a.VaultRef())
	if errors.Is(err, local.ErrNoVault) {
		err = fmt.Errorf("%w in %s", err, c.Home.Dir)
	}
	if err == nil {
		c.Profile, err = c.Home.Load(name)
		c.MovedFrom = move.SourceOf(c.Home, c.Profile.Vault)
		a.SetOwnStore(a.Situation().Alone)
		a.Hints.About(c.Home, name, c.Profile.Vault)
	}
	return c, err
}

const shortID = 8

// named returns the destinations with a name or an address, or the one whose ID begins with a text. Disks may share an address.
func named(all []destination.Record, text string) ([]destination.Record, error) {
	address, err := destination.Known(all).ParseAddress(text)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	found := slices.DeleteFunc(slices.Clone(all), func(r destination.Record) bool {
		return !r.Address.SamePlace(address) && (len(text) < shortID || !strings.HasPrefix(r.ID, text))
	})
	if len(found) > 0 {
		return found, nil
	}
	given := address.String()
	if name, err := destination.ParseName(text); err == nil {
		given = name + " (as a folder: " + given + ")"
	}
	return nil, exit.WithRemedy(fmt.Errorf("%w: %s", destination.ErrUnknown, given), exit.Usage, remedy.Stepf("to see the copies: %v", remedy.Command{"offsite", "list"}))
}

const resendNow remedy.Kind = "offsite_resend_now"

// explain gives the failure of a destination its exit code and its next step.
func explain(err error, at remote.Address) error {
	again := remedy.Command{"offsite", "add", at.String()}
	switch {
	case errors.Is(err, offsite.ErrVault), errors.As(err, new(remedy.Error)): // its cause has its own
	case errors.Is(err, destination.ErrName):
		return exit.WithHint(err, exit.Usage, "nothing was changed; give another --name")
	case errors.Is(err, offsite.ErrKeepsLosing):
		return exit.WithRemedy(err, exit.Attention, remedy.Remedy{
			Kind: resendNow, Text: "ask your friend to check the disk; to send it all again now", Command: remedy.Command{"offsite", "run", "--verify"},
		})
	case explainFriend(err, at) != nil:
		return explainFriend(err, at)
	case fromcopy.ExplainProvider(err) != nil:
		return fromcopy.ExplainProvider(err)
	case errors.Is(err, remote.ErrRefused):
		return exit.WithRemedy(err, exit.NoRight, remedy.Remedy{Kind: health.SeeProvider, Text: "check the key and its rights at the provider, then give it with --key-file"})
	case errors.Is(err, remote.ErrNoCredentials):
		return exit.WithRemedy(err, exit.Config, remedy.Stepf("give the key: %v", again.With("--key-file", "FILE")))
	case errors.Is(err, remote.ErrNoBucket):
		return exit.WithRemedy(err, exit.Config, remedy.Remedy{Kind: health.SeeProvider, Text: "check the address, or make the bucket at the provider, with object lock enabled"})
	case errors.Is(err, remote.ErrClock):
		return exit.WithHint(err, exit.Clock, "set this machine's clock, and run the command again")
	case errors.Is(err, remote.ErrAway) && !at.IsFolder():
		return exit.WithHint(err, exit.Network, "check the address and this machine's connection, or try again later")
	case errors.Is(err, remote.ErrAway), errors.Is(err, offsite.ErrUnmounted):
		return exit.WithRemedy(err, exit.Failed, remedy.Remedy{Kind: situation.PlugIn, Text: "plug in the disk and mount it, then run the command again"})
	case errors.Is(err, offsite.ErrInVolume):
		return exit.WithHint(err, exit.Usage, "give a folder on another disk")
	case errors.Is(err, offsite.ErrNameTaken):
		return exit.WithHint(err, exit.Usage, "give a new folder in it, such as holdfast-copy")
	case errors.Is(err, destination.ErrBusy):
		return exit.WithRemedy(err, exit.Busy, remedy.Stepf("try again when it has ended, or interrupt it with: %v", remedy.Command{"offsite", "stop"}))
	case offsite.IsFull(err):
		return exit.WithRemedy(err, exit.Full, health.NextForFullDisk(at)...)
	}
	return err
}
