package guarding

import (
	"context"
	"fmt"
	"io"
	"strings"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
)

// ShowGuardians names the people, with the whole of their keys: what they read out
// is what decides whether a file is theirs.
func ShowGuardians(a *cli.App, w io.Writer, people []guardian.Public, threshold int) {
	if len(people) == 0 {
		cli.Writef(w, "guardians: none; losing the kit loses the vault\n")
		return
	}
	cli.Writef(w, "guardians: any %d of %d recover the key, and approve\n", threshold, len(people))
	for _, p := range people {
		cli.Writef(w, "  guardian %-20s %s\n", visible.Name(p.Name), p.Key.String())
	}
}

func PrintGuardians(a *cli.App, c ledger.Charter) {
	a.Printf("%s\n", GuardedBy(c))
	for _, g := range c.Guardians {
		a.Printf("  guardian %-16s %s\n", visible.Name(g.Name), g.Key.String())
	}
}

// GuardedBy says in one line what guardians mean for a vault.
func GuardedBy(c ledger.Charter) string {
	n := len(c.Guardians)
	if n == 0 {
		return "guardians: none; the recovery kit alone opens the vault, and losing it loses everything"
	}
	var names []string
	for _, g := range c.Guardians {
		names = append(names, g.Name)
	}
	if len(c.Secret) == 0 {
		return fmt.Sprintf("guardians: %d of %d approve (%s); the key cannot be recovered from them", c.Threshold, n, strings.Join(names, ", "))
	}
	return fmt.Sprintf("guardians: %d of %d recover the key, and approve (%s); %d may be lost", c.Threshold, n, strings.Join(names, ", "), n-int(c.Threshold))
}

// ReadShares adds what guardians bring to a recovery, and addresses.
func ReadShares(ctx context.Context, a *cli.App, r *devices.Recovery, shares, bootstrap []string) error {
	given, err := a.Addresses(bootstrap)
	if err != nil {
		return err
	}
	s, err := access.SharesFrom(ctx, a, shares)
	if err != nil {
		return err
	}
	r.Bootstrap, r.Contributions = append(given, r.Bootstrap...), s.Shares
	if len(r.Bootstrap)+s.Addresses() == 0 {
		return ErrNoAddress()
	}
	return nil
}

func ErrNoAddress() error {
	return exit.Usagef("--bootstrap is needed: no share and no key file names an address")
}
