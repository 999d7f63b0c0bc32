package backupflags

import (
	"path/filepath"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/snapshot"
)

// ReadFrom turns the values of --read-from into archiver.Options.ReadFrom for a backup of some paths,
// which this process finds as they are.
// It does not look for the snapshots, which a hook may still have to make.
func ReadFrom(from Origin, values, paths []string) (map[string]string, error) {
	if len(values) == 0 {
		return nil, nil
	}
	paths, err := snapshot.AbsolutePaths(paths)
	if err != nil {
		return nil, err
	}
	name, all := from.Name("read-from"), map[string]string{}
	for _, value := range values {
		live, folder, err := parseReadFrom(from, value, paths)
		switch {
		case err != nil:
			return nil, err
		case all[live] != "":
			return nil, exit.Usagef("%s names two snapshots of %s", name, live)
		case !slices.ContainsFunc(paths, func(path string) bool { return isWithin(path, live) }):
			return nil, exit.Usagef("%s %s: no path of the backup is %s or lies in it; add it to the paths", name, value, live)
		}
		all[live] = folder
	}
	return all, nil
}

func parseReadFrom(from Origin, value string, paths []string) (live, folder string, err error) {
	name := from.Name("read-from")
	live, folder, isPair := strings.Cut(value, "=")
	if !isPair {
		live, folder = paths[0], value
	}
	switch {
	case live == "" || folder == "":
		return "", "", exit.Usagef("%s %q names no folder; give SNAPSHOT or LIVE=SNAPSHOT", name, value)
	case !isPair && len(paths) > 1:
		return "", "", exit.Usagef("%s %s: the backup has several paths, so say which folder this is a snapshot of: LIVE=%[2]s", name, value)
	}
	both, err := snapshot.AbsolutePaths(from.Dir.Paths([]string{live, folder}))
	if err != nil {
		return "", "", err
	}
	if len(both) == 1 {
		return "", "", exit.Usagef("%s %s: that is the path itself; give the live folder as the path, and its snapshot here", name, value)
	}
	return both[0], both[1], nil
}

func isWithin(path, folder string) bool {
	const separator = string(filepath.Separator)
	return strings.HasPrefix(path+separator, strings.TrimSuffix(folder, separator)+separator)
}
