//go:build slow

package scenario

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/testnet/street"
)

// This file holds a shop's computer: a host of the street with its own home, crontab and power switch.

// till is a shop's computer. Its methods run and runUntil may be called from any goroutine.
type till struct {
	t     *testing.T
	name  string
	host  *street.Host
	dir   string // the working folder; it holds the home, the shop's files and the fake schedulers
	words string // what its user types when asked for a secret
	power *exec.Cmd
	plug  io.Closer
}

// powerSwitch kills the services of a home when its input ends, so also when the test itself is killed.
// A service leads its own process group. Its command line shows that the number is still the service's.
const powerSwitch = `read never
for file in "$HOME"/.config/holdfast/services/*/*.pid; do
	read pid <"$file" && grep -qF "$HOME" "/proc/$pid/cmdline" && kill -KILL "-$pid"
done
exit 0`

func newTill(t *testing.T, name string, host *street.Host) *till {
	t.Helper()
	m := &till{t: t, name: name, host: host, dir: t.TempDir()}
	bin := filepath.Join(m.dir, "bin")
	must(t, errors.Join(os.Mkdir(m.home(), 0o700), os.Mkdir(bin, 0o700)))
	// Another process writes the scripts: a file that this one has open for writing may not be executable yet.
	write := m.command(t.Context(), "/bin/sh", "-c", `cd bin && printf '%s\n' "$1" >crontab && printf '%s\n' "$2" >systemctl && : >crontab.table && chmod 700 *`, "sh",
		"#!/bin/sh\n"+`if [ "$1" = -l ]; then cat "$0.table"; else cat >"$0.table"; fi`, "#!/bin/sh\n"+cronRuns)
	must(t, write.Run())

	m.power = m.command(context.Background(), "/bin/sh", "-c", "trap '' INT QUIT TERM HUP\n"+powerSwitch)
	plug, err := m.power.StdinPipe()
	must(t, errors.Join(err, m.power.Start()))
	m.plug = plug
	t.Cleanup(m.switchOff)
	return m
}

func (m *till) home() string  { return filepath.Join(m.dir, "home") }
func (m *till) files() string { return filepath.Join(m.dir, "srv", "shop") }

// own adapts an argument of a page: an absolute path moves into the machine's folder, and the offer fits any disk.
func (m *till) own(arg string) string {
	if before, path, ok := strings.Cut(arg, "/"); ok && (before == "" || before == "latest:") {
		return before + filepath.Join(m.dir, path)
	}
	return strings.ReplaceAll(arg, "500GB", "500MB")
}

// kitOnPage is the file into which a shop has typed its printed kit.
const kitOnPage = "kit.txt"

// putKitAway leaves only that file of the kit that setup has written.
func (m *till) putKitAway() {
	kits := filepath.Join(m.home(), ".config", "holdfast", "kit")
	must(m.t, os.Rename(filepath.Join(kits, "shop-kit.txt"), filepath.Join(m.dir, kitOnPage)))
	must(m.t, os.RemoveAll(kits))
}

func (m *till) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, name, args...)
	c.Dir, c.Env = m.dir, []string{"HOME=" + m.home(), "PATH=" + filepath.Join(m.dir, "bin") + ":" + os.Getenv("PATH"), "TMPDIR=" + os.TempDir(), "HOLDFAST_GRACE=off"}
	return c
}

// switchOff kills the node without a warning, and returns once it is gone.
func (m *till) switchOff() {
	if m.power.ProcessState != nil {
		return
	}
	must(m.t, errors.Join(m.plug.Close(), m.power.Wait()))
	wait(m.t, m.name+" is off", func() bool { return !m.runsAnything() })
}

// runsAnything reports whether a thread's command line names the home, as those of the service and its node do.
func (m *till) runsAnything() bool {
	lines, _ := filepath.Glob("/proc/[0-9]*/task/*/cmdline")
	return slices.ContainsFunc(lines, func(file string) bool {
		line, _ := os.ReadFile(file) // the thread may have ended
		return bytes.Contains(line, []byte(m.home()))
	})
}

// answer is how a command has ended.
type answer struct {
	line string
	code int    // -1 if it was killed or did not start
	out  string // standard output and error
}

func (a answer) String() string { return fmt.Sprintf("%s\n%s(exit %d)", a.line, a.out, a.code) }

// text is the output without its line breaks.
func (a answer) text() string { return oneLine(a.out) }

// run runs the program once.
func (m *till) run(args ...string) answer {
	ctx, cancel := context.WithTimeout(m.t.Context(), longest)
	defer cancel()
	c := m.command(ctx, program, args...)
	out, err := m.host.Run(c)
	if err != nil && c.ProcessState == nil {
		out = fmt.Appendln(out, err)
	}
	return m.answer(args, c.ProcessState, string(out))
}

// answer takes a nil state for a command that did not start.
func (m *till) answer(args []string, state *os.ProcessState, out string) answer {
	return answer{m.name + "$ holdfast " + strings.Join(args, " "), state.ExitCode(), out}
}

func (m *till) runUntil(final func(answer) bool, args ...string) answer {
	return m.tryUntil(final, func() answer { return m.run(args...) })
}

// tryUntil repeats a command until its answer is final or the patience is over, and logs the first and the last one.
func (m *till) tryUntil(final func(answer) bool, try func() answer) answer {
	began := time.Now()
	a := try()
	if !final(a) {
		m.t.Logf("%v, and again", a)
	}
	for p := newPatience(); !final(a) && p.lasts() && m.t.Context().Err() == nil; a = try() {
		pause(m.t.Context())
	}
	m.t.Logf("%.3000v after %v", a, time.Since(began).Round(100*time.Millisecond))
	return a
}

// contents returns the paths in the home, with the bytes of each file.
func (m *till) contents() map[string]string {
	m.t.Helper()
	all := map[string]string{}
	must(m.t, filepath.WalkDir(m.home(), func(path string, d fs.DirEntry, err error) error {
		var data []byte
		if err == nil && d.Type().IsRegular() {
			data, err = os.ReadFile(path)
		}
		all[path] = string(data)
		return err
	}))
	return all
}

// cronRuns is a systemctl that knows nothing but that cron runs.
const cronRuns = `[ "$3" = cron.target ]`
