package snapshot

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/seal"
)

// ofVault is a Source that knows its snapshots.
type ofVault struct {
	Source
	all []Snapshot
}

func (s ofVault) SnapshotsOf(seal.ChunkID) []Snapshot { return s.all }

func TestDeleteAsksTheSourceWhatWasLeftOut(t *testing.T) {
	m := newMemStore()
	root := shop(t, m)
	whole := Snapshot{Root: root, Paths: [][]byte{[]byte("/srv/shop")}, Omitted: &Omitted{Exclude: [][]byte{[]byte("*.tmp")}}}
	partial, other := whole, whole
	partial.Partial, other.Omitted = true, &Omitted{}
	const refused = "refused"
	for name, c := range map[string]struct {
		all  []Snapshot
		o    RestoreOptions
		gone string
	}{
		"one snapshot":       {[]Snapshot{whole}, RestoreOptions{}, "srv/shop/extra srv/shop/web/extra"},
		"two that agree":     {[]Snapshot{whole, whole}, RestoreOptions{}, "srv/shop/extra srv/shop/web/extra"},
		"wider paths":        {[]Snapshot{whole}, RestoreOptions{Paths: []string{"/"}}, "srv/shop/extra srv/shop/web/extra"},
		"narrower paths":     {[]Snapshot{whole}, RestoreOptions{Paths: []string{"/srv/shop/web"}}, "srv/shop/web/extra"},
		"told by the caller": {nil, whole.Limit(RestoreOptions{}), "srv/shop/extra srv/shop/web/extra"},
		"none":               {nil, RestoreOptions{}, refused},
		"two that differ":    {[]Snapshot{other, whole}, RestoreOptions{}, refused},
		"partial":            {[]Snapshot{partial}, RestoreOptions{}, refused},
		"partial, by Limit":  {nil, partial.Limit(RestoreOptions{}), refused},
	} {
		c.o.Target, c.o.Delete = t.TempDir(), true
		planted := strings.Fields("srv/neighbour/letter srv/shop/a.tmp srv/shop/extra srv/shop/web/extra")
		for _, file := range planted {
			putFile(t, filepath.Join(c.o.Target, file), "x")
		}
		_, err := (&Restorer{Source: ofVault{m.source(), c.all}, Options: c.o}).Restore(t.Context(), root, "/")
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
	m := newMemStore()
	n := m.file(t, "a", []byte("a"))
	n.User, n.UID = "no-such-user-here", 4242
	if sum := restore(t, m, m.tree(t, n), "", RestoreOptions{Target: t.TempDir(), DryRun: true}); len(sum.Unknown) != 1 {
		t.Errorf("unknown: %q", sum.Unknown)
	}
}
