package restorer

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// ofVault is a Source that knows its snapshots.
type ofVault struct {
	snapshot.Source
	all []snapshot.Snapshot
}

func (s ofVault) SnapshotsOf(seal.ChunkID) []snapshot.Snapshot { return s.all }

func TestDeleteAsksTheSourceWhatWasLeftOut(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	whole := snapshot.Snapshot{Root: root, Paths: [][]byte{[]byte("/srv/shop")}, Omitted: &snapshot.Omitted{Exclude: [][]byte{[]byte("*.tmp")}}}
	partial, other := whole, whole
	partial.Partial, other.Omitted = true, &snapshot.Omitted{}
	const refused = "refused"
	for name, c := range map[string]struct {
		all  []snapshot.Snapshot
		o    Options
		gone string
	}{
		"one snapshot":       {[]snapshot.Snapshot{whole}, Options{}, "srv/shop/extra srv/shop/web/extra"},
		"two that agree":     {[]snapshot.Snapshot{whole, whole}, Options{}, "srv/shop/extra srv/shop/web/extra"},
		"wider paths":        {[]snapshot.Snapshot{whole}, Options{Paths: []string{"/"}}, "srv/shop/extra srv/shop/web/extra"},
		"narrower paths":     {[]snapshot.Snapshot{whole}, Options{Paths: []string{"/srv/shop/web"}}, "srv/shop/web/extra"},
		"told by the caller": {nil, Limit(whole, Options{}), "srv/shop/extra srv/shop/web/extra"},
		"none":               {nil, Options{}, refused},
		"two that differ":    {[]snapshot.Snapshot{other, whole}, Options{}, refused},
		"partial":            {[]snapshot.Snapshot{partial}, Options{}, refused},
		"partial, by Limit":  {nil, Limit(partial, Options{}), refused},
	} {
		c.o.Target, c.o.Delete = t.TempDir(), true
		planted := strings.Fields("srv/neighbour/letter srv/shop/a.tmp srv/shop/extra srv/shop/web/extra")
		for _, file := range planted {
			snapshottest.PutFile(t, filepath.Join(c.o.Target, file), "x")
		}
		_, err := (&Restorer{Source: ofVault{m.Source(), c.all}, Options: c.o}).Restore(t.Context(), root, "/")
		var gone []string
		for _, file := range planted {
			if _, err := os.Lstat(filepath.Join(c.o.Target, file)); err != nil {
				gone = append(gone, file)
			}
		}
		if errors.Is(err, ErrDeleteUnsafe) {
			gone = append(gone, refused)
		}
		if got := strings.Join(gone, " "); got != c.gone {
			t.Errorf("%s: %q, want %q (%v)", name, got, c.gone, err)
		}
	}
}

func TestDryRunNamesUnknownOwners(t *testing.T) {
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "a", []byte("a"))
	n.User, n.UID = "no-such-user-here", 4242
	if sum := restore(t, m, m.PutTree(t, n), "", Options{Target: t.TempDir(), DryRun: true}); len(sum.Unknown) != 1 {
		t.Errorf("unknown: %q", sum.Unknown)
	}
}
