//go:build slow

package vault_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/visit"
)

// Only its author knows what a sharing opens. A thief of the words can ask for the change that the
// owner is about to make, with shares that open nothing: the owner must not send guardians to that request.
func TestChangeAdoptsNoForeignShares(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 2, 2))
	_, appoint := appointing(t, m)
	mustChange(m, appoint)
	thief := m.Joined("thief", devices.NewDevice{Rights: ledger.Full})
	thief.Kit = m.Kit
	_, public := people(t, "Cleo", "Dan")
	replace := func() func(*ledger.Charter) error { return charters.AppointGuardians(m.Kit.Entropy, public, 2) }
	shorten := func() func(*ledger.Charter) error {
		return func(c *ledger.Charter) error { c.Retention = 60; return nil }
	}
	other, err := guardian.Split(seal.Entropy{1}, charterInForce(m).Salt, public, 2)
	if err != nil {
		t.Fatal(err)
	}
	ask := func(who *clienttest.Merchant, alter func(*ledger.Charter) error) charters.Changed {
		out, err := tryChange(who, charters.Change{Alter: alter})
		if !errors.Is(err, charters.ErrWaits) {
			t.Fatal(err)
		}
		return out
	}
	for what, alter := range map[string]func() func(*ledger.Charter) error{"other guardians": replace, "less retention": shorten} {
		planted := ask(thief, func(c *ledger.Charter) error {
			err := alter()(c)
			c.Secret = other.Secret
			return err
		})
		own := ask(m, alter())
		if own.Request == planted.Request {
			t.Errorf("%s: the owner is given the thief's request", what)
		}
		if ask(m, alter()).Request != own.Request {
			t.Errorf("%s: the same command makes another request", what)
		}
	}
}

// Approving any charter lets the words admit f more operators. Guardians must see those admitted so far.
func TestGuardiansSeeEarlierStrangers(t *testing.T) {
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 2, 2))
	_, appoint := appointing(t, m)
	mustChange(m, appoint)
	mustChange(m, charters.Change{Admit: []ident.PublicKey{ident.NewPrivateKey([32]byte{1}).Public()}})
	if _, err := tryChange(m, charters.Change{Alter: func(c *ledger.Charter) error { c.Retention--; return nil }}); !errors.Is(err, charters.ErrWaits) {
		t.Fatal(err)
	}
	s := m.Open()
	defer s.Close()
	v, err := visit.Open(t.Context(), lookup.Lookup{Vault: s.Replica.Vault(), Network: s.Replica.Charter().Network, Bootstrap: s.Replica.Profile.Bootstrap, Options: m.Options()})
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	for who, list := range map[string]func(context.Context) ([]requests.Case, error){"device": s.Requests.Cases, "guardian": v.Cases} {
		cases, err := list(t.Context())
		if err != nil || !slices.ContainsFunc(cases, func(k requests.Case) bool { return k.State.Open() && len(k.Unapproved) == 1 }) {
			t.Errorf("a %s is not told of the stranger: %v", who, err)
		}
	}
}

// A thief who appoints the same guardians first, with shares that open nothing, leaves the owner
// nothing to change. The owner must not take that for success.
func TestForeignSharesInForceAreNamed(t *testing.T) {
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 2, 2))
	thief := m.Joined("thief", devices.NewDevice{Rights: ledger.Full})
	thief.Kit = m.Kit
	_, public := people(t, "Cleo", "Dan")
	mustChange(thief, charters.Change{Alter: charters.AppointGuardians(seal.Entropy{1}, public, 2)})
	for who, want := range map[*clienttest.Merchant]bool{m: true, thief: false} {
		var said []string
		options := who.Options()
		options.Warn = func(text string) { said = append(said, text) }
		s, err := vault.Open(t.Context(), who.Home, "shop", options)
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.Charters.Change(t.Context(), m.Kit.Entropy, charters.Change{Alter: charters.AppointGuardians(m.Kit.Entropy, public, 2)})
		s.Close()
		if warned := strings.Contains(strings.Join(said, "\n"), "new shares"); err != nil || warned != want {
			t.Errorf("warned %v, want %v: %v", warned, want, err)
		}
	}
	out, err := tryChange(m, charters.Change{Alter: charters.AppointGuardians(m.Kit.Entropy, public, 2), Renew: true})
	if !errors.Is(err, charters.ErrWaits) || !out.Request.Defined() {
		t.Errorf("no new shares are requested: %v", err)
	}
}
