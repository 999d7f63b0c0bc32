//go:build unix

package owner

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"holdfast/internal/system/linkguard"
)

// NoFollow has a file opened only if no link stands in its place.
const NoFollow = syscall.O_NOFOLLOW

// Give gives an open file, which this process has made and which stands at path or beside it, to
// whom the file belongs that it replaces. If there is none, or it is root's, that is the folder's
// owner.
func Give(f *os.File, path string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	return give(f, filepath.Base(path))
}

// Take gives a file or a folder that this process has just made, and that is root's, to the
// owner of its folder.
func Take(path string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if fi, err := f.Stat(); err != nil || !ofRoot(fi) {
		return err
	}
	return give(f, ".")
}

// give gives an open file to the owner of what has a name in its folder, or of the folder. What
// was reached by a link, or has other names, is left alone: who owns the folder may have put it
// there. So the folder is opened, and the file has to be in it. Where the system lets root give
// nothing away, as in some containers and on disks of the network, it stays root's.
func give(f *os.File, like string) error {
	folder, err := linkguard.OpenRoot(filepath.Dir(f.Name()))
	if err != nil {
		return err
	}
	defer folder.Close()
	now, err := f.Stat()
	if err != nil {
		return err
	}
	if there, err := folder.Lstat(filepath.Base(f.Name())); err != nil || !os.SameFile(now, there) || !single(there) {
		return nil
	}
	for _, name := range []string{like, "."} {
		if fi, err := folder.Lstat(name); err == nil && !ofRoot(fi) {
			s := fi.Sys().(*syscall.Stat_t)
			_ = f.Chown(int(s.Uid), int(s.Gid))
			return nil
		}
	}
	return nil
}

// Hand gives a new folder, with the files and folders in it that are root's, to the owner of another one.
// Root's links stay root's, so that root goes on following them.
func Hand(folder, like string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	uid, gid, ok := of(like)
	if !ok || uid == 0 {
		return nil
	}
	// The new owner may put links there meanwhile: a Root does not leave the folder by them.
	root, err := linkguard.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer root.Close()
	if direct, err := isReached(root, folder); err != nil || !direct {
		return err
	}
	return fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		isSpecial := err == nil && !e.IsDir() && !e.Type().IsRegular()
		if err != nil || isSpecial {
			return err
		}
		return handOne(root, name, uid, gid)
	})
}

// handOne changes the owner of the opened file, so that its name cannot be swapped after it was judged.
func handOne(root *os.Root, name string, uid, gid int) error {
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	opened, err := f.Stat()
	if err != nil {
		return err
	}
	there, err := root.Lstat(name)
	if err == nil && os.SameFile(opened, there) && ofRoot(there) && single(there) {
		_ = f.Chown(uid, gid) // see give
	}
	return err
}

// isReached reports whether reach finds the folder that is open. To give a whole folder away is held to more than
// the rule of package linkguard, because the owner of a folder can rename even root's links in it.
func isReached(root *os.Root, folder string) (bool, error) {
	reached, err := reach(folder)
	if reached == nil || err != nil {
		return false, err
	}
	defer reached.Close()
	got, err := reached.Stat(".")
	if err != nil {
		return false, err
	}
	want, err := root.Stat(".")
	return err == nil && os.SameFile(got, want), err
}

// reach opens a folder by a path that leaves no folder of another user's by a link, whoever made the link.
// It returns nil where one leads out.
func reach(folder string) (*os.Root, error) {
	path, err := filepath.Abs(folder)
	if err != nil {
		return nil, err
	}
	for i, c := range path {
		if c != filepath.Separator || i == 0 {
			continue
		}
		if fi, err := os.Stat(path[:i]); err != nil || ofRoot(fi) && fi.Mode().Perm()&0o022 == 0 {
			continue
		}
		theirs, err := os.OpenRoot(path[:i])
		if err != nil {
			return nil, err
		}
		defer theirs.Close()
		root, _ := theirs.OpenRoot(path[i+1:])
		return root, nil
	}
	return os.OpenRoot(path)
}

func ofRoot(fi fs.FileInfo) bool {
	s, ok := fi.Sys().(*syscall.Stat_t)
	return !ok || s.Uid == 0
}

// single reports whether a file has one name alone, as all folders have.
func single(fi fs.FileInfo) bool {
	s, ok := fi.Sys().(*syscall.Stat_t)
	return fi.IsDir() || ok && s.Nlink == 1
}

func of(path string) (uid, gid int, ok bool) {
	fi, err := os.Lstat(path)
	if err != nil {
		return 0, 0, false
	}
	s, ok := fi.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, 0, false
	}
	return int(s.Uid), int(s.Gid), true
}
