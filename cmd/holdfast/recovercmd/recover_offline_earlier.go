package recovercmd

import (
	"path/filepath"
	"strings"

	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/system/shell"
	"holdfast/snapshot/filetarget"
)

// commandFor returns a recovery's command line for another snapshot; it is empty if the line restores nothing.
// The snapshot gets a folder of its own in the target, which may hold parts of the one that has failed.
// A single file keeps the path that it was given.
func commandFor(args []string, id string) string {
	words, target, chosen := []string{"holdfast"}, "", id
	for i := 0; i < len(args); i++ {
		flag, value, isJoined := strings.Cut(args[i], "=")
		if flag == "missing" {
			return ""
		}
		if flag != "--target" && flag != "--snapshot" {
			words = append(words, shell.Quote(args[i]))
			continue
		}
		if !isJoined && i+1 < len(args) {
			i, value = i+1, args[i+1]
		}
		if flag != "--snapshot" {
			target = value
		} else if _, sub := snaps.SplitRef(value); sub != "/" {
			chosen += ":" + sub
		}
	}
	if target == "" {
		return ""
	}
	if _, sub := snaps.SplitRef(chosen); !filetarget.IsPathOf(target, sub) {
		target = filepath.Join(target, id)
	}
	return strings.Join(append(words, "--snapshot", shell.Quote(chosen), "--target", shell.Quote(target)), " ")
}
