package node

import (
	"strings"
	"testing"

	"holdfast/node/nodetest"
)

// The operator is told at nine tenths of a limit, of which one, and what to do.
func TestAlertNearLimits(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	b.Stores().MaxLedgers = 10
	s := Status{Limits: limitsOf(b.Stores(), nil)}
	s.Limits[0].Used = 9
	if alerts := ofLimits(s); len(alerts) != 1 || !strings.Contains(alerts[0].Text, "9 of 10") || s.fullest() != 0.9 {
		t.Errorf("at nine tenths: %v", alerts)
	}
	s.Limits[0].Used = 8
	if alerts := ofLimits(s); len(alerts) != 0 {
		t.Errorf("below: %v", alerts)
	}
}
