//go:build slow

package jobcmd

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/snapshot/retention"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
)

func TestExpiryIsCountedFromTheListOfForget(t *testing.T) {
	decided := func(year int, reasons ...string) (d retention.Decision) {
		d.Time, d.Reasons = time.Date(year, 3, 1, 12, 0, 0, 0, time.UTC), reasons
		return d
	}
	leave := make([]catalog.Snapshot, 3)
	for i := range leave {
		leave[i].Link.CID = ident.SumRaw([]byte{byte(i)})
	}
	expiring, oldest := countExpiry(forget.Choice{
		Groups:  []retention.Group{{Decisions: []retention.Decision{decided(2025, "last"), decided(2024, "yearly"), decided(2021)}}},
		Closed:  make([]catalog.Snapshot, 1),
		Leave:   leave,
		Asked:   map[ident.CID]ident.CID{leave[1].Link.CID: {}},
		Refused: map[ident.CID]ident.CID{leave[2].Link.CID: {}},
	})
	if expiring != 2 || oldest.Year() != 2024 {
		t.Error(expiring, oldest)
	}
}
