//go:build !linux

package database

import (
	"context"
	"errors"
	"io/fs"

	"holdfast/internal/system/inuse"
)

var errOwnDatabase = errors.New("this program has it open, and a copy would end its locks")

// openKeepingLocks returns no file if SQLite may open the database: no lock of the process depends on that.
func openKeepingLocks(_ string, info fs.FileInfo) (file lockedFile, release func(), _ error) {
	if inuse.IsOpenTwice(info) { // the backup has it open once
		return nil, nil, errOwnDatabase
	}
	return nil, nil, nil
}

// freezeLog leaves every database to SQLite.
func (source) freezeLog(context.Context) (thaw func(), _ error) { return nil, errIndexInUse }
