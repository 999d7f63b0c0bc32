package nodecmd

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/policy"
)

// allowFlags are those of node allow.
type allowFlags struct {
	dir, quota, until, grant string
	remove                   bool
}

func nodeAllow(a *cli.App) *cobra.Command {
	var f allowFlags
	c := &cobra.Command{
		Use: "allow [VAULT]", Short: "allow a vault on a node, and set its quota", Args: cli.Between(0, 1),
		Long: "Gives a vault space on this node, whether or not the node is running. With vaults = \"listed\"\n" +
			"in node.toml, the node accepts no other vaults. A setting made here overrides an operator's\n" +
			"grant (--grant). Without VAULT, the command lists the allowed vaults. It never removes stored\n" +
			"data.",
		Example: "  holdfast node allow VAULT --quota 500GB\n  holdfast node allow VAULT --remove\n  holdfast node allow --grant vault.grant",
		RunE: func(_ *cobra.Command, args []string) error {
			if err := thisnode.NeedDir(f.dir); err != nil {
				return err
			}
			switch {
			case f.grant != "" && len(args) == 0 && f.quota == "" && f.until == "" && !f.remove:
				return installGrant(a, f)
			case f.grant != "" || f.remove && (len(args) == 0 || f.quota != "" || f.until != ""):
				return exit.Usagef("--grant takes no VAULT, --quota, --until or --remove; --remove needs a VAULT, and takes no --quota or --until")
			case len(args) == 0:
				return listAllowed(a, f.dir)
			}
			return allowVault(a, f, args[0])
		},
	}
	thisnode.DirFlag(c, &f.dir)
	cli.SizeFlag(c.Flags(), &f.quota, "quota", "", "space that the vault may use on this node, such as 500GB (default: no limit)")
	c.Flags().StringVar(&f.until, "until", "", "end date or duration, such as 2027-12-31 or 90d (default: no end)")
	c.Flags().StringVar(&f.grant, "grant", "", "install this grant file, written by holdfast operator grant")
	c.Flags().BoolVar(&f.remove, "remove", false, "take the vault off the list")
	return c
}

func allowVault(a *cli.App, f allowFlags, arg string) error {
	vault, err := vaultArg(arg)
	if err != nil {
		return err
	}
	if f.remove {
		if err := policy.Disallow(f.dir, vault); err != nil {
			return err
		}
		a.Reportf(disallowMessage{Dir: f.dir, Vault: vault.String(), Removed: true}, "vault %s is not on the node's list; its stored shards stay\n", vault)
		return nil
	}
	one := policy.Allowance{Vault: vault}
	if f.quota != "" {
		if one.Quota, err = cli.ParseQuota(f.quota); err != nil {
			return err
		}
		if one.Quota == 0 {
			return exit.Usagef("--quota 0 is not allowed: leave --quota out for no limit, or take the vault off the list with --remove")
		}
	}
	if one.Until, err = cli.ParseUntil(f.until, a.Clock()); err != nil {
		return err
	}
	if err := policy.Allow(f.dir, one); err != nil {
		return err
	}
	printAllowed(a, one, false)
	return nil
}

func installGrant(a *cli.App, f allowFlags) error {
	g, err := policy.InstallGrant(f.dir, f.grant)
	if err != nil {
		return err
	}
	one := policy.Allowance{Vault: g.Vault, Quota: g.Quota}
	if g.Expires != 0 {
		one.Until = ledger.Time(g.Expires)
	}
	printAllowed(a, one, true)
	return nil
}

func listAllowed(a *cli.App, dir string) error {
	list, err := policy.Allowances(dir)
	if err != nil {
		return err
	}
	grants, err := policy.Grants(dir)
	if err != nil && !errors.Is(err, identity.ErrNoCertificate) {
		return err
	}
	for _, one := range list {
		printAllowed(a, one, false)
	}
	for _, one := range grants {
		if !slices.ContainsFunc(list, func(own policy.Allowance) bool { return own.Vault == one.Vault }) {
			printAllowed(a, one, true)
		}
	}
	if len(list)+len(grants) == 0 {
		a.Say("no vault is listed: the settings in node.toml apply to all vaults")
	}
	return nil
}

// printAllowed says what a vault gets; granted on all of the operator's nodes or here.
func printAllowed(a *cli.App, one policy.Allowance, granted bool) {
	a.Report(allowMessage{Vault: one.Vault.String(), Quota: one.Quota, Grant: granted, Until: cli.TimeIfSet(one.Until)}, func() {
		by, end := "", int64(0)
		if granted {
			by = ", by a grant"
		}
		if !one.Until.IsZero() {
			end = one.Until.UnixMilli()
		}
		a.Printf("vault %s   %s%s%s\n", one.Vault, quotaText(one.Quota), endText(end), by)
	})
}
