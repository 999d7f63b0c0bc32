package drill

import (
	"os"
	"path/filepath"
	"strings"
)

// mountIn returns a mount point at or below dir, or "". A drill's command may have left one, with
// files behind it that are not the drill's. Only Linux has the list.
func mountIn(dir string) string {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return ""
	}
	list, _ := os.ReadFile("/proc/self/mounts")
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\043`, "#", `\134`, `\`)
	for line := range strings.Lines(string(list)) {
		if fields := strings.Split(line, " "); len(fields) > 1 {
			if at := unescape.Replace(fields[1]); strings.HasPrefix(at+"/", dir+"/") {
				return at
			}
		}
	}
	return ""
}
