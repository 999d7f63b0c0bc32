package archiver

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot/snapshottest"
)

// makeStale mounts a file system on a file that answers every request with ESTALE, as a share does
// whose export has gone.
func makeStale(t *testing.T, path string) error {
	fuse, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	options := fmt.Sprintf("fd=%d,rootmode=100000,user_id=%d,group_id=%d", fuse, os.Getuid(), os.Getgid())
	if err := unix.Mount("share", path, "fuse.share", 0, options); err != nil {
		unix.Close(fuse)
		return err
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer unix.Close(fuse)
		answerStale(fuse)
	}()
	t.Cleanup(func() {
		unix.Unmount(path, unix.MNT_FORCE|unix.MNT_DETACH)
		<-done
	})
	return nil
}

// answerStale serves a FUSE connection until it is unmounted.
func answerStale(fuse int) {
	const opInit = 26
	order, request := binary.NativeEndian, make([]byte, 64<<10)
	for {
		if _, err := unix.Read(fuse, request); err == unix.EINTR {
			continue
		} else if err != nil {
			return
		}
		answer := struct {
			Length       uint32
			Error        int32
			Request      uint64
			Major, Minor uint32
		}{Length: 16, Error: -int32(unix.ESTALE), Request: order.Uint64(request[8:]), Major: 7, Minor: 31}
		if order.Uint32(request[4:]) == opInit {
			answer.Length, answer.Error = 24, 0
		}
		p, _ := binary.Append(nil, order, answer)
		unix.Write(fuse, p[:answer.Length])
	}
}

// A file whose share has gone stale since the walk found it is unread, not removed.
func TestStaleFileHasNotVanished(t *testing.T) {
	dir := t.TempDir()
	dump := filepath.Join(dir, "dump")
	snapshottest.PutFile(t, filepath.Join(dir, "a"), "a")
	snapshottest.PutFile(t, dump, "rows")
	var unmounted error
	_, stats, listed := troubled(t, snapshottest.NewMemStore(), Options{Progress: before(dump, func() { unmounted = makeStale(t, dump) })}, dir)
	if unmounted != nil {
		t.Skip("mount:", unmounted)
	}
	if len(listed) != 1 || stats.Unread != 1 || stats.Vanished != 0 {
		t.Errorf("%q %+v", listed, stats)
	}
}

// Nor has it if the share is then unmounted, so that its path leads into an empty mount point.
func TestFileOfAnUnmountedShareHasNotVanished(t *testing.T) {
	dir := t.TempDir()
	share := filepath.Join(dir, "share")
	dump := filepath.Join(share, "sub", "dump")
	mount := func() error {
		t.Cleanup(func() { unix.Unmount(share, unix.MNT_DETACH) })
		return unix.Mount("share", share, "tmpfs", 0, "")
	}
	must(t, os.Mkdir(share, 0o700))
	if err := mount(); err != nil {
		t.Skip("mount:", err)
	}
	snapshottest.PutFile(t, dump, "rows")
	var failed error
	_, stats, listed := troubled(t, snapshottest.NewMemStore(), Options{Progress: before(dump, func() {
		if failed = makeStale(t, dump); failed == nil {
			failed = mount() // an empty one hides it
		}
	})}, dir)
	if failed != nil {
		t.Skip("mount:", failed)
	}
	if stats.Unread != 1 || stats.Vanished != 0 {
		t.Errorf("%q %+v", listed, stats)
	}
}
