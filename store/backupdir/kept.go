package backupdir

import (
	"strconv"
	"strings"
)

const (
	// KeptPrefix begins the name of a kept copy's folder. The name of its space follows.
	KeptPrefix = "holdfast-kept-"
	// KeptMarker is the file by which such a folder is known.
	KeptMarker = "holdfast-kept"
	// KeptVersions has a folder for each number of a version, from 2 on.
	KeptVersions = "versions/"
	// MaxKeptVersions is how many versions one name may have. They are numbered from 1, and any number may be absent.
	MaxKeptVersions = 16
)

// KeptPath returns where a version of a name lies below the folder, with slashes.
func KeptPath(name string, version int) string {
	if version == 1 {
		return name
	}
	return KeptVersions + strconv.Itoa(version) + "/" + name
}

// SplitKeptPath is the reverse of PathOf. Any other path is the first version of itself.
func SplitKeptPath(path string) (name string, version int) {
	number, name, _ := strings.Cut(strings.TrimPrefix(path, KeptVersions), "/")
	version, _ = strconv.Atoi(number) // 0 for no number
	if version < 2 || version > MaxKeptVersions || KeptPath(name, version) != path {
		return path, 1
	}
	return name, version
}
