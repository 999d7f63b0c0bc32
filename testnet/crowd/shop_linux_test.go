//go:build slow

package crowd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"holdfast"
	"holdfast/erasure"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/local"
)

// shop is the folder of one machine with one vault.
type shop string

func (s shop) path(name string) string { return filepath.Join(string(s), name) }

// create makes the vault unless the shop has one, with at least as many members as the code has shards.
func (s shop) create(ctx context.Context, bootstrap []string, code erasure.Code) (plan vault.Plan, err error) {
	const day = 24 * time.Hour
	home := local.Home{Dir: s.path("home"), Cache: s.path("cache")}
	if home.Taken("shop") {
		return plan, nil
	}
	options := vault.CreateOptions{
		Name: "shop", Device: "till", Bootstrap: bootstrap, Code: code, Rights: ledger.Full,
		Retention: 30 * day, Cooling: 7 * day, Trash: 7 * day, KeepKit: func(local.Kit) error { return nil },
		Confirm: func(p vault.Plan) error {
			if len(p.Members) < code.N {
				return fmt.Errorf("only %d members were found", len(p.Members))
			}
			return nil
		},
	}
	err = retry(func() (err error) {
		check(os.RemoveAll(string(s)))
		_, plan, err = vault.Create(ctx, home, options)
		return err
	})
	return plan, err
}

func (s shop) with(ctx context.Context, f func(*holdfast.Vault) error) error {
	v, err := holdfast.Open(ctx, "", &holdfast.Options{Home: s.path("home"), Cache: s.path("cache")})
	if err != nil {
		return err
	}
	return errors.Join(f(v), v.Close())
}

// backup adds a file to the shop's data, and backs up all of it.
func (s shop) backup(ctx context.Context, file string, size int) error {
	writeNoise(filepath.Join(s.path("data"), file), size)
	return s.with(ctx, func(v *holdfast.Vault) error {
		_, err := v.Backup(ctx, []string{s.path("data")}, &holdfast.BackupOptions{Host: "till"})
		return err
	})
}

// restore restores the newest snapshot without a cache, and compares it with the shop's data.
func (s shop) restore(ctx context.Context) error {
	check(os.RemoveAll(s.path("cache")), os.RemoveAll(s.path("restored")))
	return s.with(ctx, func(v *holdfast.Vault) error {
		if _, err := v.Restore(ctx, holdfast.Latest, s.path("restored"), &holdfast.RestoreOptions{Path: s.path("data")}); err != nil {
			return err
		}
		return run("diff", "-r", s.path("data"), s.path("restored"))
	})
}

// concerns returns what holdfast status would tell the owner.
func (s shop) concerns(ctx context.Context) (all []holdfast.Concern, err error) {
	err = s.with(ctx, func(v *holdfast.Vault) (err error) {
		all, err = v.Concerns(ctx)
		return err
	})
	return all, err
}
