package archiver

import (
	"context"
	"errors"
	"syscall"
	"time"

	"holdfast/snapshot/filesys"
)

// lentLimit is how long a file that is on loan is waited for. A file server that has lent
// it to a client, Samba or NFS, gets it back when somebody else opens it; the kernel takes
// the loan away after 45 seconds.
const lentLimit = time.Minute

// openLent opens a file for reading, and waits while it is on loan.
func openLent(ctx context.Context, in *filesys.Folder, name string) (filesys.SourceFile, error) {
	limit := time.Now().Add(lentLimit)
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		f, err := in.OpenSource(name)
		if err == nil || !errors.Is(err, syscall.EAGAIN) || time.Now().After(limit) {
			return f, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return f, err
		}
	}
}
