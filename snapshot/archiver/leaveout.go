package archiver

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// Reasons of an Event.
const (
	reasonBackups  = "this machine stores backups there"
	reasonReadFrom = "the backup reads from this snapshot"
	reasonForeign  = "another file system"
	reasonSystem   = "the system's own file system"
	reasonServed   = "a mount of holdfast's snapshots"
	reasonClosed   = "only root can read it"
)

// because notes why something is left out, and returns true.
func (v *visit) because(reason string) bool {
	v.reason = reason
	return true
}

// leavesOut applies the rules to something that was not given by name.
func (r *archiving) leavesOut(v *visit, n *snapshot.Node, id filesys.Identity) bool {
	path := v.path()
	switch {
	case v.excluded:
		return true
	case v.isIgnoreFile():
		return false
	case r.leavesOutBackups(v, n.Type):
		return v.because(reasonBackups)
	case r.live.reentersSnapshot(path, id):
		return v.because(reasonReadFrom)
	}
	for _, f := range r.options.Excludes {
		own := *n // so that a walk without such rules keeps its nodes off the heap
		excluded := f(path, &own)
		*n = own
		if excluded {
			return v.because(r.options.ExcludesReason)
		}
	}
	if n.Type == snapshot.Dir && id.Dev() != v.parent.dev.Dev() && r.leavesOutServed(v) {
		return true
	}
	if r.leavesOutRuntime(v) {
		return v.because(reasonSystem)
	}
	if n.Type != snapshot.Dir && r.foreign(v, id) {
		r.notes.others.add(path)
		return v.because(reasonForeign)
	}
	if n.Type != snapshot.Dir && r.isOfKernel(v, id) {
		r.notes.kernel.add(path)
		return v.because(reasonSystem)
	}
	return false
}

// leavesOutUnseen applies the rules to something of which the system tells nothing but err: a share
// whose server is away, or what a user has mounted for himself and root may not look at.
func (r *archiving) leavesOutUnseen(v *visit, err error) bool {
	path := v.path()
	switch {
	case v.excluded, r.leavesOutServed(v):
	case r.options.OneFileSystem && v.in.Self() != nil && v.in.MountedAt(v.name, false):
		r.notes.others.add(path)
		v.reason = reasonForeign
	case errors.Is(err, fs.ErrPermission) && ofSession(path):
		r.notes.kernel.add(path)
		v.reason = reasonSystem
	default:
		return false
	}
	return true
}

// leavesOutServed leaves out a mount of snapshots. A disk that used to be at its place is still missed.
func (r *archiving) leavesOutServed(v *visit) bool {
	if !v.in.ServesSnapshots(v.name) {
		return false
	}
	r.notes.kernel.add(v.path())
	r.miss(v.path(), v.src)
	return v.because(reasonServed)
}

// foreign reports whether something lies on another file system than the walk. Device
// numbers alone do not tell: a subvolume of btrfs has its own, and so may files of an overlay.
func (r *archiving) foreign(v *visit, id filesys.Identity) bool {
	return r.options.OneFileSystem && id.Known() && v.dev.Known() && id.Dev() != v.dev.Dev() && !v.in.SameMount(v.name)
}

// isOfKernel reports whether something that was not given begins one of the kernel's own file
// systems.
func (r *archiving) isOfKernel(v *visit, id filesys.Identity) bool {
	in := v.parent.dev
	return !v.named() && in.Known() && id.Known() && in.Dev() != id.Dev() && v.in.Ask(v.name, v.in.BeginsKernel)
}

// lostAndFound is on every new disk, and only root can read it.
const lostAndFound = "lost+found"

// leavesOutClosed leaves out the lost+found at the top of a file system, if err says that it is closed to this user.
func (r *archiving) leavesOutClosed(ctx context.Context, v *visit, err error) bool {
	if v.name != lostAndFound || v.src != nil || !errors.Is(err, fs.ErrPermission) || !isTopFolder(v.in) {
		return false
	}
	r.notes.closed.add(v.path())
	v.reason = reasonClosed
	r.leaveOut(ctx, v, snapshot.Dir)
	return true
}

// isTopFolder reports whether an opened folder is the top of a mounted file system.
func isTopFolder(f *filesys.Folder) bool {
	own, err := f.Stat()
	if err != nil {
		return false
	}
	above, err := stall.Call(f.Mount(), func() (fs.FileInfo, error) { return os.Stat(f.Path() + "/..") })
	if err != nil {
		return false
	}
	onOtherDevice := filesys.FillSystem(new(snapshot.Node), own).Dev() != filesys.FillSystem(new(snapshot.Node), above).Dev()
	return os.SameFile(own, above) || f.MountedAt("..", onOtherDevice)
}

// leaveOut reports what a rule leaves out, and records it unless the recorded rules explain it.
func (r *archiving) leaveOut(ctx context.Context, v *visit, t snapshot.Type) {
	if !v.excluded {
		r.omit(v.path())
	}
	isDrop := !v.marked && r.had(ctx, v.path()) // a folder with a marker file stands for its content
	switch {
	case !isDrop && !r.report.IsHeard():
		return
	case v.marked:
		v.reason = "its folder has a marker file"
	case v.excluded:
		v.reason = "pattern " + r.options.Exclude.LastMatch(v.path())
	}
	if isDrop {
		r.notes.drops.add(Drop{v.path(), v.reason}, v.excluded)
	}
	r.report.Tell(snapshot.Event{Path: v.path(), Type: t, Action: snapshot.Excluded, Reason: v.reason})
}
