package database_test

import (
	"maps"
	"os"
	"testing"

	"holdfast/snapshot/database"
)

func TestLockedDatabaseNeedsNoJournalUntilItsProgramWrites(t *testing.T) {
	h, path := startHolder(t)
	h.run("PRAGMA journal_mode=memory; BEGIN EXCLUSIVE; COMMIT;")
	before := filesBeside(path)
	if !new(database.Folder).AtRest(t.Context(), path, must(os.Stat(path))) {
		t.Error("it is not at rest")
	}
	if rows := rowsInCopy(t, path); rows != 2 || !maps.Equal(before, filesBeside(path)) {
		t.Errorf("the copy has %d rows, or the files have changed", rows)
	}
	h.run(spill())
	if new(database.Folder).AtRest(t.Context(), path, must(os.Stat(path))) {
		t.Error("half of a transaction is at rest")
	}
}
