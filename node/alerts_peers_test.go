package node

import (
	"slices"
	"testing"
	"time"
)

func TestNodeIsAloneOnlyAfterTenMinutesWithoutItsPeers(t *testing.T) {
	t.Parallel()
	now := time.Now()
	n := &Node{now: func() time.Time { return now }}
	alerted := func(minutes time.Duration, peers int) bool {
		now = now.Add(minutes * time.Minute)
		return len(n.lonely(Status{Peers: peers})) > 0
	}
	if alerted(0, 0) || alerted(60, 0) {
		t.Error("a network's first node waits for no other")
	}
	n.hadContacts = true // it still has no bootstrap address
	got := []bool{alerted(60, 1), alerted(1, 0), alerted(2, 0), alerted(1, 1), alerted(9, 0), alerted(1, 0), alerted(1, 1)}
	if want := []bool{false, false, false, false, false, true, false}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestDoctorLeavesOutNoAlert(t *testing.T) {
	t.Parallel()
	found := withAlerts([]Finding{good(checkConfig, "valid"), dubious(checkPeers, "", "none answers")}, []Alert{
		{Severity: Critical, Category: "network"}, {Severity: Warning, Category: "configuration"},
		{Severity: Critical, Category: "volume"}, {Severity: Info, Category: "state"},
	})
	if want := []Finding{{Check: checkConfig, Result: Dubious}, {Check: "volume", Result: Bad}}; !slices.Equal(found[2:], want) {
		t.Errorf("%+v", found)
	}
}
