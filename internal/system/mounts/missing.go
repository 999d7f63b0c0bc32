package mounts

import (
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
)

// Missing returns the mount point at or above an absolute path that seems to lack its disk, or else "".
// The path must be free of links.
func Missing(path string) string {
	table, _ := os.ReadFile("/etc/fstab") // not every system has one
	usual := []string{"/mnt", "/media", "/Volumes"}
	if u, err := user.Current(); err == nil {
		usual = append(usual, "/media/"+u.Username, "/run/media/"+u.Username)
	}
	return missing(path, withoutLinks(listedIn(string(table))), withoutLinks(usual))
}

// withoutLinks follows links as mount(8) does. It does not enter the points themselves, since a share there may hang.
func withoutLinks(points []string) (plain []string) {
	const mostLinks = 40
	for _, point := range points {
		for links := 0; filepath.IsAbs(point) && links < mostLinks; links++ {
			if parent, err := filepath.EvalSymlinks(filepath.Dir(point)); err == nil {
				point = filepath.Join(parent, filepath.Base(point))
			}
			target, err := os.Readlink(point)
			if err != nil {
				break
			}
			if !filepath.IsAbs(target) {
				target = filepath.Join(filepath.Dir(point), target)
			}
			point = filepath.Clean(target)
		}
		plain = append(plain, point)
	}
	return plain
}

// missing takes a folder for a mount point if it is listed, or if it is empty and lies in one of the usual folders.
func missing(path string, listed, usual []string) string {
	for at := path; at != filepath.Dir(at) && !isMounted(at); at = filepath.Dir(at) {
		parent := filepath.Dir(at)
		isUsual := slices.Contains(usual, parent) && (!isMounted(parent) || IsVolatile(parent))
		if slices.Contains(listed, at) || isUsual && isEmpty(at) {
			return at
		}
	}
	return ""
}

// listedIn returns the mount points in the text of fstab.
func listedIn(table string) (points []string) {
	for line := range strings.Lines(table) {
		if fields := strings.Fields(line); len(fields) > 1 && !strings.HasPrefix(fields[0], "#") {
			points = append(points, filepath.Clean(unescape(fields[1])))
		}
	}
	return points
}

func unescape(field string) string {
	return strings.NewReplacer(`\040`, " ", `\011`, "\t", `\134`, `\`).Replace(field)
}

func isEmpty(dir string) bool {
	entries, _ := os.ReadDir(dir) // a missing folder is empty too
	return len(entries) == 0
}

func isMounted(dir string) bool {
	own := fileSystemOf(dir)
	return own != "" && own != fileSystemOf(filepath.Dir(dir)) || mountOf(dir).point == dir
}
