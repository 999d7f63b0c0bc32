//go:build slow

package catalog

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
)

func TestLatestOf(t *testing.T) {
	made := func(device string, height int64, source string) Snapshot {
		lane := ident.NewPrivateKey([ident.SeedSize]byte{device[0]}).Public()
		link := history.Link{CID: ident.SumDagCBOR([]byte{device[0], byte(height)}), Entry: ledger.Entry{Lane: lane, Height: height}, Time: time.Unix(height, 0)}
		return Snapshot{Link: link, Device: device, Open: true, Info: snapshot.Snapshot{Host: "shop", Paths: [][]byte{[]byte(source)}}}
	}
	first, second, etc, thief := made("anna", 1, "/srv"), made("anna", 2, "/srv"), made("anna", 3, "/etc"), made("thief", 9, "/srv")
	partial, carried := made("anna", 4, "/srv"), first
	partial.Info.Partial, carried.Info.Carried = true, &snapshot.Carried{From: "elsewhere", Lane: thief.Link.Entry.Lane}
	for name, c := range map[string]struct {
		all    []Snapshot
		filter Filter
		want   Snapshot
		err    error
	}{
		"the path chooses the source":  {all: []Snapshot{first, second, etc, partial}, filter: Filter{Holds: "/srv/a"}, want: second},
		"two devices hold the path":    {all: []Snapshot{second, thief}, filter: Filter{Holds: "/srv/a"}, err: ErrManyDevicesMatch},
		"one device holds the path":    {all: []Snapshot{etc, thief}, filter: Filter{Holds: "/etc/a"}, want: etc},
		"a device is named":            {all: []Snapshot{second, thief}, filter: Filter{Devices: []string{"anna"}}, want: second},
		"a backup follows the carried": {all: []Snapshot{carried, second}, want: second},
		"only a checkpoint":            {all: []Snapshot{partial}, err: ErrOnlyPartial},
		"another host":                 {all: []Snapshot{first}, filter: Filter{Hosts: []string{"web"}}, err: ErrNoSnapshot},
	} {
		if got, err := LatestOf(c.all, c.filter); !errors.Is(err, c.err) || got.Link.CID != c.want.Link.CID {
			t.Errorf("%s: height %d of %q, %v", name, got.Link.Entry.Height, got.Device, err)
		}
	}
}
