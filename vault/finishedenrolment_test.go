//go:build slow

package vault_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// The enrolment of a reader fails, and the owner no longer wants it. A later change finishes it all the
// same, also on another machine, and gives that reader the new key. The owner is told how to end that.
func TestFinishedEnrolmentIsNamed(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	for _, machine := range []string{"same", "other"} {
		t.Run(machine, func(t *testing.T) {
			n := clienttest.NewNetwork(t, 4, 4)
			m := clienttest.CreateVault(t, n)
			words, later := m.Kit.Entropy, m
			if machine == "other" {
				later = m.Joined("desk", devices.NewDevice{Rights: ledger.Full})
			}
			key, index, err := local.NewDeviceKeys()
			if err != nil {
				t.Fatal(err)
			}
			unwanted := devices.NewDevice{Rights: ledger.Read, Request: ledger.JoinRequest{Device: key.Public(), Name: "laptop", Index: index.Recipient().String()}}
			s := m.Synced()
			away := s.Replica.Charter().Members[2:]
			for _, member := range away {
				if _, err := n.Break(t.Context(), testnet.Kill, "operator="+member.Name); err != nil {
					t.Fatal(err)
				}
			}
			if _, _, err := s.Registry.AddDevice(t.Context(), words, unwanted); !errors.Is(err, poll.ErrNoQuorum) {
				t.Fatalf("with two members: %v", err)
			}
			s.Close()
			for _, member := range away {
				if _, err := n.Heal(t.Context(), "operator="+member.Name); err != nil {
					t.Fatal(err)
				}
			}

			s = later.Synced()
			if _, enrolled := s.Replica.History.Grants[key.Public()]; enrolled {
				t.Fatal("the failed command has enrolled the device")
			}
			var warnings []string
			s.Replica.Options.Warn = func(text string) { warnings = append(warnings, text) }
			if _, err := s.Charters.Change(t.Context(), words, charters.Change{Rotate: true}); err != nil {
				t.Fatal(err)
			}
			given, err := s.Charters.IdentitiesGiven(t.Context())
			if err != nil || given[key.Public()] != s.Replica.Charter().Identity {
				t.Fatalf("the enrolment was not finished: %v, %v", given, err)
			}
			if !slices.ContainsFunc(warnings, func(w string) bool { return strings.Contains(w, "device revoke "+key.Public().String()) }) {
				t.Errorf("the device was given the new key, and the warnings are %q", warnings)
			}
			if r, err := s.Registry.RevokeDevice(t.Context(), words, key.Public().String()); err != nil || !r.Rotated {
				t.Errorf("rotated %v: %v", r.Rotated, err)
			}
		})
	}
}
