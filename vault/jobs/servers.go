package jobs

import (
	"errors"
	"io/fs"
	"path/filepath"

	"holdfast/internal/system/linkguard"
)

const undumpedFile = "undumped.json"

// Server is a database server that runs in a folder of a job.
type Server struct {
	Product   string
	Dir       string // of its data
	SetupPath string // the job's path for which setup can add a dump; empty if it cannot
	DumpJob   string `json:",omitempty"` // would dump it, and had never succeeded; empty if there is none
}

// SetUndumped records the servers whose files a job's last backup has taken, and that no job dumps.
func (b Book) SetUndumped(job string, servers []Server) error {
	if len(servers) > 0 {
		return b.write(job, undumpedFile, servers)
	}
	if err := linkguard.Remove(filepath.Join(b.dir, job, undumpedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
