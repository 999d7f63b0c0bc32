package audit

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// A clock that was ahead once does not keep a holder's record as it is until that time has come.
func TestRecordsGoOnAfterAClockJump(t *testing.T) {
	for _, jump := range []time.Duration{20 * 24 * time.Hour, 10 * 365 * 24 * time.Hour} {
		var up uptime
		var shown showing
		now := ledgertest.Start()
		ask := func(parts int, proved int64) {
			for range parts {
				now = now.Add(uptimePart)
				up.count(ledger.Millis(now), proved > 0)
				shown.heard(proved, 1, ledger.Millis(now))
			}
		}
		ask(latestParts, 1)
		now = now.Add(jump)
		ask(1, 1)
		now = now.Add(-jump)
		if ask(latestParts, 0); !up.seldom() || shown.share() > million*3/4 {
			t.Errorf("%v ahead, then down: seldom %v, shown %d", jump, up.seldom(), shown.share())
		}
		if ask(latestParts, 1); up.seldom() {
			t.Errorf("%v ahead, then up again: seldom", jump)
		}
	}
}
