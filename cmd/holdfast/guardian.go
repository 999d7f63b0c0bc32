package main

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/lookup"
)

func guardianCommand(a *app) *cobra.Command {
	c := &cobra.Command{
		Use: "guardian", Short: "act as a guardian: approve or veto requests, and help recover a vault", GroupID: groupGuardian,
		Example: "  holdfast guardian init --key anna.key --name Anna\n  holdfast guardian confirm --key anna.key --vault VAULT --bootstrap ADDR",
	}
	share := &cobra.Command{
		Use: "share", Short: "show your share of a vault's recovery key",
		Example: "  holdfast guardian share show --key anna.key --vault VAULT --bootstrap ADDR",
	}
	share.AddCommand(guardianShareShow(a))
	c.AddCommand(guardianInit(a), group(share), guardianConfirm(a), guardianList(a), guardianRequests(a), guardianOpine(a, ledger.Approve), guardianOpine(a, ledger.Veto), guardianUndo(a))
	return group(c)
}

func guardianInit(a *app) *cobra.Command {
	var file, name string
	c := &cobra.Command{
		Use: "init --key FILE", Short: "create a guardian key", Args: exactly(0),
		Long: "Writes FILE, which you keep secret, and FILE.pub, which you give to the owner of the vault.\n" +
			"The key opens your share of the recovery key, and signs what you approve or veto.",
		Example: "  holdfast guardian init --key anna.key --name Anna",
		RunE: func(*cobra.Command, []string) error {
			if file == "" {
				return usagef("--key is needed")
			}
			if name == "" {
				name = strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
			}
			name = typed.Name(name)
			key, err := guardian.Init(file, name)
			if errors.Is(err, fs.ErrExist) {
				return withHint(err, exitUsage, "name another file; a key is never overwritten")
			}
			if err != nil {
				return err
			}
			public := key.Public()
			if a.json {
				a.emit(map[string]any{"message_type": "guardian", "name": name, "key": public.Key.String(), "key_file": file, "public_file": guardian.PublicPath(file)})
				return nil
			}
			a.printf("guardian %s %s\n", name, public.Key)
			a.say("keep %s secret, and keep a copy", file)
			a.say("give %s to the owner of the vault, and confirm the key above with them separately, for example by phone", guardian.PublicPath(file))
			return nil
		},
	}
	f := c.Flags()
	f.StringVar(&file, "key", "", "where to write the key")
	f.StringVar(&name, "name", "", "name shown to the owner and the other guardians (default: the key file's name)")
	return c
}

func guardianShareShow(a *app) *cobra.Command {
	var file, out, page, tag, network string
	var bootstrap []string
	c := &cobra.Command{
		Use: "show --key FILE", Short: "decrypt and print your share of the recovery key", Args: exactly(0),
		Long: "Fetches the vault's charter, decrypts and verifies your share, and prints it with the details\n" +
			"needed to find the vault. On a machine that knows the vault, --vault and --bootstrap are not\n" +
			"needed. Keep the share secret: enough shares together can read everything in the vault.",
		Example: "  holdfast guardian share show --key anna.key --vault VAULT --bootstrap ADDR --out anna-share.txt\n  holdfast guardian share show --key anna.key --vault shop --page anna-share.html",
		RunE: func(c *cobra.Command, _ []string) error {
			language, err := languageOf(tag)
			if err != nil {
				return err
			}
			if out != "" && page != "" {
				return usagef("--out cannot be used with --page")
			}
			key, err := a.guardianKey(file)
			if err != nil {
				return err
			}
			where, err := a.lookup(placeFlags{bootstrap, network, file})
			if err != nil {
				return err
			}
			own, err := devices.ShareOf(c.Context(), where, key)
			if err != nil {
				return err
			}
			if own.Charter.Number != own.Newest.Number {
				a.warn("this share is of charter %d of the vault; the one in force, number %d, names other guardians", own.Charter.Number, own.Newest.Number)
			}
			if page != "" {
				return a.keepSharePage(language, own, key.Name, page)
			}
			if out != "" {
				return a.keepShare(own.File, out)
			}
			if a.json {
				a.emit(shareFields(own.File, own.Charter.Number))
				return nil
			}
			return a.printFile(own.File.Text())
		},
	}
	f := c.Flags()
	f.StringVar(&file, "key", "", "the guardian's key file")
	f.StringVar(&out, "out", "", "write the share to this file, readable by you alone, instead of printing it")
	f.StringVar(&page, "page", "", "write the share to this file as an HTML page for printing, readable by you alone")
	languageFlag(c, &tag)
	f.StringSliceVar(&bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line")
	f.StringVar(&network, "network", "", "name of the network (default: that of the bootstrap node)")
	return c
}

func shareFields(f guardian.ShareFile, charter int64) map[string]any {
	return map[string]any{
		"message_type": "share", "share": f.Share.Code(), "index": f.Share.Index, "threshold": f.Share.Threshold, "of": f.Share.Of,
		"vault": f.Vault.String(), "network": f.Network, "bootstrap": f.Bootstrap, "charter": charter,
	}
}

// keepShare writes the share where nobody else can read it.
func (a *app) keepShare(f guardian.ShareFile, path string) error {
	if err := writeNew(path, f.Text()); err != nil {
		return err
	}
	a.say("wrote share %d of %d to %s; any %d of them open the vault", f.Share.Index, f.Share.Of, path, f.Share.Threshold)
	return nil
}

// lookup says which vault is meant and where to ask for it: by its ID and bootstrap
// addresses, on any machine, as this machine knows it, or as the key file names it.
func (a *app) lookup(f placeFlags) (lookup.Lookup, error) {
	l := lookup.Lookup{Network: f.network, Options: a.options()}
	var err error
	if l.Bootstrap, err = a.addresses(f.bootstrap); err != nil {
		return l, err
	}
	id, noID := ident.ParseCID(typed.Plain(a.vaultRef()))
	if noID == nil && len(l.Bootstrap) > 0 {
		l.Vault = id
		return l, nil
	}
	h, err := home()
	if err != nil {
		return l, err
	}
	name, err := h.Find(a.vaultRef())
	if noID == nil && errors.Is(err, local.ErrAmbiguous) { // several profiles of one vault
		l.Vault = id
		l.Bootstrap, err = addressesOf(h, id)
		return l, err
	}
	if errors.Is(err, local.ErrNoVault) {
		if place, ok := a.placeIn(f.key); ok {
			l.Vault, l.Network, l.Bootstrap = place.Vault, cmp.Or(l.Network, place.Network), append(l.Bootstrap, place.Bootstrap...)
			return l, nil
		}
		return l, withHint(err, exitNoVault, "on a machine that does not know the vault, give its ID with --vault, and --bootstrap ADDR")
	}
	if err != nil {
		return l, err
	}
	p, err := h.Load(name)
	l.Vault, l.Bootstrap = p.Vault, append(l.Bootstrap, p.Bootstrap...)
	return l, err
}

// addressesOf returns the bootstrap addresses in all of this machine's profiles of a vault.
func addressesOf(h local.Home, id ident.CID) (all []string, err error) {
	names, err := h.Names()
	for _, name := range names {
		if p, err := h.Load(name); err == nil && p.Vault == id {
			all = append(all, p.Bootstrap...)
		}
	}
	return all, err
}

// placeIn returns the one vault that a guardian's key file names, or of several the one
// whose ID --vault gives.
func (a *app) placeIn(path string) (place guardian.Place, ok bool) {
	if path == "" {
		return place, false
	}
	c, err := guardian.ReadContribution(path)
	if err != nil {
		return place, false
	}
	found := slices.DeleteFunc(c.Places, func(p guardian.Place) bool { return a.vault != "" && p.Vault.String() != typed.Plain(a.vault) })
	if len(found) != 1 {
		return place, false
	}
	return found[0], true
}
