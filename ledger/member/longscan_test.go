package member_test

import (
	"errors"
	"sync"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/member"
)

// The vault changes before a consent is written, and a reader is in a long scan. Other changes wait
// neither for that scan nor for a new one, and the consent is given in the end.
func TestScanOfAConsentHoldsNoVaultUp(t *testing.T) {
	t.Parallel()
	c := newShared(t)
	c.askSecond()
	s, release := c.stores[0], c.vault.Release(c.second, c.common())
	queued, free := member.HoldChanges(s)
	var other, consent sync.WaitGroup
	touch := func() {
		if err := member.Touch(s, c.id()); err != nil {
			t.Error(err)
		}
	}
	other.Go(touch)
	queued(1)
	consent.Go(func() {
		if _, err := c.consent(0, release); err != nil {
			t.Error(err)
		}
	})
	queued(2)
	end := member.BeginScan(s, c.id())
	free()
	other.Wait()
	touch()
	if got := c.standing(0, must(ledger.ParseRelease(release)).CID()).State; got != ledger.ReleaseUnknown {
		t.Errorf("the scan was done in the shared transaction: %v", got)
	}
	end()
	consent.Wait()
}

// A refused undo can be sent again and again. It never enters the transaction that all vaults share.
func TestRefusedUndoHoldsNoVaultUp(t *testing.T) {
	t.Parallel()
	c := newShared(t)
	c.wait(8 * day)
	_, free := member.HoldChanges(c.stores[0])
	defer free()
	if _, err := c.stores[0].Undo(c.id(), c.undo()); !errors.Is(err, ledger.ErrTooLate) {
		t.Error(err)
	}
}
