//go:build slow

package catalog

import (
	"testing"
	"time"

	"holdfast/snapshot"
)

func TestABackupThatBeganBeforeARevocationIsNoHeir(t *testing.T) {
	revoked := time.Date(2030, 1, 2, 3, 0, 0, 0, time.UTC)
	var old Snapshot
	old.Info.Losses = []snapshot.Loss{{Before: "earlier", Path: []byte("/shop")}}
	for name, c := range map[string]struct {
		began, ended time.Duration
		losses       []snapshot.Loss
		want         bool
	}{
		"before":                 {-2 * time.Hour, -time.Hour, nil, false},
		"around":                 {-time.Hour, time.Hour, nil, false},
		"after":                  {time.Minute, time.Hour, nil, true},
		"after, by a late clock": {-time.Minute, time.Hour, old.Info.Losses, true},
	} {
		var next Snapshot
		next.Link.Time = revoked.Add(c.ended)
		next.Info.Time = snapshot.TimeOf(revoked.Add(c.began))
		next.Info.Losses = c.losses
		if hasKnownOf(revoked, next, old) != c.want {
			t.Errorf("a backup %s is misjudged", name)
		}
	}
}
