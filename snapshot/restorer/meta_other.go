//go:build !linux

package restorer

import (
	"errors"
	"fmt"
	"os"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// handle is a thing whose metadata is to be set.
type handle struct {
	in   *filesys.Folder
	name string
	file *os.File // nil if it is known by name alone

	keepsOwner bool // another user may have put it there, so nothing of it is changed
}

// openHandle opens a file or a folder for root, so that no other user can put another file in its place. Other
// users go by name, since they may not open all that they own.
func openHandle(in *filesys.Folder, name string, t snapshot.Type) (handle, error) {
	h := handle{in: in, name: name}
	if os.Geteuid() != 0 || t == snapshot.Symlink {
		return h, nil
	}
	exposed := !isRootsAlone(in.Self())
	if t != snapshot.File && t != snapshot.Dir {
		h.keepsOwner = exposed
		return h, nil
	}
	file, err := in.Open(name)
	if err != nil {
		return handle{}, err
	}
	opened, err := file.Stat()
	if err != nil {
		return handle{}, errors.Join(err, file.Close())
	}
	named, err := in.Lstat(name) // after the opening, because a planted name may be removed at once
	if err != nil {
		return handle{}, errors.Join(err, file.Close())
	}
	if now, ok := snapshot.TypeOf(named.Mode()); !ok || now != t || !os.SameFile(opened, named) {
		return handle{}, errors.Join(filesys.ErrReplaced, file.Close())
	}
	h.file = file
	h.keepsOwner = exposed && t == snapshot.File && filesys.FillSystem(new(snapshot.Node), named).Links() > 1
	return h, nil
}

func (h handle) close() {
	if h.file != nil {
		_ = h.file.Close() // nothing was written through it
	}
}

// byFile reports whether owner and mode are set on the opened file.
func (h handle) byFile() bool { return h.file != nil && os.Geteuid() == 0 }

func (h handle) chown(uid, gid int) error {
	if h.byFile() {
		return h.file.Chown(uid, gid)
	}
	return h.in.Root().Lchown(h.name, uid, gid)
}

// applyMeta sets group, mode and time, and as root the owner. What else a node says is kept
// on Linux alone. Note gets each result.
func (r *restoring) applyMeta(h handle, n *snapshot.Node, note func(what string, err error)) {
	if h.keepsOwner {
		return
	}
	uid, gid := r.owners.of(n)
	var owned bool
	if r.asRoot {
		err := h.chown(int(uid), int(gid))
		owned = err == nil
		note("owner", err)
	} else {
		owned = h.setGroup(gid) && uid == int64(os.Geteuid())
	}
	if n.Type == snapshot.Symlink {
		return
	}
	bits := n.Mode
	if !owned && n.Type != snapshot.Dir {
		bits &^= 0o6000
	}
	note("mode", h.chmod(uint32(bits)))
	note("time", h.setTime(n.MTime))
}

// setGroup reports whether the thing has the group now. Users may choose among their own groups.
func (h handle) setGroup(gid int64) bool { return h.in.Root().Lchown(h.name, -1, int(gid)) == nil }

// mkdirUnfinished makes a folder with unfinishedMode, where the disk keeps that.
func mkdirUnfinished(f *filesys.Folder, name string) error {
	if err := f.Root().Mkdir(name, ownerRights); err != nil {
		return err
	}
	if h, err := openHandle(f, name, snapshot.Dir); err == nil {
		_ = h.chmod(uint32(snapshot.ModeBits(unfinishedMode))) // it gets its own mode in any case
		h.close()
	}
	return nil
}

func makeSpecial(_ *filesys.Folder, _ string, n *snapshot.Node) error {
	return fmt.Errorf("make %s: %w", n.Type, errors.ErrUnsupported)
}

// hardLink gives the file at a path in the target a further name.
func (r *restoring) hardLink(first string, in *place, name string) error {
	return r.top.folder.Root().Link(first[1:], (in.at + "/" + name)[1:])
}

func (h handle) chmod(mode uint32) error {
	if h.byFile() {
		return h.file.Chmod(snapshot.FileMode(int64(mode)))
	}
	return h.in.Root().Chmod(h.name, snapshot.FileMode(int64(mode)))
}

func (h handle) setTime(t snapshot.Time) error {
	return h.in.Root().Chtimes(h.name, t.Time(), t.Time())
}

func dropCache(*os.File) {}

// flushesAll: files are flushed one by one.
const flushesAll = false

func syncAll(*os.File) error { return nil }

func ownFlush(*os.File) bool { return true }
