package move

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/vault/resume"
	"holdfast/internal/vault/settings"
)

// noteSettings keeps what the old vault's machines did, if this machine is none of them. The new vault lacks the settings
// that bucket commits and deleted snapshots have carried.
func (m *Move) noteSettings(ctx context.Context, from *source) error {
	if from.Rights().CanAppend() || m.Stage == Moved {
		return nil
	}
	found, err := settings.Read(ctx, from.Catalog, time.Time{})
	if err == nil && len(found) > 0 {
		err = resume.Book{Home: m.Home, Vault: m.Name}.Remember(found)
	}
	if err != nil {
		return fmt.Errorf("note the settings of the old vault's machines: %w", err)
	}
	return nil
}
