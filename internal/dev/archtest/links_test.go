package archtest

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// unguarded matches a call that changes a file by its path, and follows any link on the way.
var unguarded = regexp.MustCompile(`\bos\.(OpenFile|Create|CreateTemp|WriteFile|Mkdir|MkdirAll|MkdirTemp|Chmod|Chown|Lchown|Chtimes|` +
	`Rename|Remove|RemoveAll|Link|Symlink|Truncate|CopyFS)\(|\bflock\.New\(`)

// mayBeUnguarded lists the beginnings of the paths whose code may use such calls.
var mayBeUnguarded = []string{
	"internal/system/linkguard/", "internal/system/lockfile/",
	// These are tests, tools and demonstrations, which work in folders of their own.
	"internal/dev/", "testnet/", "cmd/holdfast/labcmd/", "cmd/holdfast-lab/", "bucket/tablestore/memvault/",
	// This opens /dev/fuse.
	"vault/view/mount/available.go",
	// These judge a folder once, and then work inside it.
	"snapshot/", "recovery/putback/",
}

// Root must follow no link that another user has planted, so the program changes files through package linkguard.
func TestFilesAreChangedThroughLinkguard(t *testing.T) {
	for name, source := range readFiles(t, ".go") {
		isTest := strings.HasSuffix(name, "_test.go") || strings.HasSuffix(path.Dir(name), "test")
		isListed := slices.ContainsFunc(mayBeUnguarded, func(start string) bool { return strings.HasPrefix(name, start) })
		if isTest || isListed || strings.HasSuffix(name, "_windows.go") {
			continue
		}
		for i, line := range strings.Split(source, "\n") {
			code, _, _ := strings.Cut(line, "//")
			if !hasAny(code, "os.", "flock.") {
				continue
			}
			onlyReads := strings.Contains(code, "os.O_RDONLY") && !strings.Contains(code, "os.O_CREATE")
			if call := unguarded.FindString(code); call != "" && !onlyReads {
				t.Errorf("%s:%d: %s...) follows any link; use the function of package linkguard, or package lockfile for a lock", name, i+1, call)
			}
		}
	}
}
