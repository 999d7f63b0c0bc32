//go:build slow

package settings

import (
	"strings"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

func TestSettingsTravelOnlyWhenTheyChange(t *testing.T) {
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	first, second := encoded(t, withJob("first")), encoded(t, withJob("second"))
	for i, c := range []struct {
		item    snapshot.Settings
		carried bool
		newest  string
	}{{first, true, "first"}, {first, false, "first"}, {nil, false, "first"}, {second, true, "second"}, {second, false, "second"}, {snapshot.Settings("\x05"), true, "second"}} {
		s := m.Open()
		_, err := s.Begin(t.Context())
		must(t, err)
		r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "db.sql", Stream: strings.NewReader("rows"), Settings: c.item})
		must(t, err)
		found, err := Read(t.Context(), s.Catalog, time.Time{})
		must(t, err)
		if r.Snapshot.Settings.IsZero() == c.carried || len(found) != 1 || found[0].Jobs[0].Name != c.newest {
			t.Errorf("backup %d carries %x, and the vault has %+v", i, r.Snapshot.Settings, found)
		}
		s.Close()
	}
}
