package snapshot

import (
	"testing"

	"golang.org/x/sys/unix"
)

// A share fails to find a database for a moment. It is being written, so mtime and ctime are new.
func TestBusyFileIsNotCreatedAgain(t *testing.T) {
	dir := t.TempDir()
	putFile(t, dir+"/shop.db", "orders")
	var st unix.Statx_t
	if err := unix.Statx(unix.AT_FDCWD, dir+"/shop.db", 0, unix.STATX_BTIME, &st); err != nil || st.Mask&unix.STATX_BTIME == 0 {
		t.Skip("this file system has no creation times")
	}
	f := openAfterNow(t, dir)
	putFile(t, dir+"/shop.db-journal", "x")
	putFile(t, dir+"/shop.db", "more orders")
	run := newArchiving(newMemStore(), ArchiveOptions{})
	run.root.ghosts = []string{"shop.db", "shop.db-journal"}
	run.settleGhosts(f, run.root)
	if list := run.unread.list(); len(list) != 1 || string(list[0].Path) != "/shop.db" || run.stats().Vanished != 1 {
		t.Errorf("%+v", run.stats())
	}
}

// Like NFS and FUSE, /proc has no creation times and is no local disk.
func TestUnknownCreationTime(t *testing.T) {
	f, err := openFolder("/proc/self")
	if err != nil {
		t.Skip(err)
	}
	defer f.release()
	if !f.mayPredate("status", f.opened) {
		t.Error("a file of unknown age counts as new")
	}
}
