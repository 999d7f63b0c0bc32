//go:build slow

package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/vault/drillbook"
)

func TestAFailedDrillWithAScopeNamesTheCopyAsAChoice(t *testing.T) {
	for scope, want := range []bool{false, true} {
		var e drillbook.Entry
		e.Result, e.Kind.Scope = ledger.DrillData, int64(scope)
		if text := fmt.Sprint(OfDrill(e, time.Unix(0, 0))); strings.Contains(text, "--offsite") != want {
			t.Errorf("scope %d: %s", scope, text)
		}
	}
}
