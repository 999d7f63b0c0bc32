package snapshot

import (
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func usersFolder(t *testing.T) string {
	t.Helper()
	needRoot(t)
	dir := t.TempDir()
	must(t, os.Chown(dir, deployUser, deployUser))
	return dir
}

func linkStat(t *testing.T, path string) (st unix.Stat_t) {
	t.Helper()
	must(t, unix.Lstat(path, &st))
	return st
}

// A link that stays in the private folder of a killed run goes with that folder.
func TestSymlinkComesIntoAUsersFolderWithItsOwner(t *testing.T) {
	m, target := newMemStore(), usersFolder(t)
	const left = "/" + tempPrefix + "01234567-1"
	must(t, errors.Join(os.Mkdir(target+left, 0o700), os.Symlink("x", target+left+left)))
	watch, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	must(t, err)
	defer func() { must(t, unix.Close(watch)) }()
	_, err = unix.InotifyAddWatch(watch, target, unix.IN_CREATE)
	must(t, err)

	root := m.tree(t, Node{Name: []byte("current"), Type: Symlink, Mode: 0o777, UID: deployUser, Target: []byte("release")})
	restore(t, m, root, "", RestoreOptions{Target: target})
	if uid := linkStat(t, target+"/current").Uid; uid != deployUser {
		t.Errorf("the link belongs to %d", uid)
	}
	if names := listDir(t, target); !slices.Equal(names, []string{"current"}) {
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
	m, target := newMemStore(), usersFolder(t)
	plantLink(t, "release", target+"/current")
	held, err := unix.Open(target+"/current", unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	must(t, err)
	defer func() { must(t, unix.Close(held)) }()
	root := m.tree(t, Node{Name: []byte("current"), Type: Symlink, Mode: 0o777, Target: []byte("release")})
	restore(t, m, root, "", RestoreOptions{Target: target})
	var his unix.Stat_t
	must(t, unix.Fstat(held, &his))
	if now := linkStat(t, target+"/current"); his.Uid != deployUser || now.Uid != 0 {
		t.Errorf("his link belongs to %d, and the restored one to %d", his.Uid, now.Uid)
	}
}

func TestSymlinkIsMadeInNoFolderThatAUserHasSwappedIn(t *testing.T) {
	dir := usersFolder(t)
	must(t, errors.Join(os.Mkdir(dir+"/his", 0o700), os.Chown(dir+"/his", deployUser, deployUser)))
	in, err := openFolder(dir)
	must(t, err)
	defer in.release()
	if _, err := in.openPrivate("his"); !errors.Is(err, errReplaced) {
		t.Errorf("his folder: %v", err)
	}
}
