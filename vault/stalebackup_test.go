//go:build slow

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

	"holdfast/internal/dev/race"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/testnet"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/sessiontest"
)

// The key was changed to shut a stolen reader out. A device that has not heard of that reaches enough holders,
// and too few members. It sends nothing under the old key: a holder could keep it for the thief.
func TestStaleBackupDisclosesNothing(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	for name, rotate := range map[string]func(*clienttest.Merchant, []ledger.Member){
		"the member that answers was away":    revokeUnseen,
		"too few members confirm the charter": rotateUntold,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := clienttest.NewNetwork(t, 10, 5) // each operator has a holder beside its member
			m := clienttest.CreateVault(t, n)
			stolen, err := m.Joined("laptop", devices.NewDevice{Rights: ledger.Read}).Home.Load("shop")
			if err != nil {
				t.Fatal(err)
			}
			host := m.Joined("host", devices.NewDevice{Rights: ledger.Append})
			rotate(m, charterInForce(m).Members)
			if err := tryBackup(host, []byte("written after the revocation")); !errors.Is(err, poll.ErrNoQuorum) {
				t.Errorf("the backup ends with %v", err)
			}
			if opened := openedOnDisks(t, n, stolen.Identities[0]); len(opened) > 0 {
				t.Errorf("the old key opens the new snapshot in %q", opened)
			}
		})
	}
}

// revokeUnseen revokes the laptop while one member is away, and leaves only that one up.
func revokeUnseen(m *clienttest.Merchant, members []ledger.Member) {
	away := killMembers(m, members[0])
	s := m.Open()
	defer s.Close()
	if r, err := s.Registry.RevokeDevice(m.T.Context(), m.Kit.Entropy, "laptop"); err != nil || !r.Rotated {
		m.T.Fatalf("rotated %v: %v", r.Rotated, err)
	}
	killMembers(m, members[1:]...)
	if _, err := m.Net.Heal(m.T.Context(), away[0]); err != nil {
		m.T.Fatal(err)
	}
}

// rotateUntold makes a rotation final, which no member is told, and leaves one member less than a quorum up.
func rotateUntold(m *clienttest.Merchant, members []ledger.Member) {
	s := m.Open()
	defer s.Close()
	if err := sessiontest.KeepUntold(m.T.(*testing.T), s, m.Kit.Entropy, charters.Change{Rotate: true}); err != nil {
		m.T.Fatal(err)
	}
	killMembers(m, members[s.Replica.Charter().Quorum()-1:]...)
}

// killMembers ends the nodes of members, and no other node of their operators. It returns their names.
func killMembers(m *clienttest.Merchant, members ...ledger.Member) (names []string) {
	for _, node := range m.Net.Status(m.T.Context()) {
		for _, member := range members {
			if node.Status != nil && fmt.Sprint(node.Status.Node) == member.Node.String() {
				names = append(names, node.Name)
			}
		}
	}
	if len(names) != len(members) {
		m.T.Fatalf("%d nodes for %d members", len(names), len(members))
	}
	for _, name := range names {
		if _, err := m.Net.Break(m.T.Context(), testnet.Kill, name); err != nil {
			m.T.Fatal(err)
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
