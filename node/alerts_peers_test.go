package node

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/node/identity"
	"holdfast/node/volume"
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
	found := withAlerts([]Finding{good(checkConfig, "valid"), dubious(checkPeers, remedy.Remedy{}, "none answers")}, []Alert{
		{Severity: Critical, Category: "network"}, {Severity: Warning, Category: "configuration"},
		{Severity: Critical, Category: "volume"}, {Severity: Info, Category: "state"}, {Severity: Critical, Category: categoryMargin},
	})
	want := []Finding{{Check: checkConfig, Result: Dubious}, {Check: "volume", Result: Bad}, {Check: categoryMargin, Result: Dubious}}
	if !reflect.DeepEqual(found[2:], want) {
		t.Errorf("%+v", found)
	}
}

func TestARouteHearsOfRefusalsOnlyWhenTheyLast(t *testing.T) {
	t.Parallel()
	url, got := inbox(t)
	n, err := newNotifier(t.TempDir(), notify.Config{Webhook: url + "/hook"}, identity.Keyring{})
	must(t, err)
	now := time.Now()
	s := Status{State: StateServing, Started: now.Add(-24 * time.Hour), Volumes: []volume.Status{{}}}
	for _, step := range []struct {
		name           string
		after          time.Duration
		refusals, sent int
	}{
		{"a newcomer is refused", 0, 2, 0},
		{"it is admitted", settleTime / 2, 0, 0},
		{"it is refused again", time.Hour, 2, 0},
		{"the wait is nearly over", settleTime - time.Second, 2, 0},
		{"the refusals last", 2 * time.Second, 2, 1},
	} {
		now = now.Add(step.after)
		s.refusals = step.refusals
		s.Alerts = ofNetwork(s, nil)
		if step.refusals > 0 && len(s.Alerts) == 0 {
			t.Errorf("%s: the status has no alert", step.name)
		}
		must(t, n.send(t.Context(), s, now))
		if len(got) != step.sent {
			t.Fatalf("%s: %d messages, want %d", step.name, len(got), step.sent)
		}
	}
	if message := <-got; !strings.Contains(message, "2 of 2 other nodes refuse this one") {
		t.Errorf("the route hears %q", message)
	}
}
