//go:build slow

package unattended

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/system/timer"
)

func TestPrintedTimerHidesSecrets(t *testing.T) {
	for _, value := range []string{"http://anna:s3cret@proxy:3128", "anna:s3cret@proxy:3128", "socks5://s3cret@proxy:3128", "anna:s3cret://p@ss@proxy:3128"} {
		shown := withoutSecrets(timer.Timer{Args: []string{"--webhook", "https://chat/s3cret"}, Env: []string{"https_proxy=" + value, "PATH=/home/a@b/bin"}})
		if text := strings.Join(append(shown.Args, shown.Env...), " "); strings.Contains(text, "s3cret") || !strings.Contains(text, "USER:PASSWORD@proxy:3128 PATH=/home/a@b/bin") {
			t.Errorf("%s: %s", value, text)
		}
	}
}

func TestTimerKeepsTheLinkToTheProgram(t *testing.T) {
	program, err := os.Executable()
	link := filepath.Join(t.TempDir(), "holdfast.exe")
	if err := errors.Join(err, os.Symlink(program, link)); err != nil {
		t.Skip(err)
	}
	t.Setenv("PATH", filepath.Dir(link))
	defer func(name string) { os.Args[0] = name }(os.Args[0])
	for started, want := range map[string]string{"holdfast.exe": link, link: link, "gone": program, "/bin/sh": program} {
		os.Args[0] = started
		if got, err := resolved(timer.Timer{}); err != nil || got.Args[0] != want {
			t.Errorf("started as %s: %q, %v", started, got.Args, err)
		}
	}
}

func TestLinesAddedByHand(t *testing.T) {
	isOwn := AddedByHand("/home/100% anna", "drill", func(args []string) bool { return args[2] == "shop" })
	const line = `37 * * * * env 'HOLDFAST_HOME=/home/100\% anna' HOLDFAST_CACHE=/c /bin/holdfast drill --quiet --vault shop --schedule 168h0m0s`
	if !isOwn(line) {
		t.Error("the line of an earlier version is not recognized")
	}
	for old, other := range map[string]string{"anna": "ben", "drill": "watch", "shop": "spare"} {
		if isOwn(strings.Replace(line, old, other, 1)) {
			t.Errorf("the line of %s would be replaced", other)
		}
	}
}
