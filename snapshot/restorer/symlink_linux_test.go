package restorer

import (
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

func usersFolder(t *testing.T) string {
	t.Helper()
	snapshottest.NeedRoot(t)
	dir := t.TempDir()
	must(t, os.Chown(dir, snapshottest.DeployUser, snapshottest.DeployUser))
	return dir
}

func linkStat(t *testing.T, path string) (st unix.Stat_t) {
	t.Helper()
	must(t, unix.Lstat(path, &st))
	return st
}

// A link that stays in the private folder of a killed run goes with that folder.
func TestSymlinkComesIntoAUsersFolderWithItsOwner(t *testing.T) {
	m, target := snapshottest.NewMemStore(), usersFolder(t)
	const left = "/" + tempPrefix + "01234567-1"
	must(t, errors.Join(os.Mkdir(target+left, 0o700), os.Symlink("x", target+left+left)))
	watch, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	must(t, err)
	defer func() { must(t, unix.Close(watch)) }()
	_, err = unix.InotifyAddWatch(watch, target, unix.IN_CREATE)
	must(t, err)

	root := m.PutTree(t, snapshot.Node{Name: []byte("current"), Type: snapshot.Symlink, Mode: 0o777, UID: snapshottest.DeployUser, Target: []byte("release")})
	restore(t, m, root, "", Options{Target: target})
	if uid := linkStat(t, target+"/current").Uid; uid != snapshottest.DeployUser {
		t.Errorf("the link belongs to %d", uid)
	}
	if names := snapshottest.ListDir(t, target); !slices.Equal(names, []string{"current"}) {
		t.Errorf("the folder has %q", names)
	}
	events := make([]byte, 1<<16)
	n, err := unix.Read(watch, events)
	must(t, err)
	madeFolder := false
	for events = events[:n]; len(events) > 0; events = events[unix.SizeofInotifyEvent+binary.NativeEndian.Uint32(events[12:]):] {
		madeFolder = madeFolder || binary.NativeEndian.Uint32(events[4:])&unix.IN_ISDIR != 0
	}
	if !madeFolder {
		t.Error("the link was made in the user's folder")
	}
}

func TestUsersSymlinkIsReplacedAndNeverGivenToRoot(t *testing.T) {
	m, target := snapshottest.NewMemStore(), usersFolder(t)
	snapshottest.PlantLink(t, "release", target+"/current")
	held, err := unix.Open(target+"/current", unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	must(t, err)
	defer func() { must(t, unix.Close(held)) }()
	root := m.PutTree(t, snapshot.Node{Name: []byte("current"), Type: snapshot.Symlink, Mode: 0o777, Target: []byte("release")})
	restore(t, m, root, "", Options{Target: target})
	var his unix.Stat_t
	must(t, unix.Fstat(held, &his))
	if now := linkStat(t, target+"/current"); his.Uid != snapshottest.DeployUser || now.Uid != 0 {
		t.Errorf("his link belongs to %d, and the restored one to %d", his.Uid, now.Uid)
	}
}

func TestSymlinkIsMadeInNoFolderThatAUserHasSwappedIn(t *testing.T) {
	dir := usersFolder(t)
	must(t, errors.Join(os.Mkdir(dir+"/his", 0o700), os.Chown(dir+"/his", snapshottest.DeployUser, snapshottest.DeployUser)))
	in, err := filesys.OpenFolder(dir)
	must(t, err)
	defer in.Release()
	if _, err := openPrivate(in, "his"); !errors.Is(err, filesys.ErrReplaced) {
		t.Errorf("his folder: %v", err)
	}
}
