package margin

import (
	"testing"

	"holdfast/ledger/ledgertest"
)

func TestALogLowersTheMarginOfRepairedShards(t *testing.T) {
	then := ledgertest.NewVault("founders", 4).Charter
	repaired := Report{Margin: Margin{BackupsStopAfter: 2, DataGoneAfter: 3}, Level: Whole}
	for lost, level := range []Level{Whole, Reduced, Critical, Critical, Critical} {
		got := repaired.WithLog(then, lost)
		if got.Level != level || got.DataGoneAfter != max(3-lost, 0) || got.BackupsStopAfter != 2 {
			t.Errorf("%d seats are lost: %+v", lost, got)
		}
	}
}
