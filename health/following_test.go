//go:build slow

package health_test

import (
	"strings"
	"testing"

	"holdfast/health/healthtest"
	"holdfast/ledger"
	"holdfast/vault/charters"
)

func TestAFollowingVaultAsksForNoKitWhileItHasAQuorum(t *testing.T) {
	t.Parallel()
	byOperators := 0
	for _, flaw := range healthtest.Flaws() {
		f := flaw.Facts()
		if !f.Status.Voters.Accept() || f.Store.Alone || f.Status.Places != nil {
			continue
		}
		f.Charter.Follow = ledger.Follow{AbsentAfter: 30 * 86400}
		f.Due, f.Readiness = nil, charters.Ready // as they are gathered for such a vault
		for _, c := range f.Concerns() {
			text := c.String()
			for _, flag := range []string{"--follow-network", "--renew", "--replace", "--admit"} {
				if strings.Contains(text, flag) {
					t.Errorf("%s: %s", flaw.Kind, text)
				}
			}
			byOperators += strings.Count(text, "holdfast network status")
		}
	}
	if byOperators == 0 {
		t.Error("no concern is left to the operators")
	}
}
