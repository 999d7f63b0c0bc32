package archiver

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
)

// Private returns Snapshot.Private for the last call of Paths. It may be called while that works.
func (a *Archiver) Private() bool {
	run := a.run.Load()
	return run != nil && run.private.Load()
}

// noteFollowed looks at the folders above a target that is stored under a link's name. The tree
// lacks their permissions, unless they are above the link too.
//
// For example, the user deploy replaces his backed-up folder with a link to /root/mail, which only the mode of /root
// protects. If the copy kept its mode 755, a restore would hand it to him.
//
// SPEC: If another user's link leads root into such a folder, and not to what that user owns, the named path is stored without
// the permissions of group and others.
func (r *archiving) noteFollowed(s *sources, target string) {
	if s.path == target || !r.isBehindClosedFolder(s.path, target) {
		return
	}
	r.private.Store(true)
	isForeign := os.Geteuid() == 0 && !r.mayHandOver(s.path, target)
	s.closed.Store(isForeign)
	if isForeign {
		r.notes.narrowed.addOnce(s.live)
	}
}

func (r *archiving) isBehindClosedFolder(link, target string) bool {
	const sep = string(filepath.Separator)
	beside, _ := r.systems.Resolve(filepath.Dir(link)) // without it, every folder counts
	for at := filepath.Dir(target); at != filepath.Dir(at) && !strings.HasPrefix(beside+sep, at+sep); at = filepath.Dir(at) {
		if !r.admitsAll(at) {
			return true
		}
	}
	return false
}

// mayHandOver reports whether the links of a path lead to a target under the rule of package linkguard.
func (r *archiving) mayHandOver(path, target string) bool {
	return stall.Ask(r.systems.Folder(filepath.Dir(target)).Mount(), func() bool {
		judged, err := linkguard.EvalSymlinks(path)
		return err == nil && judged == target
	})
}

// storedMode returns the mode with which a path is stored. S may be nil.
func (s *sources) storedMode(mode int64) int64 {
	if s == nil || !s.given {
		return mode
	}
	isClosed := s.closed.Load()
	for at := s.up; at != nil && !at.given; at = at.up { // a given folder has lost its permissions itself
		isClosed = isClosed || at.closed.Load()
	}
	if isClosed {
		return mode &^ 0o077
	}
	return mode
}

// admitsAll reports whether every user may pass through a folder. In doubt it is false.
func (r *archiving) admitsAll(dir string) bool {
	info, err := r.systems.Stat(dir)
	if err != nil || info.Mode()&0o111 != 0o111 {
		return false
	}
	all, err := r.systems.Folder(filepath.Dir(dir)).XattrsOf(filepath.Base(dir))
	return err == nil && !slices.ContainsFunc(all, func(x snapshot.Xattr) bool { return string(x.Name) == "system.posix_acl_access" })
}
