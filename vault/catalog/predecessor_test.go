//go:build slow

package catalog

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
	"holdfast/snapshot"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

func TestKinshipUnderAnotherHostName(t *testing.T) {
	key, now := ledgertest.Key("own"), ledgertest.Start()
	revoked, used := ledgertest.Key("revoked").Public(), ledgertest.Key("in use").Public()
	cat := &Catalog{Replica: &replica.Replica{
		Profile: local.Profile{Device: key}, Options: local.Options{Now: func() time.Time { return now }},
		History: &history.History{Revoked: map[ident.PublicKey]bool{revoked: true}},
	}}
	next := snapshot.Snapshot{Host: "new", OwnName: true, Paths: [][]byte{[]byte("/srv")}}
	for name, c := range map[string]struct {
		lane    ident.PublicKey
		ownName bool
		path    string
		days    int
		want    kinship
	}{
		"renamed":          {key.Public(), true, "/srv", 400, sameDevice},
		"named by --host":  {key.Public(), false, "/srv", 1, unrelated},
		"other paths":      {key.Public(), true, "/etc", 1, unrelated},
		"replaced":         {revoked, true, "/srv", 1, replacedDevice},
		"revoked long ago": {revoked, true, "/srv", 400, unrelated},
		"another machine":  {used, true, "/srv", 1, unrelated},
	} {
		old := Snapshot{
			Link: history.Link{Time: now.AddDate(0, 0, -c.days)},
			Info: snapshot.Snapshot{Host: "old", OwnName: c.ownName, Paths: [][]byte{[]byte(c.path)}},
		}
		old.Link.Entry.Lane = c.lane
		if got := cat.kinshipOf(old, next); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
