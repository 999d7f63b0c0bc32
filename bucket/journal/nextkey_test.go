package journal

import (
	"testing"
	"testing/synctest"
	"time"

	"holdfast/seal"
)

func recipient(t *testing.T, seed byte) seal.Recipient {
	t.Helper()
	id, err := seal.NewIdentity([32]byte{seed})
	if err != nil {
		t.Fatal(err)
	}
	return id.Recipient()
}

// The invariant: a key that was drawn ahead seals at most one record, for its own recipient, and only while it is fresh.
func TestWhichRecordGetsThePreparedKey(t *testing.T) {
	first, other := recipient(t, 1), recipient(t, 2)
	for name, c := range map[string]struct {
		after time.Duration
		to    seal.Recipient
		gets  bool
	}{
		"the next one":              {keyLife - time.Millisecond, first, true},
		"one for another recipient": {0, other, false},
		"one after a pause":         {keyLife, first, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var key nextKey
			key.prepare(first)
			prepared := key.blank
			<-time.After(c.after) // on the bubble's clock
			if got, err := key.take(c.to); err != nil || got == nil || (got == prepared) != c.gets {
				t.Errorf("%s: gets the prepared key: %v, %v", name, got == prepared, err)
			}
			if got, err := key.take(first); err != nil || got == prepared {
				t.Errorf("%s: the record after it gets the prepared key: %v", name, err)
			}
		})
	}
}
