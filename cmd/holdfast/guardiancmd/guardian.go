package guardiancmd

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
)

func GuardianCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "guardian", Short: "act as a guardian: approve or veto requests, and help recover a vault",
		Example: "  holdfast guardian init --key anna.key --name Anna\n  holdfast guardian confirm --key anna.key --vault VAULT --bootstrap ADDR",
	}
	share := &cobra.Command{
		Use: "share", Short: "show your share of a vault's recovery key",
		Example: "  holdfast guardian share show --key anna.key --vault VAULT --bootstrap ADDR",
	}
	share.AddCommand(guardianShareShow(a))
	c.AddCommand(guardianInit(a), cli.Group(share), guardianConfirm(a), guardianList(a), guardianRequests(a), guardianOpine(a, ledger.Approve), guardianOpine(a, ledger.Veto), guardianUndo(a))
	c.AddCommand(guardianMail(a))
	return cli.Group(c)
}

func guardianInit(a *cli.App) *cobra.Command {
	var file, name string
	c := &cobra.Command{
		Use: "init --key FILE", Short: "create a guardian key", Args: cli.Exactly(0),
		Long: "Writes FILE, which you keep secret, and FILE.pub, which you give to the owner of the vault.\n" +
			"The key opens your share of the recovery key, and signs what you approve or veto.",
		Example: "  holdfast guardian init --key anna.key --name Anna",
		RunE: func(*cobra.Command, []string) error {
			if file == "" {
				return exit.Usagef("--key is needed")
			}
			if name == "" {
				name = strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
			}
			name = typed.Name(name)
			key, err := guardian.Init(file, name)
			if errors.Is(err, fs.ErrExist) {
				return exit.WithHint(err, exit.Usage, "name another file; a key is never overwritten")
			}
			if err != nil {
				return err
			}
			public := key.Public()
			a.Report(keyMessage{Name: name, Key: public.Key.String(), KeyFile: file, PublicFile: guardian.PublicPath(file)}, func() {
				a.Printf("guardian %s %s\n", name, public.Key)
				a.Say("keep %s secret, and keep a copy", file)
				a.Say("give %s to the owner of the vault, and confirm the key above with them separately, for example by phone", guardian.PublicPath(file))
			})
			return nil
		},
	}
	f := c.Flags()
	f.StringVar(&file, "key", "", "where to write the key")
	f.StringVar(&name, "name", "", "name shown to the owner and the other guardians (default: the key file's name)")
	return c
}

func guardianShareShow(a *cli.App) *cobra.Command {
	var file, out, page, tag, network string
	var bootstrap []string
	c := &cobra.Command{
		Use: "show", Short: "decrypt and print your share of the recovery key", Args: cli.Exactly(0),
		Long: "Fetches the vault's rules, decrypts and verifies your share, and prints it with the details\n" +
			"needed to find the vault. On a machine that knows the vault, --vault and --bootstrap are not\n" +
			"needed. Keep the share secret: enough shares together can read everything in the vault.",
		Example: "  holdfast guardian share show --key anna.key --vault VAULT --bootstrap ADDR --out anna-share.txt\n  holdfast guardian share show --key anna.key --vault shop --page anna-share.html",
		RunE: func(c *cobra.Command, _ []string) error {
			language, err := guarding.LanguageOf(tag)
			if err != nil {
				return err
			}
			if out != "" && page != "" {
				return exit.Usagef("--out cannot be used with --page")
			}
			place := access.PlaceFlags{Bootstrap: bootstrap, Network: network, Key: file}
			access.PreferGuarded(a, place)
			key, err := access.GuardianKey(a, &place)
			if err != nil {
				return err
			}
			where, err := access.Lookup(a, place)
			if err != nil {
				return err
			}
			own, err := devices.ShareOf(c.Context(), where, key)
			if err != nil {
				return err
			}
			if own.Charter.Number != own.Newest.Number {
				a.Warn("this share is of rule set %d of the vault; the one in force, number %d, names other guardians", own.Charter.Number, own.Newest.Number)
			}
			if page != "" {
				return keepSharePage(a, language, own, key.Name, page)
			}
			if out != "" {
				return keepShare(a, own.File, out)
			}
			a.Report(shareMessageOf(own.File, own.Charter.Number), func() { err = a.PrintFile(own.File.Text()) })
			return err
		},
	}
	f := c.Flags()
	f.StringVar(&file, "key", "", guarding.KeyHelp)
	f.StringVar(&out, "out", "", "write the share to this file, readable by you alone, instead of printing it")
	f.StringVar(&page, "page", "", "write the share to this file as an HTML page for printing, readable by you alone")
	guarding.LanguageFlag(c.Flags(), &tag)
	f.StringSliceVar(&bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line")
	f.StringVar(&network, "network", "", "name of the network (default: that of the bootstrap node)")
	return c
}

// keepShare writes the share where nobody else can read it.
func keepShare(a *cli.App, f guardian.ShareFile, path string) error {
	if err := writeNew(path, f.Text()); err != nil {
		return err
	}
	a.Say("wrote share %d of %d to %s; any %d of them open the vault", f.Share.Index, f.Share.Of, path, f.Share.Threshold)
	return nil
}
