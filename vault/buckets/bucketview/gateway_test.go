//go:build slow

package bucketview

import (
	"errors"
	"os"
	"testing"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

func TestOnlyAValidSuccessorMakesTheHolds(t *testing.T) {
	own, other, revoked, replaced := ident.PublicKey{1}, ident.PublicKey{2}, ident.PublicKey{3}, ident.PublicKey{4}
	h := &history.History{
		Grants:  map[ident.PublicKey]ledger.Grant{own: {}, other: {}, revoked: {}},
		Revoked: map[ident.PublicKey]bool{revoked: true},
	}
	for writer, want := range map[ident.PublicKey]bool{own: false, other: true, revoked: false, replaced: false} {
		s := &State{}
		if s.Commit.Lane = writer; s.TakenFrom(own, h) != want {
			t.Errorf("with the writer %d, TakenFrom is not %v", writer[0], want)
		}
	}
}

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
		all, unread := GatewayConcerns(h, "shop", time.Now())
		idle, err := IdleGateway(h, "shop", time.Now())
		if all, err = append(all, idle...), errors.Join(unread, err); err != nil || len(all) > 1 || append(all, concern.Concern{})[0].Kind != c.want {
			t.Errorf("%s: %+v, %v", name, all, err)
		}
	}
}
