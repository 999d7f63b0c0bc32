package atomicfile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"holdfast/internal/system/lockfile"
	"holdfast/internal/typed"
)

// Damage says what Update does about a file that cannot be read or parsed. The record begins anew in either case.
type Damage int

// The policies for damage.
const (
	ReportDamage Damage = iota // Update saves the new record, and returns the damage as an error
	IgnoreDamage
)

// JSONFile declares where a record is, and how it is kept. A missing file is the zero record.
type JSONFile struct {
	Path     string
	Limit    int64 // in bytes; a longer file counts as damaged
	OnDamage Damage
	// LockWait is how long Update waits for the lock, which is Path with ".lock" added. With zero it takes none.
	LockWait time.Duration
}

const lockRetry = 50 * time.Millisecond

// LoadJSON reads the record. With an error, it returns the zero record.
func LoadJSON[T any](f JSONFile) (T, error) {
	record, _, err := load[T](f, typed.ReadFile)
	return record, err
}

func load[T any](f JSONFile, read func(string, int64) ([]byte, error)) (record T, stored []byte, err error) {
	stored, err = read(f.Path, f.Limit)
	if err == nil {
		err = json.Unmarshal(stored, &record)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		var zero T
		return zero, nil, fmt.Errorf("read %s: %w", f.Path, err)
	}
	return record, stored, nil
}

// SaveJSON replaces the record. Its folder must exist. The file is private, and owned as WriteOwned says.
func SaveJSON[T any](f JSONFile, record T) error { return saveIfChanged(f, record, nil) }

func saveIfChanged[T any](f JSONFile, record T, stored []byte) error {
	data, err := json.Marshal(record)
	if err != nil || bytes.Equal(data, stored) {
		return err
	}
	return WriteOwned(f.Path, data, 0o600)
}

// UpdateJSON loads, changes and saves the record. It saves nothing if it cannot get the lock.
// It returns the changed record even with an error, so that a full disk does not silence an alarm.
func UpdateJSON[T any](ctx context.Context, f JSONFile, change func(*T)) (record T, err error) {
	if f.LockWait > 0 {
		limited, cancel := context.WithTimeout(ctx, f.LockWait)
		defer cancel()
		lock := lockfile.New(f.Path + ".lock")
		defer lock.Close()
		_, err = lock.TryLockContext(limited, lockRetry)
	}
	record, stored, damage := load[T](f, typed.ReadToCopy)
	change(&record)
	if err == nil {
		err = saveIfChanged(f, record, stored)
	}
	if f.OnDamage == IgnoreDamage {
		return record, err
	}
	return record, errors.Join(damage, err)
}
