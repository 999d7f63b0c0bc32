package order

import (
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/ledger/ledgertest"
)

func TestAnOrderSurvivesAPowerCut(t *testing.T) {
	disk, v := powercut.New(t), ledgertest.NewVault("own", 4)
	must(t, Place(disk.Dir, orderFor(t, v, v.ID())))
	disk.WantFlushed(t, "an order")
}
