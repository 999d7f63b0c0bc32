//go:build slow

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/system/shell"
)

// pageShell has what a person does by eye: waiting for a server, and pasting its token.
const pageShell = `set -eo pipefail
ip link set lo up
trap 'tail -n 20 *.log' ERR
await() { until grep -qsF "$2" "$1"; do kill -0 $!; sleep 0.1; done; }
restart() { kill -9 $gateway; wait $gateway || true; holdfast serve ipfs --json >$1.log 2>&1 & gateway=$!; await $1.log gateway_state; }
`

// midPin kills the gateway when some megabytes of a pin have reached the nodes, and waits for that same pin.
const midPin = `used() { du -sk net 2>/dev/null | cut -f1; }
before=$(used || true)
ipfs pin remote add --background --service shop --name site $ROOT
until [ $(used || true) -gt $((before + 8000)) ]; do sleep 0.02; done
kill -STOP $gateway; kill -STOP $kubo
restart resumed
holdfast ipfs pins
kill -CONT $kubo
await resumed.log ipfs_pin_finished
holdfast ipfs pins | grep "^pinned .*$ROOT"
`

// pageCommands turns the prompts of docs/guides/ipfs.md into a script. Each command is replaced as change says.
func pageCommands(t *testing.T, change func(command string) string) string {
	page, err := os.ReadFile("../../docs/guides/ipfs.md")
	if err != nil {
		t.Fatal(err)
	}
	script := pageShell
	for line := range strings.Lines(string(page)) {
		command, prompt := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "    $ ")
		if !prompt {
			continue
		}
		script += fmt.Sprintf("echo %s\n", shell.Quote("$ "+command))
		switch {
		case strings.Contains(command, " && "): // a failure before the last part would not end the script
			command = "{ " + command + "; } || exit"
		case command == "holdfast serve ipfs &":
			command = ">serve.log 2>&1 " + command + " gateway=$!; await serve.log 'ready for reads and writes'; cat serve.log"
		case command == "ipfs daemon &":
			command = ">kubo.log 2>&1 " + command + " kubo=$!; await kubo.log 'Daemon is ready'"
		case strings.HasSuffix(command, " TOKEN"):
			command = fmt.Sprintf(`$(grep -F %s serve.log)`, shell.Quote(strings.TrimSuffix(command, "TOKEN")))
		}
		script += change(command) + "\n"
	}
	return script
}

// TestIPFSPage types the page with a real Kubo, in namespaces that have only loopback and end with the test.
func TestIPFSPage(t *testing.T) {
	effort.Slow(t)
	if _, err := exec.LookPath("ipfs"); err != nil || os.Getuid() != 0 {
		t.Skip("needs Kubo and root")
	}
	for name, change := range map[string]func(string) string{
		"typed": func(command string) string { return command },
		"killed": func(command string) string {
			if strings.HasPrefix(command, "ipfs pin remote add ") {
				return midPin
			} else if strings.HasPrefix(command, "curl ") {
				return "restart halved; cat halved.log\n" + command
			}
			return command
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
			defer cancel()
			cmd := exec.CommandContext(ctx, "unshare", "--net", "--pid", "--mount-proc", "--kill-child", "bash", "-c", pageCommands(t, change))
			cmd.Dir = t.TempDir()
			cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + cmd.Dir, "IPFS_TELEMETRY=off"}
			out, err := cmd.CombinedOutput()
			if t.Logf("%s", out); err != nil || !strings.Contains(string(out), "\nsame\n") {
				t.Fatalf("the page's commands have not brought the files back: %v", err)
			}
		})
	}
}
