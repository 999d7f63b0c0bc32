package hosts

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

//go:embed build.sh
var buildScript string

const basePackages = "systemd systemd-sysv systemd-container libpam-systemd dbus dbus-user-session polkitd openssh-server sudo iproute2 procps"

// Image is the root file system that hosts begin with. They never change it.
type Image struct{ dir string }

// Build returns the image with some more Debian packages, such as postgresql. It is kept below a folder, where later
// calls and runs find it. The first call takes some minutes, and needs Debian's mirror.
func Build(t testing.TB, in string, packages ...string) Image {
	t.Helper()
	all := strings.Join(append(strings.Fields(basePackages), packages...), ",")
	dir, err := filepath.Abs(filepath.Join(in, fmt.Sprintf("image-%.4x", sha256.Sum256([]byte(buildScript+all)))))
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "bash", "-c", buildScript, "build.sh", dir, all).CombinedOutput(); err != nil {
		t.Fatalf("build the image: %v\n%s", err, out)
	}
	return Image{dir}
}

func (im Image) root() string { return filepath.Join(im.dir, "root") }

// key opens every account of every host.
func (im Image) key() string { return filepath.Join(im.dir, "key") }
