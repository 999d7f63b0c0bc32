package access

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// Store returns the vaults that are guarded on this machine.
func Store() (guardian.Store, error) {
	h, err := cli.Home()
	return guardian.StoreIn(h.Dir), err
}

// Guarded finds a vault in the store, as guardian.Store.Find does.
func Guarded(ref string) (guardian.Guarded, error) {
	store, err := Store()
	if err != nil {
		return guardian.Guarded{}, guardian.ErrNotGuarded
	}
	g, err := store.Find(ref)
	if errors.Is(err, guardian.ErrManyGuarded) {
		err = exit.WithHint(err, exit.Usage, "name one with --vault NAME")
	}
	return g, err
}

// KeyFile returns the file that --key names, or else the store's key for the vault that is meant.
func KeyFile(a *cli.App, given string) (string, error) {
	if given != "" {
		return given, nil
	}
	store, err := Store()
	if err != nil {
		return "", err
	}
	vault, _ := VaultID(a) // without one the default key applies
	path, err := store.KeyFor(vault)
	if errors.Is(err, guardian.ErrManyKeys) {
		return "", exit.Usagef("--key is needed: %w", err)
	}
	if err != nil {
		return "", exit.WithRemedy(errors.New("--key is needed: the file that holdfast guardian init has written"), exit.Usage,
			remedy.Stepf("add --key FILE; after %v, this machine remembers the key", remedy.Command{"guardian", "confirm", "--key", "FILE"}))
	}
	return path, nil
}

// GuardianKey reads the key that KeyFile names, and notes its file in the flags.
func GuardianKey(a *cli.App, f *PlaceFlags) (key guardian.Key, err error) {
	if f.Key, err = KeyFile(a, f.Key); err != nil {
		return key, err
	}
	return a.GuardianKey(f.Key)
}

// Vaults returns the vaults that a guardian's command is about if it names none: those in the store, and
// this machine's own. With --key they are the key's. It returns none if the store has none of them.
func Vaults(a *cli.App, f PlaceFlags) (all []guardian.Guarded) {
	store, err := Store()
	if err != nil || a.VaultRef() != "" || len(f.Bootstrap) > 0 {
		return nil
	}
	if all, err = store.List(); err != nil {
		a.Warn("%v; to repair it: %v", err, remedy.Command{"guardian", "confirm", "--key", "FILE", "--vault", "ID"})
	}
	if f.Key != "" {
		path, _ := filepath.Abs(f.Key)
		all = slices.DeleteFunc(all, func(g guardian.Guarded) bool { return !slices.Contains(g.Keys, path) })
	}
	if own, err := ownVault(""); err == nil && len(all) > 0 && !slices.ContainsFunc(all, func(g guardian.Guarded) bool { return g.Vault == own.Vault }) {
		all = append(all, guardian.Guarded{Name: own.Name, Place: guardian.Place{Vault: own.Vault}})
	}
	return all
}

// ownVault returns the profile that a name stands for.
func ownVault(ref string) (local.Profile, error) {
	h, err := cli.Home()
	if err != nil {
		return local.Profile{}, err
	}
	name, err := h.Find(ref)
	if err != nil {
		return local.Profile{}, err
	}
	return h.Load(name)
}

// guardedOnly is Vaults without this machine's own.
func guardedOnly(a *cli.App, f PlaceFlags) []guardian.Guarded {
	return slices.DeleteFunc(Vaults(a, f), func(g guardian.Guarded) bool { return len(g.Keys) == 0 })
}

// PreferGuarded lets a guardian's command that names no vault mean the guarded one, not this machine's own.
func PreferGuarded(a *cli.App, f PlaceFlags) {
	if all := guardedOnly(a, f); len(all) == 1 {
		a.Vault = all[0].Vault.String()
	}
}

// EachVault runs do for each of Vaults as if --vault named it, or once if there are none. A failure does
// not keep the other vaults from their turn. The name is empty for a vault that is not in the store.
func EachVault(a *cli.App, f PlaceFlags, do func(name string) error) error {
	return each(a, Vaults(a, f), do)
}

// EachGuarded is EachVault for a command that needs the guardian's key.
func EachGuarded(a *cli.App, f PlaceFlags, do func(name string) error) error {
	return each(a, guardedOnly(a, f), do)
}

func each(a *cli.App, all []guardian.Guarded, do func(name string) error) (failed error) {
	if len(all) == 0 {
		if g, err := Guarded(a.VaultRef()); err == nil && a.VaultRef() != "" {
			return do(g.Name)
		}
		return do("")
	}
	defer func() { a.Vault = "" }()
	for _, g := range all {
		a.Vault = g.Vault.String()
		err := do(g.Name)
		if err != nil && len(all) > 1 {
			err = fmt.Errorf("vault %s: %w", g.Name, err)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// Guard notes a vault in the store. Without a name, one that this machine also backs up to gets that of its profile.
func Guard(name, keyFile string, p guardian.Place) (guardian.Guarded, error) {
	store, err := Store()
	if err != nil {
		return guardian.Guarded{}, err
	}
	if own, err := ownVault(name); name != "" && err == nil && own.Vault != p.Vault {
		return guardian.Guarded{}, fmt.Errorf("this machine's own vault is called %s; choose another --name", name)
	}
	if _, unlisted := store.Find(p.Vault.String()); name == "" && unlisted != nil {
		own, _ := ownVault(p.Vault.String())
		name = own.Name
	}
	return store.Add(name, keyFile, p)
}

// Choice is a request among which a guardian can choose.
type Choice struct {
	Vault ident.CID
	ID    string
	Text  string
}

// SelectVaultOf sets --vault to the one of several vaults that has a request. It asks them all, since
// the owner of one could make a request whose short ID is that of another's.
func SelectVaultOf(ctx context.Context, a *cli.App, f PlaceFlags, ref string) error {
	all := Vaults(a, f)
	if len(all) < 2 {
		PreferGuarded(a, f)
		return nil
	}
	var found []ident.CID
	var names []string
	failed := EachVault(a, f, func(name string) error {
		v, err := Visit(ctx, a, f)
		if err != nil {
			return err
		}
		defer v.Close()
		if _, err = v.Case(ctx, ref); err == nil {
			found, names = append(found, v.Charter().ID()), append(names, name)
		}
		if errors.Is(err, requests.ErrNoRequest) {
			return nil
		}
		return err
	})
	switch {
	case len(found) > 1:
		return exit.Usagef("%s each have a request %s; name one with --vault NAME", strings.Join(names, " and "), ref)
	case len(found) == 0 && failed != nil:
		return failed
	case len(found) == 0:
		return fmt.Errorf("%w in any vault of this machine: %s", requests.ErrNoRequest, ref)
	case failed != nil:
		a.Warn("using request %s of vault %s; not all vaults could be asked: %v", ref, names[0], failed)
	}
	a.Vault = found[0].String()
	return nil
}

// Choose sets --vault to that of the only choice, or of the one that a person picks, and returns the request's ID.
func Choose(ctx context.Context, a *cli.App, verb string, all []Choice) (string, error) {
	pick := 1
	switch {
	case len(all) == 0:
		return "", exit.WithRemedy(fmt.Errorf("there is no request to %s", verb), exit.Failed, remedy.Stepf("list all requests: %v", remedy.Command{"guardian", "requests", "--all"}))
	case len(all) > 1 && !a.IsInteractive():
		return "", exit.WithRemedy(fmt.Errorf("there are %d requests to %s", len(all), verb), exit.Usage, remedy.Stepf("add the ID of one; %v lists them",
			remedy.Command{"guardian", "requests"}))
	case len(all) > 1:
		for i, c := range all {
			cli.Writef(a.Err, "%3d  %.8s  %s\n", i+1, c.ID, c.Text)
		}
		answer, err := a.AskLine(ctx, fmt.Sprintf("which one do you want to %s (1 to %d)?", verb, len(all)))
		if err != nil {
			return "", err
		}
		if pick, _ = strconv.Atoi(answer); pick < 1 || pick > len(all) {
			return "", exit.WithHint(errors.New("no request was chosen"), exit.Usage, "run the command again, and enter a number from the list")
		}
	}
	if a.VaultRef() == "" {
		a.Vault = all[pick-1].Vault.String()
	}
	return all[pick-1].ID, nil
}
