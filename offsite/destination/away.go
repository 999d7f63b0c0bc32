package destination

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/system/stall"
	"holdfast/offsite/layout"
)

// glance is how long a command waits for a disk.
const glance = 200 * time.Millisecond

// IsAway reports whether a copy's folder is not there. It takes a disk that has to spin up for one that is there.
func IsAway(folder string) bool {
	_, err := stall.Within("", folder, glance, func() (os.FileInfo, error) { return os.Stat(filepath.Join(folder, layout.Marker)) })
	return errors.Is(err, os.ErrNotExist)
}
