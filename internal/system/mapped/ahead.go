package mapped

import (
	"errors"
	"math"
	"os"
	"runtime"
	"syscall"

	"go.etcd.io/bbolt"
)

// A file that outgrows its mapping is mapped anew. That waits for every reader, and all other readers
// and writers wait behind it.

const (
	mappedAhead = 64 << 30 // takes addresses, and neither memory nor disk

	emptySize  = 32 << 10
	mostGrowth = 16 << 20 // bbolt's own step
)

// OpenAhead is Open for a database in which no long reader may hold up a writer: the file is mapped far
// beyond its end. It is only Open where addresses are scarce, and on Windows, where the file would be as long.
func OpenAhead(path string, options bbolt.Options) (*DB, error) {
	if runtime.GOOS == "windows" || math.MaxInt == math.MaxInt32 {
		return Open(path, options)
	}
	size := int64(mappedAhead)
	if info, err := os.Stat(path); err == nil {
		size += info.Size()
	}
	ahead := options
	ahead.InitialMmapSize = int(size)
	db, err := Open(path, ahead)
	if errors.Is(err, syscall.ENOMEM) {
		return Open(path, options)
	}
	if err == nil {
		db.ahead = true
	}
	return db, err
}

// growth is how much longer than needed a file of some size is made. bbolt goes by the size of the
// mapping, and would add mostGrowth to an empty file.
func growth(size int64) int { return int(min(max(size-emptySize, 0)/2, mostGrowth)) }
