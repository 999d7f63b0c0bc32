package fromcopy

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"holdfast/internal/prose"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/recovery/download"
)

// mostWhole limits the ledger that Whole downloads, so that an intruder's junk cannot hold up a recovery.
const mostWhole = 256 << 20

// wholeDir lies beside the download, whose readers must not find the later uploads.
func (c *Copy) wholeDir() string { return filepath.Join(c.config.Dir, download.Subfolder+"-later") }

// Whole returns the copy with the uploads that --as-of leaves out. It prints nothing, and is closed with c.
func (c *Copy) Whole(ctx context.Context) (_ *download.Copy, err error) {
	if c.whole != nil {
		return c.whole, nil
	}
	cfg := c.config
	cfg.AsOf = time.Time{}
	cfg.Key.Vault = c.Vault
	cfg.Dir = c.wholeDir()
	cfg.Warn = func(string, ...any) {}
	cfg.Listed = func(whole *download.Copy, ledger download.Cost) error {
		if ledger.Bytes > min(mostWhole, diskspace.Free(whole.Dir)/2) {
			return fmt.Errorf("the copy's history takes %s, which is too much to download for that", prose.FormatSize(ledger.Bytes))
		}
		return nil
	}
	c.whole, _, err = download.Open(ctx, cfg) // its caller asks for Failure
	return c.whole, err
}

func (c *Copy) closeWhole() {
	if c.whole != nil {
		c.whole.Close()
	}
	if !c.AsOf.IsZero() {
		_ = linkguard.RemoveAll(c.wholeDir()) // it only takes room
	}
}
