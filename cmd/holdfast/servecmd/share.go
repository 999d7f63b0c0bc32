package servecmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway"
	"holdfast/internal/remedy"
)

// This file holds how the commands for keys and tokens reach the vault. Their change is in force on this machine before that.

// vaultTime is how long they wait for the vault.
const vaultTime = 15 * time.Second

// share brings a removal, a revocation or a lift to the vault, or says that the vault lacks it.
//
// SPEC: If another machine's gateway writes, and does not read the same file, the command fails and says to repeat it there.
func share(ctx context.Context, a *cli.App, c gateway.Config, file string) error {
	ctx, cancel := context.WithTimeout(ctx, vaultTime)
	defer cancel()
	const notYet = "this change is in force on this machine, but is not in the vault yet"
	switch err := gateway.ShareRevocations(ctx, c); {
	case err == nil:
	case errors.Is(err, tablestore.ErrNoTable):
		a.Warn(notYet + "; the first start of the gateway stores it there")
	case errors.Is(err, gateway.ErrOtherVersion):
		a.Warn(notYet + ", because the gateway runs an older program; restart it with this program")
	case errors.Is(err, tablestore.ErrStandby), errors.Is(err, tablestore.ErrOtherWriter):
		if !gateway.WriterReads(ctx, file) {
			return exit.WithHint(fmt.Errorf("this change is in force only on this machine: %w", err), exit.NoRight,
				"run the same command on the machine whose gateway writes")
		}
		a.Warn("the gateway that writes follows the same file, but the vault may lack this change until this machine's gateway writes")
	default:
		a.Warn("%s, so other gateways and copies lack it; this machine's gateway stores it there as soon as it can write; %v says why it cannot",
			notYet, remedy.Command{"status"})
	}
	return nil
}

// readdKey adds a key that has existed before, and lifts its removal if there was one. A removed key may have had fewer
// rights than the default, so it needs them named.
func readdKey(ctx context.Context, a *cli.App, c gateway.Config, k accesskeys.Key, namesRights bool) error {
	fetching, stopFetching := context.WithTimeout(ctx, vaultTime)
	defer stopFetching()
	unread := gateway.FetchRevocations(fetching, c, k)
	book, err := accesskeys.LoadBook(c.BookFile())
	if err != nil {
		return explainKeys(err)
	}
	if !namesRights && book.HasRemoved(k) {
		return exit.WithHint(errors.New("this key had been removed, so its rights must be named; nothing was changed"), exit.Usage,
			"add --allow RIGHT; for all rights: --allow all --create-buckets")
	}
	locking, stopLocking := context.WithTimeout(ctx, keyLockTime)
	defer stopLocking()
	lifted, err := accesskeys.Readd(locking, c.Home.AccessKeyFile(c.Name), k)
	if err != nil {
		return explainKeys(err)
	}
	if unread != nil {
		a.Warn("the vault cannot be read; if this key was removed on another machine, it stays refused until you repeat this command")
	}
	if lifted {
		a.Say("this key had been removed, and works again; the derived keys that were revoked stay refused")
		return share(ctx, a, c, c.Home.AccessKeyFile(c.Name))
	}
	return nil
}

// listed returns the keys or tokens of a file that work, with all their revocations, and warns of the others.
func listed(a *cli.App, c gateway.Config, file string) ([]accesskeys.Key, error) {
	set, err := accesskeys.Load(file)
	if err != nil {
		return nil, err
	}
	book, err := accesskeys.LoadBook(c.BookFile())
	if err != nil {
		return nil, err
	}
	working, removed := book.Bind(set)
	for _, k := range removed {
		a.Warn("%s (%s) is refused: it was removed, although %s still has it", k.Name, k.ID, file)
	}
	return working.All(), nil
}
