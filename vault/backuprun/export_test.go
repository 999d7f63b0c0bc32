//go:build slow

package backuprun

import (
	"context"
	"os"
	"testing"

	"holdfast/vault"
	"holdfast/vault/local/statefile"
)

// BackupAs is a backup in a new container: the machine has that name, and no notes of earlier runs.
func BackupAs(t *testing.T, s *vault.Session, name string, b Backup) Result {
	c, work, err := sessionOf(s).newCommit(t.Context(), b)
	must(t, err)
	defer c.close()
	c.subject.common.Host = name
	must(t, os.RemoveAll(statefile.Censuses.In(sessionOf(s).openNotes().dir).Path))
	snap, _, err := c.read(t.Context(), work)
	must(t, err)
	r, err := c.finish(work, snap)
	must(t, err)
	return r
}

// BackupUnderItsName stores an object as earlier releases did, with the source of its host and name.
func BackupUnderItsName(ctx context.Context, s *vault.Session, b Backup) (Result, error) {
	return sessionOf(s).backupOnce(ctx, b)
}
