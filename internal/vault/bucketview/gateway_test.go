package bucketview

import (
	"os"
	"testing"
	"time"

	"holdfast/internal/concern"
	"holdfast/vault/local"
)

func TestLocksThatNoGatewayHoldsAreAConcern(t *testing.T) {
	h, now := local.Home{Dir: t.TempDir()}, time.Now()
	if err := os.MkdirAll(h.VaultDir("shop"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		report GatewayReport
		want   concern.Kind
	}{
		"all are held":     {GatewayReport{Stopped: true}, ""},
		"off for a night":  {GatewayReport{Stopped: true, Unheld: now.Add(-30 * time.Hour)}, ""},
		"stopped for good": {GatewayReport{Stopped: true, Unheld: now.Add(-50 * time.Hour)}, GatewayIdle},
		"killed":           {GatewayReport{Unheld: now.Add(-50 * time.Hour)}, GatewayIdle},
		"cause is known": {
			GatewayReport{Unheld: now.Add(-50 * time.Hour), Concerns: []concern.Concern{{Kind: GatewayHolds}}}, GatewayHolds,
		},
	} {
		if err := c.report.Save(h, "shop"); err != nil {
			t.Fatal(err)
		}
		all, err := GatewayConcerns(h, "shop", time.Now())
		if err != nil || len(all) > 1 || append(all, concern.Concern{})[0].Kind != c.want {
			t.Errorf("%s: %+v, %v", name, all, err)
		}
	}
}
