//go:build slow

package bucketpast

import (
	"context"
	"errors"
	"testing"

	"holdfast/bucket"
	"holdfast/gateway/bucketvault"
)

var errRefused = errors.New("the members refuse")

// undeletable is a vault whose members refuse every deletion.
type undeletable struct{ Vault }

func (undeletable) Delete(context.Context, bucketvault.Deletion) (bucketvault.Deleted, error) {
	return bucketvault.Deleted{}, errRefused
}

func TestALockWaitsUntilItIsHeldEvenIfExpiryFails(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		expect := func(want bool) {
			t.Helper()
			if got, err := Unheld(t.Context(), w.store, w.Now()); got != want || err != nil {
				t.Errorf("unheld: %v, %v", got, err)
			}
		}
		w.put("a", "content")
		expect(false)
		w.lock("a", bucket.Lock{Mode: bucket.Compliance, Until: w.Now().Add(30 * day)})
		expect(true)
		r, err := New(w.store, undeletable{w}).Upkeep(t.Context())
		if err == nil || r.NotHeld != nil || !errors.Is(r.NotFreed, errRefused) {
			t.Errorf("%+v, %v", r, err)
		}
		expect(false)
	})
}
