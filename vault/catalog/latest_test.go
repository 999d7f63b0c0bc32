package catalog

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/history"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// TestLatestIsHighest: of two snapshots of a device the later one has the higher entry, also
// where the members' clocks had it otherwise.
func TestLatestIsHighest(t *testing.T) {
	s := New(&replica.Replica{Profile: local.Profile{Device: ledgertest.Key("laptop")}}, nil)
	var byTime []Snapshot
	for i, height := range []int64{1, 3, 2} {
		l := history.Link{Entry: ledger.Entry{Lane: s.Device(), Height: height}, Time: ledgertest.Start().Add(time.Duration(i) * time.Minute)}
		byTime = append(byTime, Snapshot{Link: l, Open: true})
	}
	if got, err := s.latest(byTime, nil); err != nil || got.Link.Entry.Height != 3 {
		t.Errorf("height %d, %v", got.Link.Entry.Height, err)
	}
}
