package vaultcmd

import (
	"context"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// joinFlags are the flags of `vault join`.
type joinFlags struct {
	phrase, request, invite string
	name, rights, device    string
	quota                   string
	bootstrap               []string
}

func vaultJoin(a *cli.App) *cobra.Command {
	var f joinFlags
	c := &cobra.Command{
		Use: "join [VAULT] --request FILE | --invite FILE | --phrase-file FILE", Short: "make this machine a device of a vault", Args: cli.Between(0, 1),
		Long: "Without the recovery kit, joining takes three steps: this machine writes a request\n" +
			"(--request), the owner answers with an invitation (holdfast vault device add), and this machine\n" +
			"accepts it (--invite). Neither file is secret. The invitation must come from the owner: give\n" +
			"VAULT to verify that.\n\n" +
			"With the recovery kit (--phrase-file), this machine is enrolled in one step, which needs a\n" +
			"quorum of the members. VAULT is the vault's ID; it is optional with a kit or an invitation.",
		Example: "  holdfast vault join --request web-01.txt --name shop\n  holdfast vault join VAULT --invite web-01.txt.invite\n  holdfast vault join --phrase-file kit.txt --rights append",
		RunE: func(c *cobra.Command, args []string) error {
			return join(c.Context(), a, args, f)
		},
	}
	fl := c.Flags()
	fl.StringVar(&f.request, "request", "", "write a request for the owner to this file")
	fl.StringVar(&f.invite, "invite", "", "invitation file from the owner")
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringVar(&f.name, "name", "", "name of the vault on this machine (default: the name it already has)")
	fl.StringVar(&f.rights, "rights", string(ledger.Full), "with --phrase-file: rights of this machine: append, read, gateway or full")
	quotaFlag(fl, &f.quota)
	fl.StringVar(&f.device, "device", cli.Hostname(), "device name of this machine")
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line")
	return c
}

func join(ctx context.Context, a *cli.App, args []string, f joinFlags) error {
	switch {
	case f.request != "" && f.invite+f.phrase != "", f.invite != "" && f.phrase != "":
		return exit.Usagef("--request, --invite and --phrase-file exclude each other")
	case f.quota != "" && f.phrase == "":
		return exit.Usagef("--quota needs --phrase-file; otherwise the owner gives it to vault device add")
	case f.request != "":
		if len(args) > 0 {
			return exit.Usagef("--request takes no VAULT: the owner's invitation names the vault")
		}
		return writeRequest(a, f)
	case f.invite != "":
		return takeInvite(ctx, a, args, f)
	}
	claim, err := claim(a, f.phrase, args, f.bootstrap, f.name, f.device, f.rights)
	if err != nil {
		return err
	}
	claim.Enrol = true
	if claim.Quota, err = readQuota(f.quota, claim.Rights); err != nil {
		return err
	}
	return runClaim(ctx, a, claim, "vault_join")
}

func writeRequest(a *cli.App, f joinFlags) error {
	if err := cli.PlainName("--device", f.device); err != nil {
		return err
	}
	h, err := cli.Home()
	if err != nil {
		return err
	}
	if err := local.Absent(f.request); err != nil {
		return err
	}
	text, key, err := devices.RequestToJoin(h, f.name, f.device, a.Options())
	if err != nil {
		return err
	}
	if err := atomicfile.WriteFile(f.request, text, 0o644); err != nil {
		return err
	}
	a.Report(joinRequestMessage{Device: key.String(), Name: f.device, File: f.request}, func() {
		a.Printf("device %s %s\nrequest %s\n", f.device, key, cli.FileName(f.request))
		a.Say("hand %s to the vault's owner, and the key by another route, for %v; next here: %v",
			f.request, remedy.Command{"vault", "device", "add", "FILE", "--device", "KEY", "--rights", "RIGHTS", "--phrase-file", "KIT"}, remedy.Command{"vault", "join", "--invite", "FILE"})
	})
	return nil
}

func takeInvite(ctx context.Context, a *cli.App, args []string, f joinFlags) error {
	h, err := cli.Home()
	if err != nil {
		return err
	}
	j := devices.JoinOptions{Name: f.name, Options: a.Options()}
	if j.Invite, err = devices.ReadInvite(f.invite); err != nil {
		return exit.Unreadable(err)
	}
	if len(args) == 1 {
		if j.Vault, err = ident.ParseCID(args[0]); err != nil {
			return exit.Usagef("VAULT: %w", err)
		}
	}
	if j.Bootstrap, err = a.Addresses(f.bootstrap); err != nil {
		return err
	}
	got, err := devices.Join(ctx, h, j)
	if err != nil {
		return withClosedStoreHint(err, j.Invite)
	}
	return vaulttext.Claimed(ctx, a, h, got, j.Invite.Rights(), "vault_join")
}
