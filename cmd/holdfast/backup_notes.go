package main

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/vault/snapshot"
)

// tellNotes says what a backup has left out, and which rules have left out nothing.
func (a *app) tellNotes(n snapshot.Notes) {
	if len(n.Mounts) > 0 {
		all := len(n.Mounts) + n.More
		a.say("--one-file-system has left out %s: %s", plural(all, "mount"), first(pathTexts(n.Mounts), all))
	}
	if len(n.Kernel) > 0 {
		a.say("left out the system's own file systems: %s", first(pathTexts(n.Kernel), len(n.Kernel)+n.KernelMore))
	}
	if len(n.Unmatched) > 0 {
		a.say("%s matched nothing: %s", plural(len(n.Unmatched), "pattern"), first(n.Unmatched, len(n.Unmatched)))
	}
	if slices.ContainsFunc(n.Unmatched, func(p string) bool { return strings.HasPrefix(p, "!") }) {
		a.say("a ! pattern cancels only patterns before it, and nothing inside an excluded folder")
	}
}

// notesFields is the same for a JSON summary.
func notesFields(fields map[string]any, n snapshot.Notes) {
	if len(n.Unmatched) > 0 {
		fields["unmatched"] = n.Unmatched
	}
	if len(n.Mounts) > 0 {
		pathsField(fields, "mounts_left_out", n.Mounts)
	}
	if len(n.Kernel) > 0 {
		pathsField(fields, "system_mounts_left_out", n.Kernel)
	}
}

// first names the first few of all.
func first(names []string, all int) string {
	const most = 10
	names = names[:min(most, len(names))]
	if more := all - len(names); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), more)
	}
	return strings.Join(names, ", ")
}
