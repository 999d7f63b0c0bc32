package archiver

import (
	"os"
	"os/signal"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot/snapshottest"
)

// A file that a file server has lent to a client is read when it is given back.
func TestArchiveFileOnLoan(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, dir+"/lent", "ledger")
	f, err := os.OpenFile(dir+"/lent", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	wanted := make(chan os.Signal, 1)
	signal.Notify(wanted, syscall.SIGIO)
	defer signal.Stop(wanted)
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		t.Skip("no leases here:", err)
	}
	returned := make(chan error, 1)
	go func() {
		<-wanted
		_, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK)
		returned <- err
	}()
	m := snapshottest.NewMemStore()
	root, stats := archive(t, m, Options{}, dir)
	if n := snapshottest.Find(t, m, root, dir+"/lent"); n.Size != 6 || stats.Unread != 0 {
		t.Errorf("%+v %+v", n, stats)
	}
	if err := <-returned; err != nil {
		t.Error(err)
	}
}
