// Package kept names the files of a copy that a friend's machine keeps. The folder is an off-site copy whose further
// versions lie in volumes of their own. The package does not know what the files hold, and stands on nothing.
package kept

import (
	"strconv"
	"strings"
)

const (
	// FolderPrefix begins the name of a kept copy's folder. The name of its space follows.
	FolderPrefix = "holdfast-kept-"
	// Marker is the file by which such a folder is known.
	Marker = "holdfast-kept"
	// Versions has a folder for each number of a version, from 2 on.
	Versions = "versions/"
	// MaxVersions is how many versions one name may have. They are numbered from 1, and any number may be absent.
	MaxVersions = 16
)

// PathOf returns where a version of a name lies below the folder, with slashes.
func PathOf(name string, version int) string {
	if version == 1 {
		return name
	}
	return Versions + strconv.Itoa(version) + "/" + name
}

// Split is the reverse of PathOf. Any other path is the first version of itself.
func Split(path string) (name string, version int) {
	number, name, _ := strings.Cut(strings.TrimPrefix(path, Versions), "/")
	version, _ = strconv.Atoi(number) // 0 for no number
	if version < 2 || version > MaxVersions || PathOf(name, version) != path {
		return path, 1
	}
	return name, version
}
