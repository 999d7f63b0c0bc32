package archtest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
)

// See "Build time" in docs/contributing/checklists.md.
func TestImportersStaySmall(t *testing.T) {
	effort.Slow(t)
	for _, c := range []struct {
		pkg, name string
		mostKiB   int64
	}{
		{"cmd/holdfast/cli", "App", 2000},
		{"vault", "Session", 1800},
		{"p2p", "Host", 750},
		{"bucket/tablestore", "Store", 1250},
	} {
		source := fmt.Sprintf("package importer\nimport p %q\nfunc F(*p.%s) {}\n", module+"/"+c.pkg, c.name)
		if kib := archiveSize(t, source) >> 10; kib > c.mostKiB {
			t.Errorf("a package that only names %s.%s compiles to %d KiB, and may have %d", c.pkg, c.name, kib, c.mostKiB)
		}
	}
}

// archiveSize compiles a package of one file as a part of the command. An overlay leaves the working tree as it is.
func archiveSize(t *testing.T, source string) int64 {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	pkg, err := filepath.Abs("../../../cmd/holdfast/importer")
	check(err)
	file, overlay := filepath.Join(t.TempDir(), "importer.go"), filepath.Join(t.TempDir(), "overlay.json")
	replaced, err := json.Marshal(struct{ Replace map[string]string }{map[string]string{filepath.Join(pkg, "importer.go"): file}})
	check(err)
	check(os.WriteFile(file, []byte(source), 0o600))
	check(os.WriteFile(overlay, replaced, 0o600))

	list := exec.CommandContext(t.Context(), "go", "list", "-overlay", overlay, "-gcflags=-dwarf=false", "-export", "-f", "{{.Export}}", pkg)
	list.Stderr = t.Output()
	archive, err := list.Output()
	check(err)
	info, err := os.Stat(strings.TrimSpace(string(archive)))
	check(err)
	return info.Size()
}
