package vault

import (
	"context"
	"errors"

	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/replica/history"
)

// longPast returns the setting of a new vault's charter, which is absent unless the rule is on.
func (c CreateOptions) longPast() ledger.Raw {
	if !c.LongPast.On() {
		return nil
	}
	return c.LongPast.Encode()
}

// HoldLongPast makes the hold that is due for the source of a new snapshot. A failure is only a warning: the backup
// is stored, keep rules spare the state, and status reports it.
func (s *Session) HoldLongPast(ctx context.Context, made history.Link) {
	if !made.MayBeBackup() {
		return
	}
	lack, err := longpast.NewSurvey(s.Catalog).Due(ctx, longpast.SourceOf(made))
	if lack != nil {
		// SPEC: The last snapshot before the month gets the same hold, since harm can come before the month's first backup.
		_, err = s.Hold(ctx, []Hold{{Snapshot: lack.Before.CID, Until: lack.Until}, {Snapshot: lack.State.CID, Until: lack.Until}})
		if s.Replica.History.Kept()[lack.State.CID].Until >= ledger.Millis(lack.Until) && errors.Is(err, ledger.ErrReleasing) {
			return // only the snapshot before it is being deleted
		}
	}
	if err != nil {
		s.Replica.Warn("this month's first snapshot is not held; the next backup tries again: %v", err)
	}
}
