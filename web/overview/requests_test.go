//go:build slow

package overview

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

func TestADeletionIsNotAskedForAfterItsEnd(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, time.March, n, 0, 0, 0, 0, time.UTC) }
	for _, c := range []struct{ seen, want time.Time }{{day(5), day(5)}, {day(20), day(1)}} {
		k := requests.Case{
			Request: ledger.Request{Clock: ledger.Millis(day(1))}, State: ledger.StateCertified, Members: 1, Views: []requests.CaseView{{First: c.seen}},
		}
		if got := askedAt(k, requests.Deletion{At: day(12)}); !got.Equal(c.want) {
			t.Errorf("first seen on %s, it is asked for on %s", c.seen, got)
		}
	}
}
