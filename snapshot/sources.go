package snapshot

import (
	"path"
	"path/filepath"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/snapshot/treepath"
)

// PathIn returns where an absolute path is in snapshots, whichever system it comes from.
func PathIn(path string) string { return "/" + strings.Join(Elements(path), "/") }

// Elements are the names on the way from the root to an absolute path. A Windows
// volume is the first one, without what cannot stand in a name: C: becomes C.
// Dots are resolved, since the name of a stream is recorded as it was typed.
func Elements(abs string) []string {
	volume, rest := cutVolume(abs)
	var out []string
	if v := strings.Trim(volumeName.Replace(volume), "_"); v != "" {
		out = append(out, v)
	}
	for e := range strings.SplitSeq(path.Clean("/"+rest), "/") {
		if e != "" {
			out = append(out, e)
		}
	}
	return out
}

// volumeName takes out of a volume what cannot stand in a name.
var volumeName = strings.NewReplacer(":", "", `\`, "_", "/", "_")

// windowsVolume matches a drive or a share at the start of a Windows path.
var windowsVolume = lazy.Regexp(`^([A-Za-z]:|\\\\(\.\\(?i:UNC)\\)?[^\\]+\\[^\\]+)`)

// cutVolume splits an absolute path of any system into its volume and the rest, with slashes.
func cutVolume(path string) (volume, rest string) {
	volume = filepath.VolumeName(path)
	if volume == "" && strings.HasPrefix(path, "/") {
		return "", path
	}
	if volume == "" {
		volume = windowsVolume().FindString(path)
	}
	return volume, strings.ReplaceAll(path[len(volume):], `\`, "/")
}

// SourcePath is PathIn as join writes it: nothing for the root.
func SourcePath(abs string) string { return treepath.Join(PathIn(abs)) }
