//go:build unix

package relocate

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"slices"
	"strconv"
	"syscall"
)

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

func ownerOf(info fs.FileInfo) *nodeUser {
	u := &nodeUser{uid: int(statOf(info).Uid), gid: int(statOf(info).Gid)}
	if u.uid == 0 {
		return nil
	}
	if account, err := user.LookupId(strconv.Itoa(u.uid)); err == nil {
		u.groups, _ = account.GroupIds() // without them, less is readable
	}
	return u
}

func (u *nodeUser) owns(info fs.FileInfo) bool { return int(statOf(info).Uid) == u.uid }

// mayRead judges by owner and mode. A folder must also let the user pass.
func (u *nodeUser) mayRead(info fs.FileInfo) bool {
	need := fs.FileMode(0o4)
	if info.IsDir() {
		need = 0o5
	}
	if slices.Contains(u.groups, strconv.Itoa(int(statOf(info).Gid))) {
		need <<= 3
	}
	return u.owns(info) || info.Mode()&need == need
}

// takeAll gives the user the files and folders of root's in an opened folder.
func (u *nodeUser) takeAll(root *os.Root) error {
	if u == nil {
		return nil
	}
	return fs.WalkDir(root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		isReceivable := err == nil && d.Type()&^fs.ModeDir == 0
		if !isReceivable {
			return err
		}
		return u.take(root, name)
	})
}

// takeNew gives the user a file that root has just created.
func (u *nodeUser) takeNew(f *os.File) {
	if u != nil {
		_ = f.Chown(u.uid, u.gid) // checkHanded finds what root could not give away
	}
}

// takeEmpty gives the user a folder of root's, if the opened folder has nothing in it.
func (u *nodeUser) takeEmpty(root *os.Root, name string) error {
	if u == nil {
		return nil
	}
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || statOf(info).Uid != 0 {
		return err
	}
	entries, err := f.ReadDir(-1)
	if err == nil && !slices.ContainsFunc(entries, isContent) {
		u.takeNew(f)
	}
	return err
}

// take judges the opened file. It leaves one with several names, since the user may have made a hard link.
func (u *nodeUser) take(root *os.Root, name string) error {
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	if hasOneName := info.IsDir() || statOf(info).Nlink == 1; hasOneName && statOf(info).Uid == 0 {
		_ = f.Chown(u.uid, u.gid) // some containers and shares let root give nothing away
	}
	return f.Close()
}
