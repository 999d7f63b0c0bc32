package archiver

import (
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// mounts are the file systems that a walk comes to below the given paths. Only the walk
// changes them.
type mounts struct {
	mu     sync.Mutex // for here
	here   []mount
	gone   []string
	unseen map[string]bool // earlier mount points that the walk has not listed
}

type mount struct {
	path   string   // in the snapshot
	stored *sources // counts its files
}

// enter notes that a mounted file system begins with the directory d, unless it is none of those
// that are missed.
func (m *mounts) enter(d *pendingDir) {
	if ofSystem(d.path) {
		return
	}
	if d.source == nil || d.source == d.parent.source { // no given path leads through it
		d.source = &sources{path: d.path, up: d.source}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.here = append(m.here, mount{d.path, d.source})
}

func (r *archiving) tellMount(path string) {
	if r.options.AtMount != nil && !ofSystem(path) && !IsTransientMount(path) {
		r.options.AtMount(path)
	}
}

// IsTransientMount reports whether programs create and remove a mount point as they work.
func IsTransientMount(path string) bool { return transientMount.MatchString(path) }

// beginsMount reports whether a disk, or a folder of the same disk, is mounted at a directory.
func (v *visit) beginsMount(id filesys.Identity) bool {
	switch from := v.parent.dev; {
	case !from.Known():
		return false
	case from.Dev() != id.Dev():
		return !v.in.SameMount(v.name)
	default:
		return v.in.Self() != nil && v.in.MountedAt(v.name, false)
	}
}

// miss notes a folder that holds no file or cannot be read, if another file system was mounted
// there before.
func (r *archiving) miss(path string, src *sources) {
	delete(r.mounts.unseen, path)
	if (src == nil || !src.given) && r.options.WasMounted != nil && r.options.WasMounted(path) {
		r.mounts.gone = append(r.mounts.gone, path)
	}
}

// isScratch reports whether programs fill and empty a mounted file system all the time: it is kept
// in memory, or is a folder tmp that is open to all users. Mail folders and shares have that mode too.
func isScratch(f *filesys.Folder, path string) bool {
	const shared = fs.ModeSticky | 0o002
	info, err := f.Stat()
	return stall.Ask(f.Mount(), func() bool { return filesys.IsMemory(f.Self()) }) || err == nil && info.Mode()&shared == shared && strings.HasSuffix(path, "/tmp")
}

// missUnseen notes the disks whose mount points have disappeared with them.
func (r *archiving) missUnseen(given []string) {
	if len(r.mounts.unseen) == 0 {
		return
	}
	scope := snapshot.NewScope(given, &r.omitted.Omitted)
	for _, path := range slices.Sorted(maps.Keys(r.mounts.unseen)) {
		if scope.Covers(path) && !scope.Given()[path] && !transientMount.MatchString(path) {
			r.miss(path, nil)
		}
	}
}

// transientMount matches mount points that programs create and remove as they work: those of
// containers, of application images and of file system snapshots.
var transientMount = regexp.MustCompile(`[0-9a-f]{32}|/pods/[0-9a-f-]{36}/` +
	`|/(lib|share|common)/(docker|containerd|containers|kubelet|rancher|lxc|lxd|incus|machines|schroot|snapd)/` +
	`|/snap/[^/]+/x?[0-9]+$|/\.mount_|/\.zfs/|/\.snapshots?/`)

// Mounted returns the folders, by their paths in the snapshot, at which other file systems
// with data were mounted below the given paths in the last call of Paths; and those that hold
// no data, cannot be read or no longer exist, and were such a folder before, as Options.WasMounted
// says. A mounted file system for temporary files is never missed. It is for after that call.
func (a *Archiver) Mounted() (here, gone []string) {
	run := a.run.Load()
	if run == nil {
		return nil, nil
	}
	return a.MountedSoFar(), run.mounts.gone
}

// MountedSoFar returns the first result of Mounted. It may be called while Paths works.
func (a *Archiver) MountedSoFar() (here []string) {
	run := a.run.Load()
	if run == nil {
		return nil
	}
	run.mounts.mu.Lock()
	defer run.mounts.mu.Unlock()
	for _, s := range run.mounts.here {
		if s.stored.sized.Load() > 0 {
			here = append(here, s.path)
		}
	}
	return here
}

// ofSystem reports whether a path of a snapshot is where the system itself mounts and empties
// file systems all the time, which hold nothing that outlives it. Sticks are mounted there too.
// The shared memory of a container is a folder shm that stays, empty, when the container stops.
func ofSystem(path string) bool {
	top, _, _ := strings.Cut(path[1:], "/")
	return (top == "dev" || top == "proc" || top == "run" || top == "sys") && !strings.HasPrefix(path, "/run/media/") || strings.HasSuffix(path, "/shm")
}

// ofSession reports whether a path of a snapshot is where a desktop mounts file systems for the
// programs of one user. They refuse everybody else, root as well.
func ofSession(path string) bool { return strings.HasPrefix(path, "/run/user/") }
