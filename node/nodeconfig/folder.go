package nodeconfig

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"holdfast/internal/errkind"
)

// ErrNoNode says that a folder holds no node.
var ErrNoNode = errkind.New(errkind.Invalid, "no node is in this folder")

const (
	// VolumeName is the folder of the main volume, in the node's folder.
	VolumeName = "volume"

	// LogsName is the folder of the buckets' logs, on the main volume.
	LogsName = "logs"
	// LedgerName is the folder of the ledgers, on the main volume.
	LedgerName = "ledger"
)

// ReadFile reads a file of at most limit bytes.
func ReadFile(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	p, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err == nil && int64(len(p)) > limit {
		err = fmt.Errorf("%s is longer than %d bytes", path, limit)
	}
	return p, err
}

// LedgerMark stands on a volume since its ledgers were first opened: from then on a
// volume without them is one that has lost them.
const LedgerMark = "ledger-made"

// ReadOptional is ReadFile, with nothing for a file that is not there.
func ReadOptional(path string, limit int64) ([]byte, error) {
	text, err := ReadFile(path, limit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}
