package backupcmd

import (
	"sync"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/internal/prose"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
)

// checkpoints tells of what a backup keeps on the way, and remembers it for the case
// that it does not come to its end.
type checkpoints struct {
	app  *cli.App
	bars *progress.Bar

	mu   sync.Mutex
	last string
}

// WatchCheckpoints adds itself to what is to be backed up.
func WatchCheckpoints(a *cli.App, b *backuprun.Backup, bars *progress.Bar) *checkpoints {
	c := &checkpoints{app: a, bars: bars}
	b.Checkpoint, b.Continues = c.made, c.continues
	return c
}

func (c *checkpoints) made(s catalog.Snapshot) {
	c.mu.Lock()
	c.last = s.ID()[:8]
	c.mu.Unlock()
	c.app.Report(checkpointMessage{SnapshotID: s.ID(), Files: s.Info.Stats.Files, Bytes: s.Info.Stats.Bytes, DataAdded: s.Info.Stats.Added}, func() {
		c.bars.Note("checkpoint %s: %s, %s placed so far", s.ID()[:8], prose.Plural(int(s.Info.Stats.Files), "file"), prose.FormatSize(s.Info.Stats.Stored))
	})
}

func (c *checkpoints) continues(s catalog.Snapshot) {
	c.app.Report(continueMessage{SnapshotID: s.ID(), Files: s.Info.Stats.Files}, func() {
		c.bars.Note("continuing from checkpoint %s (%s)", s.ID()[:8], prose.Plural(int(s.Info.Stats.Files), "file"))
	})
}

// Explain adds to an error what was kept all the same.
func (c *checkpoints) Explain(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil || c.last == "" {
		return err
	}
	return exit.Checkpointed{Err: err, Last: c.last}
}
