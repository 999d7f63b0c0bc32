package vaultcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

func vaultDevice(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "device", Short: "add, list, renew and revoke the devices of a vault",
		Example: "  holdfast vault device add web-01.txt --rights append --quota 500GB --phrase-file kit.txt\n  holdfast vault device list\n  holdfast vault device revoke web-01 --phrase-file kit.txt",
	}
	c.AddCommand(deviceAdd(a), deviceList(a), deviceRenew(a), deviceRevoke(a))
	return cli.Group(c)
}

// addFlags are the flags of `vault device add`.
type addFlags struct {
	rights, quota, expires string
	phrase, invite, key    string
}

func deviceAdd(a *cli.App) *cobra.Command {
	var f addFlags
	c := &cobra.Command{
		Use: "add FILE --rights RIGHTS --phrase-file FILE", Short: "enrol a machine that has written a join request", Args: cli.Exactly(1),
		Long: "Records the machine in the vault's ledger and writes an invitation for it. This needs the\n" +
			"recovery kit and a quorum of the members. The quota counts the machine's shards on all\n" +
			"operators together: with code 4/8, half of it is data. Adding a machine again replaces its\n" +
			"rights.\n\n" +
			"A request that was swapped on its way would enrol another machine. To rule that out, pass the\n" +
			"key that the machine printed with --device.",
		Example: "  holdfast vault device add web-01.txt --rights append --quota 500GB --phrase-file kit.txt\n  holdfast vault device add laptop.txt --rights read --expires 90d --phrase-file kit.txt --invite laptop-invite.txt",
		RunE: func(c *cobra.Command, args []string) error {
			return addDevice(c.Context(), a, args[0], f)
		},
	}
	fl := c.Flags()
	fl.StringVar(&f.rights, "rights", "", "rights of the device: append, read, gateway or full")
	fl.StringVar(&f.key, "device", "", "the machine's key, as holdfast vault join --request printed it; any other request is refused")
	quotaFlag(fl, &f.quota)
	fl.StringVar(&f.expires, "expires", "", "when its rights expire, such as 90d or 2027-12-31 (default: never)")
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringVar(&f.invite, "invite", "", "where to write the invitation (default: FILE.invite)")
	return c
}

func (f addFlags) device(path string) (n devices.NewDevice, err error) {
	if f.rights == "" {
		return n, exit.Usagef("--rights is needed: append, read, gateway or full")
	}
	if n.Rights, err = ledger.ParseRights(f.rights); err != nil {
		return n, exit.UsageError(err)
	}
	if n.Quota, err = readQuota(f.quota, n.Rights); err != nil {
		return n, err
	}
	if f.expires != "" {
		if n.Life, err = cli.ParseLife(f.expires, time.Now()); err != nil {
			return n, err
		}
		if n.Life == 0 {
			return n, exit.Usagef("--expires must be longer than 0")
		}
	}
	if n.Request, err = devices.ReadRequest(path); err != nil {
		return n, exit.Unreadable(err)
	}
	return n, checkRequester(path, n.Request, f.key)
}

// checkRequester refuses a join request that is not signed by the key that was typed, if one was.
func checkRequester(path string, r ledger.JoinRequest, typedKey string) error {
	if typedKey == "" {
		return nil
	}
	key, err := ident.ParsePublicKey(typed.Plain(typedKey))
	if err != nil {
		return exit.Usagef("--device must be the whole key that holdfast vault join --request printed: %w", err)
	}
	if key != r.Device {
		return exit.WithHint(fmt.Errorf("the join request %s is from another machine, with the key %s", path, r.Device), exit.Config,
			"do not enrol it; get the file from your machine again, by another route")
	}
	return nil
}

func addDevice(ctx context.Context, a *cli.App, path string, f addFlags) error {
	n, err := f.device(path)
	if err != nil {
		return err
	}
	if f.invite == "" {
		f.invite = path + ".invite"
	}
	if err := local.Absent(f.invite); err != nil {
		return err
	}
	if f.key == "" && n.Rights.CanRead() {
		a.Warn("--device was not given: the machine with the key %s can read all backups once it is enrolled; if yours printed another key, revoke this one at once", n.Request.Device)
	}
	s, kit, err := openAsOwner(ctx, a, f.phrase)
	if err != nil {
		return err
	}
	defer s.Close()
	wasGateway := s.Replica.History.Grants[n.Request.Device].Rights == ledger.Gateway
	invite, _, err := s.Registry.AddDevice(ctx, kit.Entropy, n)
	if err != nil {
		return err
	}
	text, err := invite.Text()
	if err == nil {
		err = atomicfile.WriteFile(f.invite, text, 0o644)
	}
	if err != nil {
		return exit.WithHint(err, exit.Failed, "the device is enrolled; the same command with another --invite writes its invitation")
	}
	warnOfClosedStore(a, s)
	granted := s.Replica.History.Grants[n.Request.Device]
	if !wasGateway {
		sayUsualQuota(a, n.Quota, granted, s.Replica.Charter())
	}
	if n.Quota == devices.UsualQuota {
		n.Quota = devices.TotalQuota(granted, s.Replica.Charter())
	}
	key := n.Request.Device.String()
	a.ReportFunc(func() cli.Message {
		grant := vaulttext.GrantFields{Name: n.Request.Name, Device: key, Rights: n.Rights}
		return addedMessage{GrantFields: grant, Quota: n.Quota, Vault: s.Replica.Vault().String(), Invite: f.invite}
	}, func() {
		a.Printf("device %s %s\nrights %s\ninvite %s\n", n.Request.Name, key, n.Rights, cli.FileName(f.invite))
		a.Say("hand %s to that machine, where the next step is: %v", f.invite, remedy.Command{"vault", "join", s.Replica.Vault().String(), "--invite", "FILE"})
	})
	return nil
}

func deviceList(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list the enrolled devices, and what each may still add", Args: cli.Exactly(0), Example: "  holdfast vault device list",
		Long: "Asks every node how much space each device uses. \"can add\" is the most that a thief with the\n" +
			"device could still store; a node that does not answer counts as empty. A device with append\n" +
			"rights sees only itself.",
		RunE: func(c *cobra.Command, _ []string) error {
			s, _, err := a.Synced(c.Context())
			if err != nil {
				return err
			}
			defer s.Close()
			uses, err := s.Registry.DeviceUses(c.Context())
			if err != nil {
				return err
			}
			for _, u := range uses {
				PrintDevice(a, u)
			}
			if len(uses) > 1 {
				a.Say("this machine is %s", prose.Short(s.Replica.Profile.Device.Public().String()))
			}
			return nil
		},
	}
}

func PrintDevice(a *cli.App, u devices.DeviceUse) {
	g := u.Grant
	a.Reportf(vaulttext.DeviceMessageOf(u),
		"%-20s %-7s %s   %d entries   %s used%s%s\n", g.Name, g.Rights, prose.Short(g.Device.String()), u.Entries, prose.FormatSize(u.Used), deviceTerms(u), prose.Mark(u.Revoked, "   revoked"))
}

// deviceTerms says within what a device may add, and until when.
func deviceTerms(u devices.DeviceUse) string {
	text := ""
	if bound := vaulttext.BoundText(u); bound != "" {
		text = "   can add " + bound
	}
	if u.Grant.Expires != 0 && !u.Revoked {
		text += "   until " + typed.FormatTime(ledger.Time(u.Grant.Expires))
	}
	return text
}

func deviceRevoke(a *cli.App) *cobra.Command {
	var phrase string
	var yes bool
	c := &cobra.Command{
		Use: "revoke DEVICE --phrase-file FILE", Short: "revoke a device permanently", Args: cli.Exactly(1),
		Long: "DEVICE is a name, a key, or the beginning of a key. The revocation is recorded in the vault's\n" +
			"ledger, which needs the recovery kit and a quorum of the members; from then on they refuse the\n" +
			"device. Its backups stay, and it may have kept copies of what it has read.\n\n" +
			"If the device had read rights, new data is encrypted with a new key, which the remaining devices\n" +
			"with read rights receive. After 16 changes in two years, this waits for the cooling-off period;\n" +
			"run the same command again to complete it. The new key voids all open requests: they are named\n" +
			"first, with a question on a terminal.\n\n" +
			"An unfinished backup of the device would block the deletion of data. To cancel that backup the\n" +
			"members get new vote keys, unless a request to delete is open.",
		Example: "  holdfast vault device revoke web-01 --phrase-file kit.txt",
		RunE: func(c *cobra.Command, args []string) error {
			s, kit, err := openAsOwner(c.Context(), a, phrase)
			if err != nil {
				return err
			}
			defer s.Close()
			voided := reviewVoiding(a, s, yes)
			r, err := s.Registry.RevokeDevice(c.Context(), kit.Entropy, args[0])
			if errors.Is(err, devices.ErrNotRotated) && r.Device.Grant.Device == s.Replica.Device() {
				return exit.WithRemedy(err, exit.NoRight,
					remedy.Stepf("this device has revoked itself; on another device, or after %v, run: %v",
						remedy.Command{"recover"}, remedy.Command{"vault", "device", "revoke", s.Replica.Device().String(), "--phrase-file", "FILE"}))
			}
			if err != nil {
				return err
			}
			printRevoked(a, r, voided.told)
			return nil
		},
	}
	c.Flags().BoolVar(&yes, "yes", false, voidYesHelp)
	c.Flags().StringVar(&phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	return c
}

// Revoke revokes a device for another command, which reports it. Without yes, a person is asked before requests are voided.
func Revoke(ctx context.Context, a *cli.App, s *vault.Session, words seal.Entropy, device string, yes bool) error {
	reviewVoiding(a, s, yes)
	_, err := s.Registry.RevokeDevice(ctx, words, device)
	return err
}

func printRevoked(a *cli.App, r devices.Revoked, voided []messages.Voided) {
	g := r.Device.Grant
	a.Report(revokedMessage{
		GrantFields: vaulttext.GrantFieldsOf(g), Acks: r.Final.Acks, Members: r.Final.Members, Rotated: r.Rotated, Unfinished: deleting.UnfinishedOf(r.Unfinished),
		Voided: voided,
	}, func() {
		known := "it was revoked before"
		if r.Final.Members > 0 {
			known = fmt.Sprintf("%d of %d members have it", r.Final.Acks, r.Final.Members)
		}
		a.Printf("device %s %s is revoked (%s)\n", g.Name, prose.Short(g.Device.String()), known)
	})
	if r.Closed {
		a.Say("its unfinished backup is cancelled, and no longer blocks deletions")
	}
	if len(r.Unfinished) > 0 {
		a.Warn("its unfinished backup blocks the deletion of data until the rules change (%v); next: %v",
			r.Why, remedy.Command{"vault", "change", "--renew", "--phrase-file", "FILE"})
	}
	if r.Rotated {
		a.Say("new data is encrypted with a key that this device does not have; it may have kept copies of older data")
	}
}
