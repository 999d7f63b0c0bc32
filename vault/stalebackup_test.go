package vault_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/devices"
	"holdfast/vault/poll"
)

// The key was changed to shut a stolen reader out. A device that has not heard of that reaches enough holders,
// and too few members. It sends nothing under the old key: a holder could keep it for the thief.
func TestStaleBackupDisclosesNothing(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	for name, rotate := range map[string]func(*merchant, []ledger.Member){
		"the member that answers was away":    revokeUnseen,
		"too few members confirm the charter": rotateUntold,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNetwork(t, 10, 5) // each operator has a holder beside its member
			m := createVault(t, n)
			stolen, err := m.joined("laptop", devices.NewDevice{Rights: ledger.Read}).home.Load("shop")
			if err != nil {
				t.Fatal(err)
			}
			host := m.joined("host", devices.NewDevice{Rights: ledger.Append})
			rotate(m, m.charter().Members)
			if err := host.tryBackup([]byte("written after the revocation")); !errors.Is(err, poll.ErrNoQuorum) {
				t.Errorf("the backup ends with %v", err)
			}
			if opened := openedOnDisks(t, n, stolen.Identities[0]); len(opened) > 0 {
				t.Errorf("the old key opens the new snapshot in %q", opened)
			}
		})
	}
}

// revokeUnseen revokes the laptop while one member is away, and leaves only that one up.
func revokeUnseen(m *merchant, members []ledger.Member) {
	away := m.killMembers(members[0])
	s := m.open()
	defer s.Close()
	if r, err := s.Registry.RevokeDevice(m.t.Context(), m.kit.Entropy, "laptop"); err != nil || !r.Rotated {
		m.t.Fatalf("rotated %v: %v", r.Rotated, err)
	}
	m.killMembers(members[1:]...)
	if _, err := m.net.Heal(m.t.Context(), away[0]); err != nil {
		m.t.Fatal(err)
	}
}

// rotateUntold makes a rotation final, which no member is told, and leaves one member less than a quorum up.
func rotateUntold(m *merchant, members []ledger.Member) {
	s := m.open()
	defer s.Close()
	if err := s.KeepUntold(m.t.(*testing.T), m.kit.Entropy, charters.Change{Rotate: true}); err != nil {
		m.t.Fatal(err)
	}
	m.killMembers(members[s.Charter().Quorum()-1:]...)
}

// killMembers ends the nodes of members, and no other node of their operators. It returns their names.
func (m *merchant) killMembers(members ...ledger.Member) (names []string) {
	for _, node := range m.net.Status(m.t.Context()) {
		for _, member := range members {
			if node.Status != nil && fmt.Sprint(node.Status.Node) == member.Node.String() {
				names = append(names, node.Name)
			}
		}
	}
	if len(names) != len(members) {
		m.t.Fatalf("%d nodes for %d members", len(names), len(members))
	}
	for _, name := range names {
		if _, err := m.net.Break(m.t.Context(), testnet.Kill, name); err != nil {
			m.t.Fatal(err)
		}
	}
	return names
}

// openedOnDisks lists the nodes' files with the end of a metadata segment whose snapshot an identity opens.
func openedOnDisks(t *testing.T, n *testnet.Network, id seal.Identity) (paths []string) {
	t.Helper()
	err := filepath.WalkDir(n.Dir(), func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return nil // running nodes remove files
		}
		data, _ := os.ReadFile(path)
		before, sizes, found := bytes.Cut(data, []byte("hfmeta1\x00"))
		if !found || len(sizes) < 24 {
			return nil
		}
		size := min(binary.LittleEndian.Uint64(sizes[16:]), uint64(len(before)))
		if _, err := seal.OpenBytes(before[len(before)-int(size):], 1<<20, id); err == nil {
			paths = append(paths, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}
