package archiver

import "holdfast/snapshot"

// leavesOutRuntime leaves out a name in /dev or /run, unless that folder was given, or is an ordinary one.
func (r *archiving) leavesOutRuntime(v *visit) bool {
	if top := v.parent.path; top != "/dev" && top != "/run" || v.in.On() == nil || !v.in.On().InMemory() {
		return false
	}
	top, inside := snapshot.RuntimeTop(v.path())
	if src := r.given.under(top[1:]); !inside || src != nil && src.given {
		return false
	}
	r.notes.kernel.addOnce(top)
	return true
}
