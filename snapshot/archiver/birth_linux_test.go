package archiver

import (
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot/snapshottest"
)

// A share fails to find a database for a moment. It is being written, so mtime and ctime are new.
func TestBusyFileIsNotCreatedAgain(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, dir+"/shop.db", "orders")
	var st unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, dir+"/shop.db", 0, unix.STATX_BTIME, &st); err != nil || st.Mask&unix.STATX_BTIME == 0 {
		t.Skip("this file system has no creation times")
	}
	f := openAfterNow(t, dir)
	snapshottest.PutFile(t, dir+"/shop.db-journal", "x")
	snapshottest.PutFile(t, dir+"/shop.db", "more orders")
	run := newArchiving(snapshottest.NewMemStore(), Options{})
	run.root.ghosts = []string{"shop.db", "shop.db-journal"}
	run.settleGhosts(f, run.root)
	if list := run.unread.list(); len(list) != 1 || string(list[0].Path) != "/shop.db" || run.stats().Vanished != 1 {
		t.Errorf("%+v", run.stats())
	}
}
