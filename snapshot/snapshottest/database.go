package snapshottest

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/snapshot"
)

// WalStart is how SQLite's write-ahead log begins.
const WalStart = "\x37\x7f\x06\x82"

// DatabasePage returns the first page of an SQLite database, which holds text.
func DatabasePage(text string) string {
	return "SQLite format 3\x00" + text + strings.Repeat(" ", snapshot.SmallestPage-16-len(text))
}

// Copier stands in for SQLite: its copy is a page that names the -wal's content. It fails for "locked.db".
func Copier(t *testing.T) func(context.Context, string, fs.FileInfo) (*os.File, func(), error) {
	return func(_ context.Context, path string, _ fs.FileInfo) (*os.File, func(), error) {
		if filepath.Base(path) == "locked.db" {
			return nil, nil, errors.New("locked")
		}
		wal, _ := os.ReadFile(path + "-wal")
		copied := filepath.Join(t.TempDir(), "copy")
		PutFile(t, copied, DatabasePage("with "+strings.TrimPrefix(string(wal), WalStart)))
		f, err := os.Open(copied)
		return f, func() { f.Close() }, err
	}
}
