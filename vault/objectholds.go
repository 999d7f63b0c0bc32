package vault

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/catalog"
)

// holdExposed keeps automatic expiry from the objects that share a source, as far as this device may.
// A failure is only a warning: the next Begin tries again.
//
// SPEC: Before it writes, a device that can read them gives such objects a plain hold of 100 years.
func (s *Session) holdExposed(ctx context.Context) {
	lanes := []ident.PublicKey{s.Replica.Device()}
	if s.Replica.Rights() == ledger.Full {
		lanes = s.Replica.DeviceLanes()
	}
	exposed, err := s.Catalog.ExposedObjects(ctx, lanes)
	if err != nil {
		s.Replica.Options.Log.Debug("cannot look for objects that need holds", "error", err)
		return
	}
	var wanted []Hold
	until := s.Replica.Options.Now().Add(catalog.ObjectHoldTerm)
	for _, l := range exposed {
		wanted = append(wanted, Hold{Snapshot: l.CID, Until: until})
	}
	if len(wanted) == 0 {
		return
	}
	switch _, err := s.Hold(ctx, wanted); {
	case errors.Is(err, ErrNoHolds):
		s.Replica.Warn("automatic expiry can delete objects that were stored without a hold; to protect them: %v",
			remedy.Command{"vault", "change", "--upgrade", "--phrase-file", "KIT"})
	case err != nil && ctx.Err() == nil:
		s.Replica.Warn("automatic expiry can delete objects that were stored without a hold; the next command that writes tries to hold them again: %v", err)
	}
}
