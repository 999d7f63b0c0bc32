package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"holdfast/internal/atomicfile"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
)

// guardiansOf reads the public files that --guardian names.
func guardiansOf(files []string) ([]guardian.Public, error) {
	var out []guardian.Public
	for _, path := range files {
		p, err := guardian.ReadPublic(path)
		if err != nil {
			return nil, orUsage(err)
		}
		out = append(out, p)
	}
	return out, nil
}

// orUsage makes a file that is not there a mistake in the command line.
func orUsage(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return usage(err)
	}
	return err
}

// showGuardians names the people, with the whole of their keys: what they read out
// is what decides whether a file is theirs.
func (a *app) showGuardians(w io.Writer, people []guardian.Public, threshold int) {
	if len(people) == 0 {
		writef(w, "guardians: none; losing the kit loses the vault\n")
		return
	}
	writef(w, "guardians: any %d of %d recover the key, and approve\n", threshold, len(people))
	for _, p := range people {
		writef(w, "  guardian %-20s %s\n", visible.Name(p.Name), p.Key.String())
	}
}

func (a *app) printGuardians(c ledger.Charter) {
	a.printf("%s\n", guardedBy(c))
	for _, g := range c.Guardians {
		a.printf("  guardian %-16s %s\n", visible.Name(g.Name), g.Key.String())
	}
}

// guardedBy says in one line what guardians mean for a vault.
func guardedBy(c ledger.Charter) string {
	n := len(c.Guardians)
	if n == 0 {
		return "guardians: none; the phrase alone opens the vault, and losing it loses everything"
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

// readShares adds what guardians bring to a recovery, and addresses.
func (a *app) readShares(ctx context.Context, r *devices.Recovery, shares, bootstrap []string) error {
	given, err := a.addresses(bootstrap)
	if err != nil {
		return err
	}
	s, err := a.sharesFrom(ctx, shares)
	if err != nil {
		return err
	}
	r.Bootstrap, r.Contributions = append(given, r.Bootstrap...), s.shares
	if len(r.Bootstrap)+s.addresses() == 0 {
		return errNoAddress()
	}
	return nil
}

func errNoAddress() error {
	return usagef("--bootstrap is needed: no share and no key file names an address")
}

// contribution reads what one guardian brings; - is standard input.
func (a *app) contribution(path string) (guardian.Contribution, error) {
	if path == "-" {
		return guardian.ReadContributionFrom(a.in, "standard input")
	}
	c, err := guardian.ReadContribution(path)
	if err == nil && c.HasKey() {
		a.warnModeless(path)
	}
	return c, err
}

// writeNew writes a file that only its owner can read, and replaces none.
func writeNew(path, text string) error {
	if _, err := os.Lstat(path); err == nil {
		return usagef("%s already exists; name another file", path)
	}
	return atomicfile.WriteFile(path, []byte(text), 0o600)
}
