package restorer

import (
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/treepath"
)

// runtimeIn returns those of /dev and /run that are mounted in memory in the target, for a backup of / that has not named them.
func (r *restoring) runtimeIn(target *filesys.Folder) (tops []string) {
	if r.base != "" || !r.scope.Given()[""] {
		return nil
	}
	for _, name := range []string{"dev", "run"} {
		info, err := target.Lstat(name)
		if err != nil || !info.IsDir() || r.scope.Given()["/"+name] || !target.MountedAt(name, false) {
			continue
		}
		if f, err := target.Sub(name, info); err == nil {
			if filesys.IsMemory(f.Self()) {
				tops = append(tops, "/"+name)
			}
			f.Release()
		}
	}
	return tops
}

// sparesRuntime reports whether a path of the target belongs to the running system. It is neither written nor deleted.
func (r *restoring) sparesRuntime(rel string) bool {
	if len(r.runtime) == 0 {
		return false
	}
	top, inside := snapshot.RuntimeTop(rel)
	if !inside || !slices.Contains(r.runtime, top) || r.scope.Leads(rel) {
		return false
	}
	for p := range treepath.Upward(rel) {
		if p != "" && r.scope.Given()[p] {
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
