//go:build unix

package linkguard

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// maxLinks limits the links of one path, as Linux does.
const maxLinks = 40

// A walk resolves one path as the kernel would, one part at a time.
type walk struct {
	flag               int    // for the file at the end
	mode               uint32 // for what is created
	followed           int    // the number of links so far
	wasMissing         bool   // no file had the last name before it was opened
	hardLinksProtected func() bool
	symlinksProtected  func() bool
	openWithoutLinks   func(dir int, path string) (int, error)
}

func newWalk() *walk {
	return &walk{hardLinksProtected: hardLinksProtected, symlinksProtected: symlinksProtected, openWithoutLinks: openWithoutLinks}
}

// A folder is open for looking names up in it. Its path serves messages only.
type folder struct {
	fd   int
	path string
}

var workingFolder = folder{fd: unix.AT_FDCWD}

func (f folder) close() { _ = unix.Close(f.fd) } // nothing was written through it

func (f folder) join(name string) string {
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(f.path, name)
}

// folder opens the folder at path, from start, which stays open. With create it makes what is missing.
// It also returns the links of other users that it has followed.
func (w *walk) folder(start folder, path string, create bool) (folder, []link, error) {
	if path == "" {
		return folder{}, nil, unix.ENOENT
	}
	// A path without a link has nothing to judge. Every failure is left to the walk, which gives the reason.
	if fd, err := w.openWithoutLinks(start.fd, path); err == nil {
		return folder{fd, start.join(path)}, nil, nil
	}
	names := slices.DeleteFunc(strings.Split(path, "/"), func(name string) bool { return name == "" })
	if filepath.IsAbs(path) {
		names = slices.Insert(names, 0, "/")
	}
	at, passed := start, []link(nil)
	for i, name := range names {
		next, links, err := w.enter(at, name, create)
		if i > 0 {
			at.close()
		}
		if err != nil {
			return folder{}, nil, err
		}
		at, passed = next, append(passed, links...)
		if name != ".." {
			continue
		}
		if err := judgeOpened(passed, at.fd, at.path); err != nil {
			at.close()
			return folder{}, nil, err
		}
	}
	return at, passed, nil
}

// enter opens the folder that one name stands for.
func (w *walk) enter(at folder, name string, create bool) (folder, []link, error) {
	fd, err := openAt(at.fd, name, searchOnly|unix.O_NOFOLLOW, 0)
	if create && errors.Is(err, unix.ENOENT) {
		failed := uninterrupted(func() error { return unix.Mkdirat(at.fd, name, w.mode) })
		fd, err = openAt(at.fd, name, searchOnly|unix.O_NOFOLLOW, 0)
		if errors.Is(err, unix.ENOENT) {
			err = cmp.Or(failed, err)
		}
	}
	if err == nil {
		return folder{fd, at.join(name)}, nil, nil
	}
	if st, missing := statAt(at.fd, name, unix.AT_SYMLINK_NOFOLLOW); missing != nil || !isLink(st) {
		return folder{}, nil, err
	}
	l, err := w.link(at, name, false)
	if err != nil {
		return folder{}, nil, err
	}
	end, passed, err := w.folderBehind(at, name, l)
	if create && errors.Is(err, unix.ENOENT) {
		err = unix.EEXIST // as mkdir says of a dangling link, which may stand for a disk that is not mounted
	}
	if err != nil {
		return folder{}, nil, err
	}
	if err := judgeOpened(l.ifForeign(), end.fd, end.path); err != nil {
		end.close()
		return folder{}, nil, err
	}
	return end, append(passed, l.ifForeign()...), nil
}

func (w *walk) folderBehind(at folder, name string, l link) (folder, []link, error) {
	if !l.ofKernel {
		return w.folder(at, l.text, false)
	}
	fd, err := openAt(at.fd, name, searchOnly, 0)
	return folder{fd, l.text}, nil, err
}

// file opens the file at path, from start. The links in via have led to this path as their end.
func (w *walk) file(start folder, path string, via []link) (int, error) {
	dir, name := filepath.Split(path)
	if name == "" || name == ".." {
		dir, name = path, "."
	} else if dir == "" {
		dir = "."
	}
	at, _, err := w.folder(start, dir, false)
	if err != nil {
		return -1, err
	}
	defer at.close()
	st, err := statAt(at.fd, name, unix.AT_SYMLINK_NOFOLLOW)
	w.wasMissing = errors.Is(err, unix.ENOENT)
	const exclusive = unix.O_CREAT | unix.O_EXCL
	follows := w.flag&unix.O_NOFOLLOW == 0 && w.flag&exclusive != exclusive
	if err != nil || !isLink(st) || !follows {
		return w.open(at, name, unix.O_NOFOLLOW, via)
	}
	l, err := w.link(at, name, true)
	if err != nil {
		return -1, err
	}
	via = append(via, l.ifForeign()...)
	if l.ofKernel {
		return w.open(at, name, 0, via)
	}
	return w.file(at, l.text, via)
}

// open opens the last part of a path, and judges it.
func (w *walk) open(at folder, name string, noFollow int, via []link) (int, error) {
	flag := w.flag | noFollow
	if len(via) > 0 {
		// To open a device or a pipe has effects, so the name is judged first.
		st, err := statAt(at.fd, name, unix.AT_SYMLINK_NOFOLLOW)
		switch {
		case errors.Is(err, unix.ENOENT) && flag&unix.O_CREAT != 0:
			if err := judgeOpened(via, at.fd, at.path); err != nil {
				return -1, err
			}
			return openAt(at.fd, name, flag|unix.O_EXCL, w.mode)
		case err == nil && noFollow == 0:
			st, err = statAt(at.fd, name, 0)
		}
		if err := cmp.Or(err, judge(via, st.Uid, at.join(name))); err != nil {
			return -1, err
		}
		flag &^= unix.O_CREAT
	}
	fd, err := openAt(at.fd, name, flag, w.mode)
	if err != nil {
		return -1, err
	}
	err = judgeOpened(via, fd, at.join(name))
	if err == nil && noFollow != 0 {
		err = w.judgeNames(at, name, fd)
	}
	if err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}
