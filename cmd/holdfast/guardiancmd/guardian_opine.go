package guardiancmd

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/health"
	"holdfast/health/newstext"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/visit"
)

func guardianRequests(a *cli.App) *cobra.Command {
	var f access.PlaceFlags
	var all bool
	c := &cobra.Command{
		Use: "requests", Short: "list requests to delete snapshots or lower protection", Args: cli.Exactly(0),
		Long: "Lists the requests of every vault that you guard, and says what each open one would do.\n" +
			"It also says after how many more losses backups stop, and the data is gone.\n" + guarding.PlaceHelp,
		Example: "  holdfast guardian requests\n  holdfast guardian requests --key anna.key --vault VAULT --bootstrap ADDR",
		RunE: func(c *cobra.Command, _ []string) error {
			if f.Key != "" {
				if _, err := a.GuardianKey(f.Key); err != nil {
					return err
				}
			}
			return access.EachVault(a, f, func(name string) error {
				v, err := access.Visit(c.Context(), a, f)
				if err != nil {
					return err
				}
				defer v.Close()
				defer remindOfCodes(a, v)
				if err := deleting.Review(c.Context(), a, v, name, all); err != nil {
					return err
				}
				tellMargin(a, name, v.Charter(), v.Margin(c.Context()))
				for _, n := range health.NoticesOf(v.Evictions(c.Context())) {
					a.Warn("%s%v", prose.Mark(name != "", visible.Name(name)+": "), n.Line(v.Charter()))
				}
				return nil
			})
		},
	}
	f.Add(c)
	c.Flags().StringVar(&f.Key, "key", "", guarding.KeyHelp)
	c.Flags().BoolVar(&all, "all", false, "also list requests that were vetoed or have failed")
	return c
}

// speakAsGuardian finds the request that args name, or else the one that waits for the verb, and lets do
// say something about it.
func speakAsGuardian(ctx context.Context, a *cli.App, verb string, args []string, f access.PlaceFlags, do func(deleting.Signer, requests.Case) error) (err error) {
	var ref string
	if len(args) == 0 {
		ref, err = chooseRequest(ctx, a, verb, f)
	} else {
		ref = args[0]
		err = access.SelectVaultOf(ctx, a, f, ref)
	}
	if err != nil {
		return err
	}
	key, err := access.GuardianKey(a, &f)
	if err != nil {
		return err
	}
	v, err := access.Visit(ctx, a, f)
	if err != nil {
		return err
	}
	defer v.Close()
	k, err := v.Case(ctx, ref)
	if err != nil {
		return err
	}
	defer remindOfCodes(a, v)
	return do(deleting.Signer{Visit: v, Key: key.Approval}, k)
}

// chooseRequest looks in every vault. If one cannot be asked, the request that is meant may be there. So it then
// chooses none to approve, and warns before a veto or an undo.
func chooseRequest(ctx context.Context, a *cli.App, verb string, f access.PlaceFlags) (string, error) {
	var all []access.Choice
	err := access.EachGuarded(a, f, func(name string) error {
		f := f
		key, err := access.GuardianKey(a, &f)
		if err != nil {
			return err
		}
		v, err := access.Visit(ctx, a, f)
		if err != nil {
			return err
		}
		defer v.Close()
		cases, err := waitingFor(ctx, v, verb, key.Approval.Public())
		for _, k := range cases {
			all = append(all, access.Choice{Vault: v.Charter().ID(), ID: k.ID(), Text: prose.Mark(name != "", name+": ") + newstext.Voice{}.Asked(k, v.Charter())})
		}
		return err
	})
	if err != nil && (len(all) == 0 || !guarding.Protects(verb)) {
		return "", err
	}
	if err != nil {
		a.Warn("not all vaults could be asked, so another request may wait: %v", err)
	}
	return access.Choose(ctx, a, verb, all)
}

// waitingFor returns the requests to which a verb applies.
func waitingFor(ctx context.Context, v *visit.Visit, verb string, key ident.PublicKey) ([]requests.Case, error) {
	if verb == guarding.VerbUndo {
		return v.Undoable(ctx)
	}
	cases, err := v.Cases(ctx)
	return slices.DeleteFunc(cases, func(k requests.Case) bool {
		return !k.NeedsAttention() || verb == string(ledger.Approve) && k.ApprovedBy(key)
	}), err
}

func guardianOpine(a *cli.App, stance ledger.Stance) *cobra.Command {
	var f access.PlaceFlags
	var yes bool
	c := &cobra.Command{
		Use: string(stance) + " [REQUEST]", Short: deleting.ShortOf(stance), Args: atMostOne,
		Long:    deleting.LongOf(stance) + "\n\nREQUEST is not needed if only one waits; of several, a terminal offers a choice.\n" + guarding.PlaceHelp,
		Example: "  holdfast guardian " + string(stance) + "\n  holdfast guardian " + string(stance) + " 1a2b3c4d --key anna.key --vault VAULT --bootstrap ADDR",
		RunE: func(c *cobra.Command, args []string) error {
			return speakAsGuardian(c.Context(), a, string(stance), args, f, func(s deleting.Signer, k requests.Case) error {
				s.Yes = yes
				return s.Opine(c.Context(), a, k, stance)
			})
		},
	}
	f.Add(c)
	c.Flags().StringVar(&f.Key, "key", "", guarding.KeyHelp)
	deleting.YesFlag(c, stance, &yes)
	return c
}

func guardianUndo(a *cli.App) *cobra.Command {
	var f access.PlaceFlags
	c := &cobra.Command{
		Use: "undo [REQUEST]", Short: "undo a deletion while the data is still in the trash", Args: atMostOne,
		Long: "Asks the members to undo a deletion. One guardian is enough, until the trash period ends.\n\n" +
			"REQUEST is not needed if only one is in the trash; of several, a terminal offers a choice.\n" + guarding.PlaceHelp,
		Example: "  holdfast guardian undo\n  holdfast guardian undo 1a2b3c4d --key anna.key --vault VAULT --bootstrap ADDR",
		RunE: func(c *cobra.Command, args []string) error {
			return speakAsGuardian(c.Context(), a, guarding.VerbUndo, args, f, func(s deleting.Signer, k requests.Case) error {
				return s.Undo(c.Context(), a, k)
			})
		},
	}
	f.Add(c)
	c.Flags().StringVar(&f.Key, "key", "", guarding.KeyHelp)
	return c
}

func atMostOne(c *cobra.Command, args []string) error { return cli.Exactly(min(len(args), 1))(c, args) }
