//go:build slow

package vault_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/testnet"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/status"
)

// The shards that a check has verified are also those whose chunks it decrypts.
func TestCheckFetchesDataOnce(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	const size = 6_000_000
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	for seed := range uint64(2) {
		if err := tryBackup(m, noise(seed+1, size/2)); err != nil {
			t.Fatal(err)
		}
	}
	s := m.Synced()
	defer s.Close()
	for _, subset := range []string{"100%", "1/2", "2/2"} {
		o := check.Options{Trees: true}
		if err := o.SetSubset(subset); err != nil {
			t.Fatal(err)
		}
		before := s.Received()
		h, err := check.Run(t.Context(), s, o)
		if err != nil || !h.Safe() {
			t.Fatalf("%s: %+v, %v", subset, h, err)
		}
		if got := s.Received() - before; got < h.Read || got > h.Read+size/20 {
			t.Errorf("%s: %d bytes have come for %d bytes of shards", subset, got, h.Read)
		}
	}
}

// A data segment goes out of reach after its shards were verified and before its chunks are
// decrypted, which are two steps unless everything is read. The check does not call the vault safe.
func TestSegmentLostDuringCheck(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	const size = 400_000
	n := clienttest.NewNetwork(t, 4, 4)
	m, tree := clienttest.CreateVault(t, n), t.TempDir()
	if err := os.WriteFile(filepath.Join(tree, "f"), noise(1, size), 0o600); err != nil {
		t.Fatal(err)
	}
	m.Backup(tree)
	s := m.Open()
	defer s.Close()
	standing, err := s.Replica.Sync(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	st, err := s.Inspector.Status(t.Context(), status.StatusSamples)
	if err != nil {
		t.Fatal(err)
	}
	removeData := func(path string, d fs.DirEntry, _ error) error {
		if info, err := d.Info(); err == nil && info.Mode().IsRegular() && info.Size() >= size/2 {
			return os.Remove(path)
		}
		return nil
	}
	h, err := check.Run(t.Context(), s, check.Options{ReadData: 1 - 1e-12, Trees: true, Progress: func(done, total int) {
		if done < total {
			return
		}
		for _, name := range n.Names() {
			if err := filepath.WalkDir(filepath.Join(n.NodeDir(name), "volume", "shards"), removeData); err != nil {
				t.Error(err)
			}
		}
	}})
	if err != nil || h.Present != h.Shards || len(h.Broken) > 0 {
		t.Fatalf("%+v, %v", h, err)
	}
	if v := h.Findings(st, standing).Verdict(); v != status.VerdictLost || len(h.Lost) != 1 || h.Safe() {
		t.Errorf("verdict %s with %d lost segments", v, len(h.Lost))
	}
}

// Holders lose their shards after a check has read them, and before the status that ends the check.
// The full reading does not overrule what they show later.
func TestShardsLostAfterTheyWereRead(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	if err := tryBackup(m, noise(1, 400_000)); err != nil {
		t.Fatal(err)
	}
	s := m.Open()
	defer s.Close()
	standing, err := s.Replica.Sync(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	h, err := check.Run(t.Context(), s, check.Options{ReadData: 1, Trees: true})
	if err != nil || h.Present != h.Shards {
		t.Fatalf("%+v, %v", h, err)
	}
	remove := func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return os.Remove(path)
	}
	for _, name := range n.Names()[:3] {
		if err := filepath.WalkDir(filepath.Join(n.NodeDir(name), "volume", "shards"), remove); err != nil {
			t.Fatal(err)
		}
	}
	st, _, err := check.StatusAfter(t.Context(), s, &h, standing)
	if err != nil || st.Report.LostCount == 0 {
		t.Fatalf("%+v, %v", st.Report, err)
	}
	if v, may := h.Findings(st, standing).Verdict(), h.Operators; v != status.VerdictLost || may >= 0 {
		t.Errorf("verdict %s, and %d operators may be lost", v, may)
	}
}

// One holder is without its shards during a check and has them back afterwards, when the others lose
// one segment. Fewer shards are missing than before, but not the same ones.
func TestReturnedShardsOffsetNoLoss(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateVault(t, n)
	for i, size := range []int{400_000, 1000, 1000} {
		if err := tryBackup(m, noise(uint64(i+1), size)); err != nil {
			t.Fatal(err)
		}
	}
	s := m.Open()
	defer s.Close()
	standing, err := s.Replica.Sync(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Break(t.Context(), testnet.Kill, n.Names()[3]); err != nil {
		t.Fatal(err)
	}
	h, err := check.Run(t.Context(), s, check.Options{ReadData: 1})
	if err != nil || h.Shards-h.Present < 3 {
		t.Fatalf("%+v, %v", h, err)
	}
	st, _, err := check.StatusAfter(t.Context(), s, &h, standing)
	if v := h.Findings(st, standing).Verdict(); err != nil || v != status.VerdictReduced {
		t.Fatalf("verdict %s, %v", v, err)
	}
	if _, err := n.Heal(t.Context(), n.Names()[3]); err != nil {
		t.Fatal(err)
	}
	removeData := func(path string, d fs.DirEntry, _ error) error {
		if info, err := d.Info(); err == nil && info.Mode().IsRegular() && info.Size() >= 200_000 {
			return os.Remove(path)
		}
		return nil
	}
	for _, name := range n.Names()[:3] {
		if err := filepath.WalkDir(filepath.Join(n.NodeDir(name), "volume", "shards"), removeData); err != nil {
			t.Fatal(err)
		}
	}
	s.Close()
	st, _, err = check.StatusAfter(t.Context(), m.Synced(), &h, standing)
	if err != nil || st.Report.LostCount == 0 {
		t.Fatalf("%+v, %v", st.Report, err)
	}
	if v, may := h.Findings(st, standing).Verdict(), h.Operators; v != status.VerdictLost || may >= 0 {
		t.Errorf("verdict %s, and %d operators may be lost", v, may)
	}
}
