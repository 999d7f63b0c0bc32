//go:build !linux

package snapshot

import (
	"errors"
	"fmt"
	"os"
)

// handle is a thing whose metadata is to be set.
type handle struct {
	in   *folder
	name string
	file *os.File // nil if it is known by name alone
}

func openHandle(in *folder, name string, _ Type) (handle, error) {
	return handle{in: in, name: name}, nil
}

func (h handle) close() {}

// applyMeta sets group, mode and time, and as root the owner. What else a node says is kept
// on Linux alone. Note gets each result.
func (r *restoring) applyMeta(h handle, n *Node, note func(what string, err error)) {
	uid, gid := r.owners.of(n)
	var owned bool
	if r.asRoot {
		err := h.in.root.Lchown(h.name, int(uid), int(gid))
		owned = err == nil
		note("owner", err)
	} else {
		owned = h.setGroup(gid) && uid == int64(os.Geteuid())
	}
	if n.Type == Symlink {
		return
	}
	bits := n.Mode
	if !owned && n.Type != Dir {
		bits &^= 0o6000
	}
	note("mode", h.in.root.Chmod(h.name, fileMode(bits)))
	note("time", h.setTime(n.MTime))
}

// setGroup reports whether the thing has the group now. Users may choose among their own groups.
func (h handle) setGroup(gid int64) bool { return h.in.root.Lchown(h.name, -1, int(gid)) == nil }

func makeSpecial(_ *folder, _ string, n *Node) error {
	return fmt.Errorf("make %s: %w", n.Type, errors.ErrUnsupported)
}

// hardLink gives the file at a path in the target a further name.
func (r *restoring) hardLink(first string, in *place, name string) error {
	return r.top.folder.root.Link(first[1:], (in.at + "/" + name)[1:])
}

func (h handle) chmod(mode uint32) error { return h.in.root.Chmod(h.name, fileMode(int64(mode))) }

func (h handle) setTime(t Time) error {
	return h.in.root.Chtimes(h.name, t.Time(), t.Time())
}

func dropCache(*os.File) {}

// flushesAll: files are flushed one by one.
const flushesAll = false

func syncAll(*os.File) error { return nil }

func ownFlush(*os.File) bool { return true }
