//go:build slow

package nodehost

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestDefaultDir(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the paths are those of Unix")
	}
	type env = map[string]string
	for _, c := range []struct {
		m    machine
		env  env
		want string
	}{
		{machine{packaged: true}, env{EnvDir: "/n", "HOLDFAST_HOME": "/h"}, "/n"},
		{machine{packaged: true}, env{"HOLDFAST_HOME": "/h"}, "/h/node"},
		{machine{packaged: true, home: "/root"}, nil, PackageDir},
		{machine{home: "/u"}, nil, "/u/.local/share/holdfast/node"},
		{machine{home: "/u"}, env{"XDG_DATA_HOME": "/x"}, "/x/holdfast/node"},
		{machine{home: "/u"}, env{"XDG_DATA_HOME": "x"}, "/u/.local/share/holdfast/node"},
		{machine{system: "darwin", home: "/u"}, nil, "/u/Library/Application Support/holdfast/node"},
		{machine{system: "windows", home: "/u"}, env{"LocalAppData": "/l"}, "/l/holdfast/node"},
		{machine{}, nil, ""},
	} {
		c.m.getenv = func(name string) string { return c.env[name] }
		if got := c.m.defaultDir(); got != c.want {
			t.Errorf("%v: got %q, want %q", c.env, got, c.want)
		}
	}
}

// Jobs, timers and the page set HOLDFAST_HOME to the folder that it would be anyway.
func TestNamingTheUsualHomeMovesNoNode(t *testing.T) {
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
		t.Setenv(name, t.TempDir())
	}
	t.Setenv(EnvDir, "")
	t.Setenv(envHome, "")
	typed := DefaultDir()
	config, err := os.UserConfigDir()
	if err != nil {
		t.Fatal(err)
	}
	home := filepath.Join(config, "holdfast")
	t.Setenv(envHome, home)
	if got := DefaultDir(); got != typed {
		t.Errorf("a job looks in %s, and a typed command in %s", got, typed)
	}
	inHome := filepath.Join(home, "node")
	if err := os.MkdirAll(inHome, 0o700); err != nil {
		t.Fatal(err)
	}
	if got := Dirs(); !slices.Equal(got, []string{inHome, typed}) {
		t.Errorf("with a node in the home: %q", got)
	}
}

func TestEachFolderHasOneService(t *testing.T) {
	a, b := t.TempDir(), t.TempDir()
	name := func(dir string) string { return Service("holdfast", dir, "home", true).Name }
	t.Chdir(a)
	if name(a) == name(b) || name(a) != name(".") {
		t.Error(name(a), name(b), name("."))
	}
	if service(PackageProgram, "/home/a/node", PackageAccount).Confined {
		t.Error("the service could not see its folder")
	}
}

func TestIsTemporary(t *testing.T) {
	for program, want := range map[string]bool{
		filepath.Join(t.TempDir(), "holdfast"): true, "/home/a/.cache/go-build/ab/holdfast": true, PackageProgram: false, "/tmpfiles/holdfast": false,
	} {
		if IsTemporary(program) != want {
			t.Errorf("%s: want %v", program, want)
		}
	}
}

// The unit of docs/ops is the package's, is one that systemd takes, and keeps its exposure low.
func TestUnit(t *testing.T) {
	const page = "../../docs/ops/holdfast-node.service"
	if os.Getenv("HOLDFAST_WRITE_DOCS") == "1" {
		if err := os.WriteFile(page, []byte(UnitText()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(page); err != nil || string(text) != UnitText() {
		t.Errorf("%s is not the package's unit; HOLDFAST_WRITE_DOCS=1 rewrites it: %v", page, err)
	}
	if !strings.Contains(UnitText(), "\nUser=holdfast\nExecStart=/usr/bin/holdfast node run --dir /srv/holdfast\n") {
		t.Error("the unit starts something else")
	}
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("systemd-analyze is not installed")
	}
	unit := filepath.Join(t.TempDir(), "holdfast-node.service")
	if err := os.WriteFile(unit, []byte(strings.ReplaceAll(UnitText(), "="+PackageProgram, "="+analyze)), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"verify", unit}, {"security", "--offline=true", "--threshold=20", "--no-pager", unit}} {
		if out, err := exec.CommandContext(t.Context(), analyze, args...).CombinedOutput(); err != nil {
			t.Errorf("systemd-analyze %s: %v\n%s", args[0], err, out)
		}
	}
}
