package fromcopy

import (
	"context"
	"os"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/recovery/disks"
	"holdfast/recovery/offline"
	"holdfast/recovery/settings"
)

// VaultName returns what the copy's backups call their vault. It is empty if they do not say so or cannot be read.
func (c *Copy) VaultName(ctx context.Context, key offline.Config) string {
	scratch, err := linkguard.MkdirTemp(os.TempDir(), "holdfast-name-")
	if err != nil {
		return ""
	}
	defer linkguard.RemoveAll(scratch)
	key.Disks, key.Vault, key.Offsite, key.Awaited, key.Scratch = c.Disks, c.Vault, true, c.Awaits, scratch
	key.Budget = &disks.Budget{Limit: time.Second, Now: time.Now, Spent: func(string) {}} // a name is not worth a long search
	v, err := offline.Open(ctx, key)
	if err != nil {
		return ""
	}
	defer v.Close()
	return settings.VaultName(settings.OfDisks(v))
}
