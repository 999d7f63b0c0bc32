//go:build slow

package scenario

import (
	"bufio"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/prose"
)

// The platform's start page works as typed, and shows real output.
func TestPlatformPage(t *testing.T) {
	effort.Slow(t)
	for _, needed := range []string{"aws", "curl"} {
		if _, err := exec.LookPath(needed); err != nil {
			t.Skip(err)
		}
	}
	t.Parallel()
	text, err := os.ReadFile(startFolder + "platform.md")
	must(t, err)
	blocks := map[string]string{}
	for _, m := range regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		blocks[m[1]] += m[2]
	}
	host := fmt.Sprintf("127.54.%d.%d:", rand.IntN(256), 1+rand.IntN(254)) // where the page's ports are free
	dir := t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), longest)
	defer cancel()
	log, err := os.Create(filepath.Join(dir, "screen")) // not a pipe, which a gateway would keep open after a failure
	must(t, err)
	defer log.Close()
	cmd := exec.CommandContext(ctx, "bash", "-exc", strings.ReplaceAll(blocks["sh"], "127.0.0.1:", host))
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = dir, log, log, &syscall.SysProcAttr{Setpgid: true}
	cmd.Env = []string{
		"HOME=" + dir, "PATH=" + filepath.Dir(program) + ":" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true", "HOLDFAST_GRACE=off",
	}
	must(t, cmd.Start())
	err = cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)                                    // the group may be empty
	_ = exec.Command(program, "testnet", "down", "--dir", filepath.Join(dir, "net")).Run() // the page may have done it
	screen, _ := os.ReadFile(log.Name())
	shown := strings.Split(blocks["text"]+"+ echo 'no honest write is lost'", "\n")
	if n := countShown(shown, string(screen)); err != nil || n < len(shown) {
		logs, _ := exec.Command("sh", "-c", `tail -n 20 "$0"/*.log`, dir).Output() // they only explain the failure
		t.Fatalf("the page ends with %v, and %d of its %d lines appear:\n%s\n%s", err, n, len(shown), screen, logs)
	}
	t.Logf("%s", screen)
}

// playPlatform runs a small demo, and interrupts it at a line that has stopAt. It must leave nothing behind.
func playPlatform(t *testing.T, stopAt string, flags ...string) (screen string, code int) {
	effort.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), longest)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, "demo", "--platform", "--merchants", "12", "--objects", "100")
	cmd.Args = append(cmd.Args, flags...)
	cmd.Env, cmd.Cancel = append(os.Environ(), "TMPDIR="+dir), func() error { return cmd.Process.Signal(os.Interrupt) }
	out, err := cmd.StdoutPipe()
	must(t, err)
	cmd.Stderr = cmd.Stdout
	must(t, cmd.Start())
	for lines := bufio.NewScanner(out); lines.Scan(); screen += lines.Text() + "\n" {
		if prose.Columns(lines.Text()) > 80 {
			t.Errorf("wider than 80 columns: %s", lines.Text())
		}
		if stopAt != "" && strings.Contains(lines.Text(), stopAt) {
			cancel()
		}
	}
	_ = cmd.Wait() // the code is returned
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the demo has left %v", left)
	}
	programs, _ := filepath.Glob("/proc/*/exe")
	for _, link := range programs {
		if path, _ := os.Readlink(link); strings.HasPrefix(path, dir) {
			t.Errorf("%s still runs as %s", path, link)
		}
	}
	return screen, cmd.ProcessState.ExitCode()
}

func TestPlatformDemo(t *testing.T) {
	screen, code := playPlatform(t, "")
	want := []string{
		"merchant 2 has deleted his 8 objects", "the trustee's webhook gets an alarm:", "no junk is left", "objects are identical",
		"the key export has deleted", "except for 1 listed conflict", "all 24 new orders are there",
		"the rewind of one merchant:", "the diff of one merchant:", "from the decision to full service:",
	}
	if code != 0 || countShown(want, screen) < len(want) {
		t.Errorf("exit %d:\n%s", code, screen)
	}
}

func TestPlatformDemoWithFewActiveMerchants(t *testing.T) {
	screen, code := playPlatform(t, "", "--merchants", "35", "--active", "10")
	want := []string{"one merchant in 4 is active", "all 18 new orders are there", "every object of 35 merchants is back"}
	if code != 0 || countShown(want, screen) < len(want) {
		t.Errorf("exit %d:\n%s", code, screen)
	}
}

func TestPlatformDemoIsInterrupted(t *testing.T) {
	const interrupted = 130
	if screen, code := playPlatform(t, "2. one merchant"); code != interrupted {
		t.Errorf("exit %d:\n%s", code, screen)
	}
}
