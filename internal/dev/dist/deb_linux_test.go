//go:build slow

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/node/nodehost"
)

func put(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// get returns nothing for a file that is missing.
func get(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

func TestPackageInAScratchRoot(t *testing.T) {
	effort.Slow(t)
	for _, tool := range []string{"dpkg", "useradd"} {
		if _, err := exec.LookPath(tool); err != nil || os.Geteuid() != 0 {
			t.Skip("it needs root, dpkg and useradd")
		}
	}
	root, r := t.TempDir(), release{version: "1.0.0", maintainer: "A <a@example.org>", date: time.Unix(1e9, 0)}
	if help, _ := exec.Command("dpkg", "--force-help").Output(); !regexp.MustCompile("script-chrootless").Match(help) {
		t.Skip("this dpkg cannot install into a folder without a shell")
	}
	deb, err := r.deb("all", []file{{"holdfast", 0o755, []byte("program")}})
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"h.deb": string(deb), "var/lib/dpkg/status": "", "var/lib/dpkg/updates/.keep": "", "var/lib/dpkg/info/.keep": "",
		"etc/passwd": "root:x:0:0::/root:/bin/sh\n", "etc/group": "root:x:0:\n", "etc/login.defs": "",
	} {
		put(t, filepath.Join(root, name), text)
	}
	dpkg := func(args ...string) {
		args = append([]string{"--root=" + root, "--log=" + root + "/log", "--force-script-chrootless", "--force-depends"}, args...)
		if out, err := exec.CommandContext(t.Context(), "dpkg", args...).CombinedOutput(); err != nil {
			t.Fatalf("dpkg %v: %v\n%s", args, err, out)
		}
	}
	dpkg("--install", root+"/h.deb")
	if get(root+nodehost.PackageUnit) != nodehost.UnitText() || get(root+nodehost.PackageProgram) != "program" {
		t.Error("the unit or the program that it names is missing")
	}
	account := regexp.MustCompile(`(?m)^` + nodehost.PackageAccount + `:[^:]*:(\d+):`).FindStringSubmatch(get(root + "/etc/passwd"))
	info, err := os.Stat(root + nodehost.PackageDir)
	if err != nil || account == nil || info.Mode().Perm() != 0o700 || strconv.Itoa(int(info.Sys().(*syscall.Stat_t).Uid)) != account[1] {
		t.Fatalf("the folder is not the user's alone: %v, %v, %v", account, info, err)
	}
	key, link := root+nodehost.PackageDir+"/keys/node.key", root+"/etc/systemd/system/multi-user.target.wants/holdfast-node.service"
	put(t, key, "key")
	put(t, link, "enabled")
	dpkg("--install", root+"/h.deb")
	if get(link) == "" {
		t.Error("an upgrade turns the service off")
	}
	dpkg("--purge", "holdfast")
	if get(key) != "key" || get(link) != "" || get(root+nodehost.PackageUnit) != "" {
		t.Errorf("after a purge: key %q, link %q", get(key), get(link))
	}
}
