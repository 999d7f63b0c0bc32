//go:build slow

package unattended

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/timer"
)

// Whichever step of a second installation fails, the first service is installed and started afterwards, with its program.
func TestEarlierServiceComesBack(t *testing.T) {
	for _, failing := range []string{"stop", "rehearse", "enable", "ready", "nothing"} {
		dir := t.TempDir()
		put := func(name, text string) {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		get := func(name string) string { text, _ := os.ReadFile(filepath.Join(dir, name)); return string(text) }
		put("loginctl", "#!/bin/sh\n")
		put("systemctl", "#!/bin/sh\ncd \"$XDG_CONFIG_HOME\"\ncase $2 in \"$FAILS\") exit 1 ;; stop) rm -f running ;;\n"+
			"enable|start) [ -e running ] || cat systemd/user/s.service copy >running ;; esac\n")
		t.Setenv("PATH", dir+":/bin:/usr/bin")
		t.Setenv("XDG_CONFIG_HOME", dir)
		install := func(version, failing string) error {
			t.Setenv("FAILS", failing)
			put("program", "program "+version)
			s := Service{Service: timer.Service{Name: "s", User: true, Dir: dir, Args: []string{dir + "/copy", "--flag=" + version}}, source: dir + "/program"}
			step := func(name string) func(context.Context) error {
				return func(context.Context) error { return map[string]error{failing: errors.New(name)}[name] }
			}
			_, err := Flags{Scheduler: timer.Systemd}.InstallService(t.Context(), &cli.App{Out: io.Discard, Err: io.Discard}, s, Steps{
				Stop:     func(ctx context.Context, from timer.Scheduler) error { return from.StopService(ctx, s.Service) },
				Rehearse: step("rehearse"), Ready: step("ready"), Refused: func(err error) error { return err },
			})
			return err
		}
		if err := install("old", "nothing"); err != nil {
			t.Fatal(err)
		}
		err, want := install("new", failing), map[bool]string{true: "new", false: "old"}[failing == "nothing"]
		if running := get("running"); (err == nil) != (want == "new") || running != get("systemd/user/s.service")+"program "+want ||
			!strings.Contains(running, "--flag="+want) {
			t.Errorf("%s fails: %v; this runs:\n%s", failing, err, running)
		}
	}
}

func TestDryRunOfAServiceHidesSecrets(t *testing.T) {
	var out strings.Builder
	s := Service{Service: timer.Service{Name: "s", Args: []string{
		"holdfast", "--gateway=https://anna:s3cret@host/s3cret", "--exec", "curl -H 'Authorization: Bearer s3cret' -u anna:s3cret2 host", "--tls-key=/etc/key.pem",
	}, Env: []string{"ALL_PROXY=socks5://anna:s3cret@proxy"}}}
	for _, scheduler := range timer.Schedulers() {
		err := Flags{Scheduler: scheduler}.PrintService(&cli.App{Out: &out, Err: io.Discard}, s)
		if err != nil || strings.Contains(out.String(), "s3cret") || !strings.Contains(out.String(), "/etc/key.pem") {
			t.Errorf("%s: %v\n%s", scheduler, err, &out)
		}
	}
}

func TestVariablesThatOnlyTheShellHasAreNamed(t *testing.T) {
	for _, name := range []string{"TOKEN", "PGHOST", "HOME"} {
		t.Setenv(name, "x")
	}
	var out strings.Builder
	if WarnUnkept(&cli.App{Err: &out}, "a $HOME $PGHOST $local", "b ${TOKEN} $TOKEN"); !strings.Contains(out.String(), "uses $TOKEN of") {
		t.Error(&out)
	}
}
