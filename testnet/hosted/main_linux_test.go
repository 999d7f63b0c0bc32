//go:build slow

package hosted

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"

	"holdfast/testnet/hosts"
	"holdfast/testnet/street"
)

var (
	images = flag.String("images", "", "folder that keeps the hosts' root file systems; without it there are no tests")
	deb    = flag.String("package", "", "the Debian package to test")
)

const (
	root        = hosts.Root
	packageFile = "/root/holdfast.deb"
)

func TestMain(m *testing.M) {
	if flag.Parse(); *images != "" {
		os.Exit(m.Run())
	}
}

// newHost has the package's file, which is not installed yet.
func newHost(t *testing.T, name string, line *street.Host, mountPoints ...string) *hosts.Host {
	h := hosts.Build(t, *images).Boot(t, name, line, append(mountPoints, "/home")...)
	h.Put(*deb, packageFile)
	h.Run(root, `printf '%s\n' HOLDFAST_GRACE=off AWS_EC2_METADATA_DISABLED=true >/etc/environment`)
	return h
}

// shows wants some texts on a screen, wherever its lines are broken.
func shows(t *testing.T, screen string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(screen), " "), text) {
			t.Fatalf("the screen lacks %q", text)
		}
	}
}

func lacks(t *testing.T, screen, pattern string) {
	t.Helper()
	if found := regexp.MustCompile("(?m)" + pattern).FindString(screen); found != "" {
		t.Fatalf("the screen has %q", found)
	}
}

// fails is Run for commands that must end with a certain code.
func fails(t *testing.T, h *hosts.Host, code int, user, commands string) string {
	t.Helper()
	screen, got := h.Try(user, commands)
	if got != code {
		t.Fatalf("exit code %d, not %d", got, code)
	}
	return screen
}

// printed returns the command that a screen names, as the group of a pattern.
func printed(t *testing.T, screen, pattern string) string {
	t.Helper()
	m := regexp.MustCompile("(?m)" + pattern).FindStringSubmatch(screen)
	if m == nil {
		t.Fatalf("the screen has nothing like %q", pattern)
	}
	return m[1]
}

// awaitLogout waits until a user has no session.
func awaitLogout(h *hosts.Host, user string) {
	h.Await(`test -z "$(loginctl show-user ` + user + ` --property=Sessions --value)"`)
}

// awaitRun waits for a job's run that systemd begins from now on, and that ends with a result: Finished or Failed to start.
func awaitRun(h *hosts.Host, result string) {
	since := strings.TrimSpace(h.Run(root, "date +%s.%6N"))
	h.Await(`journalctl --output=cat --since @` + since + ` | sed -n '/^Starting holdfast-job-/,$p' | grep -q '^` + result + ` holdfast-job-'`)
}
