package nodecmd

import (
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/policy"
)

func operatorGrant(a *cli.App) *cobra.Command {
	var key, quota, until, out string
	c := &cobra.Command{
		Use: "grant VAULT --quota SIZE --key FILE --out FILE", Short: "give a vault space on all of your nodes", Args: cli.Exactly(1),
		Long: "Signs a grant that lets each of the operator's nodes store shards of the vault, up to a quota.\n" +
			"Install the file on each node with holdfast node allow --grant FILE. A later grant for the same\n" +
			"vault replaces it.",
		Example: "  holdfast operator grant VAULT --quota 500GB --key operator.key --out vault.grant",
		RunE: func(_ *cobra.Command, args []string) error {
			if key == "" || quota == "" || out == "" {
				return exit.Usagef("--key, --quota and --out are needed")
			}
			now := a.Clock()
			g := ledger.VaultGrant{Issued: ledger.Millis(now)}
			var err error
			if g.Vault, err = vaultArg(args[0]); err != nil {
				return err
			}
			if g.Quota, err = cli.ParseQuota(quota); err != nil {
				return err
			}
			end, err := cli.ParseUntil(until, now)
			if err != nil {
				return err
			}
			if !end.IsZero() {
				g.Expires = ledger.Millis(end)
			}
			return grantVault(a, g, key, out)
		},
	}
	f := c.Flags()
	f.StringVar(&key, "key", "", "the operator's key file")
	cli.SizeFlag(f, &quota, "quota", "", "space that the vault may use on each node, such as 500GB; 0 for no limit")
	f.StringVar(&until, "until", "", "end date or duration, such as 2027-12-31 or 90d (default: no end)")
	f.StringVar(&out, "out", "", "where to write the grant")
	return c
}

func grantVault(a *cli.App, g ledger.VaultGrant, key, out string) error {
	operator, name, err := a.OperatorKey(key)
	if err != nil {
		return err
	}
	text, err := policy.SignGrantFile(operator, g)
	if err != nil {
		return err
	}
	if err := cli.ReplaceKind(out, text); err != nil {
		return err
	}
	a.ReportFunc(func() cli.Message {
		m := grantMessage{Operator: operator.Public().String(), Vault: g.Vault.String(), Quota: g.Quota, File: out}
		if g.Expires != 0 {
			m.Until = new(cli.Time(ledger.Time(g.Expires)))
		}
		return m
	}, func() {
		a.Printf("operator %s gives vault %s %s on each node%s\n", name, g.Vault, quotaText(g.Quota), endText(g.Expires))
		a.Say("next, on each node: %v", remedy.Command{"node", "allow", "--grant", out})
	})
	return nil
}

// vaultArg reads the ID of a vault, which need not be known here.
func vaultArg(s string) (ident.CID, error) {
	vault, err := ident.ParseCID(typed.Plain(s))
	if err != nil {
		return vault, exit.Usagef("not a vault ID: %.80q (holdfast vault show prints it)", s)
	}
	return vault, nil
}

func quotaText(n int64) string {
	if n == 0 {
		return "as much as there is"
	}
	return prose.FormatSize(n)
}

func endText(ms int64) string {
	if ms == 0 {
		return ""
	}
	return " until " + ledger.Time(ms-1).Local().Format(time.DateOnly) // a day ends at its midnight
}
