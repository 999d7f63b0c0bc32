//go:build unix

package linkguard

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

func openFile(path string, flag int, perm fs.FileMode) (*os.File, error) {
	return newWalk().openFile(path, flag, perm)
}

func (w *walk) openFile(path string, flag int, perm fs.FileMode) (*os.File, error) {
	w.flag, w.mode = flag&^os.O_TRUNC, modeBits(perm)
	fd, err := w.file(workingFolder, path, nil)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	f := os.NewFile(uintptr(fd), path)
	if flag&os.O_TRUNC == 0 {
		return f, nil
	}
	info, err := f.Stat()
	if err == nil && info.Mode().IsRegular() {
		// To truncate a new file would be a second change, which a flush of its folder does not cover.
		if isNew := w.wasMissing && info.Size() == 0; !isNew {
			err = f.Truncate(0)
		}
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// openRoot opens the folder twice, because a Root cannot be made from a descriptor.
func openRoot(path string) (*os.Root, error) {
	judged, _, err := newWalk().folder(workingFolder, path, false)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer judged.close()
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	if err := judged.is(root); err != nil {
		return nil, errors.Join(&fs.PathError{Op: "open", Path: path, Err: err}, root.Close())
	}
	return root, nil
}

// is returns errReplaced unless root is this folder.
func (f folder) is(root *os.Root) error {
	want, err := statOf(f.fd)
	if err != nil {
		return err
	}
	info, err := root.Stat(".")
	if err != nil {
		return err
	}
	if got := info.Sys().(*syscall.Stat_t); got.Dev != want.Dev || got.Ino != want.Ino {
		return errReplaced
	}
	return nil
}

func mkdirAll(path string, perm fs.FileMode) error {
	w := newWalk()
	w.mode = modeBits(perm)
	made, _, err := w.folder(workingFolder, path, true)
	if err != nil {
		return &fs.PathError{Op: "mkdir", Path: path, Err: err}
	}
	made.close()
	return nil
}

func modeBits(perm fs.FileMode) uint32 {
	bits := uint32(perm.Perm())
	if perm&fs.ModeSetuid != 0 {
		bits |= unix.S_ISUID
	}
	if perm&fs.ModeSetgid != 0 {
		bits |= unix.S_ISGID
	}
	if perm&fs.ModeSticky != 0 {
		bits |= unix.S_ISVTX
	}
	return bits
}

// uninterrupted repeats a call that a signal has interrupted, as happens on FUSE and on shares.
func uninterrupted(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

func openAt(dir int, name string, flag int, mode uint32) (fd int, err error) {
	err = uninterrupted(func() (err error) {
		fd, err = unix.Openat(dir, name, flag|unix.O_CLOEXEC, mode)
		return err
	})
	return fd, err
}

func statOf(fd int) (st unix.Stat_t, err error) {
	err = uninterrupted(func() error { return unix.Fstat(fd, &st) })
	return st, err
}

func statAt(dir int, name string, flags int) (st unix.Stat_t, err error) {
	err = uninterrupted(func() error { return unix.Fstatat(dir, name, &st, flags) })
	return st, err
}

func textAt(dir int, name string) (string, error) {
	text, n := make([]byte, unix.PathMax), 0
	err := uninterrupted(func() (err error) {
		n, err = unix.Readlinkat(dir, name, text)
		return err
	})
	if err != nil {
		return "", err
	}
	return string(text[:n]), nil
}

func isLink(st unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFLNK }
