package vaultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/armour"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// pairMessage is printed by s3 pair export and s3 pair join.
type pairMessage struct {
	Name    string `json:"name"`     // of the vault on this machine
	Device  string `json:"device"`   // the key that the machines share
	KeyFile string `json:"key_file"` // that holds the access keys
}

func (pairMessage) MessageType() string { return "s3_pair" }

// pairFlags are the flags of the commands below `s3 pair`.
type pairFlags struct {
	phrase, device, name, keys string
	quota                      string
	bootstrap                  []string
}

// PairCommand returns holdfast s3 pair.
func PairCommand(a *cli.App) *cobra.Command {
	var f pairFlags
	export := &cobra.Command{
		Use: "export FILE", Short: "write the secret file with which another machine becomes this gateway's standby", Args: cli.Exactly(1),
		Long: "FILE has this device's keys, and can read the whole vault. The device needs the right gateway, and\n" +
			"must make no backups. With --phrase-file, this machine is first enrolled as such a device.",
		Example: "  holdfast s3 pair export pair.txt --phrase-file kit.txt --keys /shared/s3-keys.toml",
		RunE:    func(c *cobra.Command, args []string) error { return f.export(c.Context(), a, args[0]) },
	}
	export.Flags().StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit, to enrol this machine first; - for standard input")
	export.Flags().StringVar(&f.device, "device", cli.Hostname(), "with --phrase-file: device name of the pair")
	quotaFlag(export.Flags(), &f.quota)
	join := &cobra.Command{
		Use: "join FILE", Short: "make this machine the same device as another gateway", Args: cli.Exactly(1),
		Long:    "FILE comes from holdfast s3 pair export; - is standard input. Revoking the device locks out both machines.",
		Example: "  holdfast s3 pair join pair.txt --keys /shared/s3-keys.toml",
		RunE:    func(c *cobra.Command, args []string) error { return f.join(c.Context(), a, args[0]) },
	}
	c := &cobra.Command{Use: "pair", Short: "set up a gateway and its standby", Example: export.Example + "\n" + join.Example}
	for _, sub := range []*cobra.Command{export, join} {
		sub.Flags().StringVar(&f.keys, "keys", "", "keep the access keys in this `file`, which you give to both machines")
		sub.Flags().StringVar(&f.name, "name", "", "name of the vault on this machine (default: the name it already has)")
		sub.Flags().StringSliceVar(&f.bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line")
		c.AddCommand(sub)
	}
	return cli.Group(c)
}

func (f pairFlags) export(ctx context.Context, a *cli.App, path string) error {
	if path == "-" {
		return exit.Usagef("give a file's name: the keys are never printed")
	}
	h, err := cli.Home()
	if err == nil {
		err = local.Absent(path)
	}
	if err != nil {
		return err
	}
	name, err := f.enrolled(ctx, a, h)
	if err != nil {
		return err
	}
	s, err := vault.Open(ctx, h, name, a.Options())
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := s.Replica.Sync(ctx); err != nil {
		return err
	}
	text, err := devices.SharePair(s.Replica)
	if errors.Is(err, devices.ErrNotForPair) {
		return exit.WithRemedy(err, exit.NoRight, remedy.Stepf("enrol one in another %s: %v", cli.EnvHome, remedy.Command{"s3", "pair", "export", "FILE", "--phrase-file", "KIT"}))
	}
	if err == nil {
		err = f.linkKeys(h.AccessKeyFile(name))
	}
	if err == nil {
		err = atomicfile.WriteFile(path, text, 0o600)
	}
	if err != nil {
		return err
	}
	if set, err := accesskeys.Load(h.AccessKeyFile(name)); f.phrase != "" && err == nil && len(set.All()) > 0 {
		a.Warn("the key file has access keys from before this device; after a theft, remove each: %v", remedy.Command{"s3", "key", "remove", "NAME"})
	}
	f.print(a, h, s.Replica.Profile)
	a.Say("%s is secret; on the other machine run %v, and then delete it on both", path, remedy.Command{"s3", "pair", "join", "FILE"})
	a.Say("next, on both machines: %v", remedy.Command{"serve", "s3", "--standby"})
	return nil
}

// enrolled returns the name of the vault whose device is shared. With the words it makes that device.
func (f pairFlags) enrolled(ctx context.Context, a *cli.App, h local.Home) (string, error) {
	if f.phrase == "" && f.quota != "" {
		return "", exit.Usagef("--quota needs --phrase-file")
	}
	if f.phrase == "" {
		return h.Find(cmp.Or(f.name, a.VaultRef()))
	}
	c, err := claim(a, f.phrase, nil, f.bootstrap, f.name, f.device, string(ledger.Gateway))
	if err != nil {
		return "", err
	}
	c.Enrol = true
	if c.Quota, err = readQuota(f.quota, c.Rights); err != nil {
		return "", err
	}
	got, err := access.KitPointer(a).Claim(ctx, h, c)
	if errors.Is(err, local.ErrExists) {
		return "", exit.WithHint(err, exit.Usage, "leave out --phrase-file if this machine is a gateway already; otherwise set another "+cli.EnvHome)
	}
	if err != nil {
		return "", err
	}
	Inherit(ctx, a, h, got.Charter.Network, c.Kit.Entropy.OwnerKey())
	NoteKit(ctx, a, h, c.Kit, got.Charter)
	sayOwnQuota(a, c.Quota, got.Profile, got.Charter)
	return got.Profile.Name, nil
}

func (f pairFlags) join(ctx context.Context, a *cli.App, path string) error {
	p, err := readPair(a, path)
	if err != nil {
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("give the file that %v has written", remedy.Command{"s3", "pair", "export"}))
	}
	h, err := cli.Home()
	if err != nil {
		return err
	}
	addrs, err := a.Addresses(f.bootstrap)
	if err != nil {
		return err
	}
	p.Name, p.Bootstrap = cmp.Or(f.name, p.Name), append(addrs, p.Bootstrap...)
	if known, err := h.Load(p.Name); err != nil || known.Device.Public() != p.Device.Public() { // or else the command is repeated
		if _, err := devices.JoinPair(ctx, h, p, a.Options()); errors.Is(err, local.ErrExists) {
			return fmt.Errorf("%w; if that device was revoked, move %s away and join again; otherwise give --name", err, h.VaultDir(p.Name))
		} else if err != nil {
			return err
		}
	}
	if err := f.linkKeys(h.AccessKeyFile(p.Name)); err != nil {
		return err
	}
	f.print(a, h, p)
	a.Say("delete the pair's file, which is secret; next: %v", remedy.Command{"serve", "s3", "--standby"})
	return nil
}

func readPair(a *cli.App, path string) (p local.Profile, err error) {
	var text []byte
	if path == "-" {
		text, err = typed.Read(a.In, armour.MaxText)
	} else {
		text, err = armour.ReadFile(path)
	}
	if err != nil {
		return p, err
	}
	return local.ParsePairText(text)
}

// linkKeys turns the profile's key file into a link to that of --keys, so that no command can change another.
// The profile's keys move there if it does not exist. Two files are never merged, which could revive a removed key.
func (f pairFlags) linkKeys(own string) error {
	if f.keys == "" {
		return nil
	}
	shared := cli.Absolute(f.keys)
	mine, err := linkguard.ReadFile(own)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	ownInfo, _ := os.Stat(own)
	switch info, failed := os.Stat(shared); {
	case failed != nil:
		err = atomicfile.WriteFile(shared, mine, 0o600)
	case os.SameFile(info, ownInfo):
		return nil
	case len(mine) > 0:
		err = fmt.Errorf("it exists, and %s has access keys too; remove one of the two", own)
	default:
		_, err = accesskeys.Load(shared)
	}
	if err == nil {
		_ = linkguard.Remove(own) // a file that stays makes the link fail
		err = linkguard.Symlink(shared, own)
	}
	if err != nil {
		return exit.WithHint(fmt.Errorf("--keys %s: %w", f.keys, err), exit.Config, "fix that, and repeat the command without --phrase-file")
	}
	return nil
}

func (f pairFlags) print(a *cli.App, h local.Home, p local.Profile) {
	m := pairMessage{p.Name, p.Device.Public().String(), cli.Absolute(cmp.Or(f.keys, h.AccessKeyFile(p.Name)))}
	a.Reportf(m, "this machine is a gateway of vault %s, as device %s\n", m.Name, m.Device)
	a.Say("its access keys are in %s; give both machines the same file, also after each change", m.KeyFile)
}
