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
	"holdfast/seal"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/replica/history"
	"holdfast/vault/sessiontest"
)

// A reader is revoked, and the key not changed yet, or not given to the other readers. A machine that only
// appends takes its name. The repeated command must not revoke that one and report success.
func TestRepeatedRevokeSparesANamesake(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	t.Run("before the rotation", func(t *testing.T) { repeatRevoke(t, false) })
	t.Run("before the renewal", func(t *testing.T) { repeatRevoke(t, true) })
}

func repeatRevoke(t *testing.T, rotated bool) {
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	stolen := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read}).Synced().Replica.Device()
	reader := m.Joined("reader", devices.NewDevice{Rights: ledger.Read})
	s := m.Synced()
	body, err := ledger.RevokeBody{Device: stolen}.Encode()
	if err == nil {
		_, err = s.Replica.Append(t.Context(), m.Kit.Entropy.OwnerKey(), ledger.Entry{Kind: ledger.KindRevoke}, body)
	}
	if s.Replica.Flush(); err == nil && rotated {
		err = sessiontest.KeepUntold(t, s, m.Kit.Entropy, charters.Change{Rotate: true})
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
	m.Joined("laptop", devices.NewDevice{Rights: ledger.Append})

	s = m.Synced()
	_, err = s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "laptop")
	if !errors.Is(err, history.ErrManyDevices) || !strings.Contains(err.Error(), stolen.String()) || len(s.Replica.History.Revoked) != 1 {
		t.Fatalf("%d devices are revoked: %v", len(s.Replica.History.Revoked), err)
	}
	if r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, stolen.String()); err != nil || !r.Rotated {
		t.Fatalf("rotated %v: %v", r.Rotated, err)
	}
	if reader.Synced(); !opensNewData(reader, s.Replica.Charter()) {
		t.Error("the other reader has not got the new key")
	}
	if r, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "laptop"); err != nil || r.Device.Grant.Device == stolen {
		t.Errorf("by name, after the rotation: %v", err)
	}
}

// Two revoked devices have one name, and the second still has the key in force. The owner who repeats
// the command is asked for the key, and not told that the device is gone.
func TestRepeatedRevokeOfTwoNamesakes(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	for range 2 {
		device := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read}).Synced().Replica.Device()
		s := m.Synced()
		body, err := ledger.RevokeBody{Device: device}.Encode()
		if err == nil {
			_, err = s.Replica.Append(t.Context(), m.Owner(), ledger.Entry{Kind: ledger.KindRevoke}, body)
		}
		if err := errors.Join(err, s.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := m.Open().Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "laptop"); !errors.Is(err, history.ErrManyDevices) {
		t.Errorf("the repeated command ends with %v", err)
	}
}

// A device asks for the right to read with a recipient that nothing can be sealed to. It does not get
// the right, and one that an earlier version gave it to keeps no other reader from a new key.
func TestUnusableRecipientStopsNoRenewal(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	host := m.Joined("host", devices.NewDevice{Rights: ledger.Append}).Synced().Replica.Device()
	reader := m.Joined("reader", devices.NewDevice{Rights: ledger.Read})
	s := m.Synced()
	raise := devices.NewDevice{Rights: ledger.Read, Request: ledger.JoinRequest{Device: host, Name: "host", Index: "age1pq1q"}}
	if _, _, err := s.Registry.AddDevice(t.Context(), m.Kit.Entropy, raise); !errors.Is(err, seal.ErrRecipient) || s.Replica.History.Grants[host].Rights != ledger.Append {
		t.Errorf("it has %s rights: %v", s.Replica.History.Grants[host].Rights, err)
	}

	g := s.Replica.History.Grants[host]
	g.Rights, g.Index, g.Issued = ledger.Read, raise.Request.Index, g.Issued+1
	signed, err := ledger.SignGrant(m.Kit.Entropy.OwnerKey(), g)
	if err == nil {
		_, err = devices.Enrol(t.Context(), s.Replica, m.Kit.Entropy.OwnerKey(), signed)
	}
	if err != nil {
		t.Fatal(err)
	}
	var warnings []string
	s.Replica.Options.Warn = func(text string) { warnings = append(warnings, text) }
	if _, err := s.Charters.Change(t.Context(), m.Kit.Entropy, charters.Change{Rotate: true}); err != nil {
		t.Fatal(err)
	}
	if reader.Synced(); !opensNewData(reader, s.Replica.Charter()) {
		t.Error("the other reader has not got the new key")
	}
	if !slices.ContainsFunc(warnings, func(w string) bool { return strings.Contains(w, "device revoke "+host.String()) }) {
		t.Errorf("the warnings are %q", warnings)
	}
}
