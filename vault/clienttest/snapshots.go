package clienttest

import (
	"crypto/rand"
	"io"
	"os"
	"testing"

	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
)

// WriteRandom writes a file that nothing else shares a chunk with.
func WriteRandom(t testing.TB, path string, size int) {
	t.Helper()
	p := make([]byte, size)
	rand.Read(p)
	if err := os.WriteFile(path, p, 0o600); err != nil {
		t.Fatal(err)
	}
}

// Backup backs up paths in a session of its own.
func (m *Merchant) Backup(paths ...string) backuprun.Result {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	if _, err := s.Begin(m.T.Context()); err != nil {
		m.T.Fatal(err)
	}
	r, err := backuprun.Run(m.T.Context(), s, backuprun.Backup{Paths: paths, Program: "test"})
	if err != nil {
		m.T.Fatal(err)
	}
	return r
}

// Restore brings back a snapshot and compares it with the tree that was backed up.
func (m *Merchant) Restore(ref, tree string) poll.Standing {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	st, err := s.Replica.Sync(m.T.Context())
	if err != nil {
		m.T.Fatal(err)
	}
	snap, err := s.Catalog.Resolve(m.T.Context(), ref, catalog.Filter{})
	if err != nil {
		m.T.Fatal(err)
	}
	target := m.T.TempDir()
	if got, err := s.Restore(m.T.Context(), snap, vault.Restore{Path: tree, Target: target}); err != nil {
		m.T.Fatalf("restore: %v, %v", err, got.Failures)
	}
	if _, err := testnet.Compare(m.T.Context(), tree, target); err != nil {
		m.T.Fatal(err)
	}
	return st
}

// Dump writes one file of a snapshot.
func (m *Merchant) Dump(s *vault.Session, id, path string, w io.Writer) error {
	snap, err := s.Catalog.Resolve(m.T.Context(), id, catalog.Filter{})
	if err != nil {
		return err
	}
	v, err := s.Catalog.Read(m.T.Context(), snap, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	return snapshot.Dump(m.T.Context(), v, snap.Info.Root, path, w)
}

// IDs returns the IDs of all snapshots, objects included.
func IDs(t testing.TB, s *vault.Session) (out []string) {
	t.Helper()
	all, err := s.Catalog.Snapshots(t.Context(), catalog.Filter{Objects: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, snap := range all {
		out = append(out, snap.ID())
	}
	return out
}

// ReadNamed opens a snapshot. The caller closes it.
func ReadNamed(t *testing.T, s *vault.Session, ref string) *catalog.View {
	t.Helper()
	snap, err := s.Catalog.Resolve(t.Context(), ref, catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// CarryNamed makes a replacement without the files of one name, and returns its ID.
func CarryNamed(t *testing.T, s *vault.Session, ref string, why snapshot.Reason, without string) string {
	t.Helper()
	v := ReadNamed(t, s, ref)
	defer v.Close()
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Carry: backuprun.CarryOf(v, why, snapshot.Copier{Exclude: func(_ string, n *snapshot.Node) bool { return string(n.Name) == without }})})
	if err != nil {
		t.Fatal(err)
	}
	return r.ID()
}
