package snapshot

import (
	"slices"
	"strings"
)

// This file holds the rule for /dev and /run. The running system keeps its devices, sockets and locks there, in memory.
// They are of no use after a restart, and old ones harm a system that runs.
//
// SPEC: A backup of `/` skips what the system keeps in memory in `/dev` and `/run`, but not the disks in `/run/media`.

// runtimeTop returns /dev or /run for a path of a snapshot that lies in one of them, and is not of a removable disk.
func runtimeTop(path string) (top string, inside bool) {
	for _, top := range []string{"/dev", "/run"} {
		if strings.HasPrefix(path, top+"/") {
			return top, !strings.HasPrefix(path+"/", "/run/media/")
		}
	}
	return "", false
}

// leavesOutRuntime leaves out a name in /dev or /run, unless that folder was given, or is an ordinary one.
func (r *archiving) leavesOutRuntime(v *visit) bool {
	if top := v.parent.path; top != "/dev" && top != "/run" || v.in.on == nil || !v.in.on.inMemory {
		return false
	}
	top, inside := runtimeTop(v.path())
	if src := r.given.under(top[1:]); !inside || src != nil && src.given {
		return false
	}
	r.notes.kernel.addOnce(top)
	return true
}

// runtimeIn returns those of /dev and /run that are mounted in memory in the target, for a backup of / that has not named them.
func (r *restoring) runtimeIn(target *folder) (tops []string) {
	if r.base != "" || !r.scope.given[""] {
		return nil
	}
	for _, name := range []string{"dev", "run"} {
		info, err := target.lstat(name)
		if err != nil || !info.IsDir() || r.scope.given["/"+name] || !target.mountedAt(name, false) {
			continue
		}
		if f, err := target.sub(name, info); err == nil {
			if isMemory(f.self) {
				tops = append(tops, "/"+name)
			}
			f.release()
		}
	}
	return tops
}

// sparesRuntime reports whether a path of the target belongs to the running system. It is neither written nor deleted.
func (r *restoring) sparesRuntime(rel string) bool {
	if len(r.runtime) == 0 {
		return false
	}
	top, inside := runtimeTop(rel)
	if !inside || !slices.Contains(r.runtime, top) || r.scope.leads(rel) {
		return false
	}
	for p := range upward(rel) {
		if p != "" && r.scope.given[p] {
			return false
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.sum.Runtime, top) {
		r.sum.Runtime = append(r.sum.Runtime, top)
	}
	return true
}
