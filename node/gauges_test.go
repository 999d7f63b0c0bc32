package node

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// testdata/metrics.txt lists every metric that a node has ever offered. Dashboards and alert
// rules depend on these names, so lines are only added.
func TestNoMetricIsWithdrawn(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/metrics.txt")
	must(t, err)
	promised, offered := strings.Fields(string(text)), described(t)
	for _, name := range promised {
		if _, ok := offered[name]; !ok {
			t.Errorf("%s is no longer offered", name)
		}
	}
	for name := range offered {
		if !slices.Contains(promised, name) {
			t.Errorf("add %s to testdata/metrics.txt", name)
		}
	}
}

func TestServingAndTrashHaveNoLabels(t *testing.T) {
	t.Parallel()
	for state, serving := range map[string]float64{StateServing: 1, StateDraining: 1, StateAway: 1, StatePaused: 0, StateStopping: 0} {
		r := prometheus.NewRegistry()
		r.MustRegister(newGauges(func(context.Context) Status { return Status{State: state, Trash: 7} }))
		families, err := r.Gather()
		must(t, err)
		got := map[string]float64{}
		for _, f := range families {
			if m := f.GetMetric()[0]; len(m.GetLabel()) == 0 {
				got[f.GetName()] = m.GetGauge().GetValue()
			}
		}
		for name, want := range map[string]float64{"holdfast_node_serving": serving, "holdfast_trash_bytes": 7} {
			if v, ok := got[name]; !ok || v != want {
				t.Errorf("%s: %s is %v (offered: %v), want %v", state, name, v, ok, want)
			}
		}
	}
}
