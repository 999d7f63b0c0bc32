package timer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
	"holdfast/internal/system/shell"
)

// bootedFolder exists on a machine that systemd has booted.
const bootedFolder = "/run/systemd/system"

// managerStart is how long a user's systemd may take to start.
const managerStart = 30 * time.Second

const runtimeVariable = "XDG_RUNTIME_DIR"

// runtimeDir returns the folder in which this user's systemd listens, and whether the environment names it.
// After sudo or su the variable is missing, or it is still that of the previous user.
func runtimeDir() (dir string, named bool) {
	dir = os.Getenv(runtimeVariable)
	if uid, known := owner.Of(dir); known && uid == os.Getuid() {
		return dir, true
	}
	return "/run/user/" + strconv.Itoa(os.Getuid()), false
}

// toolEnv returns the variables with which a scheduler's tool speaks English, and finds this user's systemd.
func toolEnv() []string {
	env := append(os.Environ(), "LC_ALL=C")
	if dir, named := runtimeDir(); !named && exists(dir) {
		env = slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, "DBUS_SESSION_BUS_ADDRESS=") })
		env = append(env, runtimeVariable+"="+dir)
	}
	return env
}

// systemctlCommand returns a command line that works in this shell.
func systemctlCommand(user bool, args ...string) string {
	line := shell.Words(scoped(user, "systemctl", args...)...)
	if dir, named := runtimeDir(); user && !named {
		return runtimeVariable + "=" + dir + " " + line
	}
	return line
}

// lacksManager reports whether a user's systemd does not run, although the machine's does. It starts only with
// a login or with lingering, and neither sudo nor su counts as a login.
func lacksManager(ctx context.Context, user bool) bool {
	dir, _ := runtimeDir()
	mayLack := user && exists(bootedFolder) && !exists(filepath.Join(dir, "systemd", "private"))
	return mayLack && call(ctx, "systemctl", "--user", "show-environment") != nil
}

// UserSystemdIsOff reports whether this user's systemd does not run, although the machine's does.
func UserSystemdIsOff(ctx context.Context) bool { return lacksManager(ctx, true) }

// staysWithoutManager starts a missing manager by lingering, and reports whether that is refused.
func staysWithoutManager(ctx context.Context, user bool) bool {
	if !lacksManager(ctx, user) {
		return false
	}
	if Linger(ctx) != nil {
		return true
	}
	waitUntil(ctx, managerStart, func() bool { return call(ctx, "systemctl", "--user", "show-environment") == nil }) // the next call reports a failure
	return false
}

// enableOnDisk does what systemctl enable does, for a systemd that starts later.
func enableOnDisk(unit, target string) error {
	link := wantsLink(unit, target)
	if err := linkguard.MkdirAll(filepath.Dir(link), 0o755); err != nil {
		return err
	}
	if err := linkguard.Symlink(unit, link); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return atomicfile.SyncAbove(link)
}

// wantsLink returns the link by which a target starts the unit at a path.
func wantsLink(unit, target string) string {
	return filepath.Join(filepath.Dir(unit), target+".wants", filepath.Base(unit))
}

// LingerCommand is how an administrator does what Linger has failed to do.
func LingerCommand() string { return "sudo loginctl enable-linger " + strconv.Itoa(os.Getuid()) }

// Linger keeps this user's systemd running without a login.
func Linger(ctx context.Context) error {
	if Lingers(ctx) {
		return nil
	}
	return call(ctx, "loginctl", "--no-ask-password", "enable-linger", strconv.Itoa(os.Getuid()))
}

// Lingers reports whether this user's systemd is known to run without a login.
func Lingers(ctx context.Context) bool {
	on, _ := lingering(ctx)
	return on
}

func lingering(ctx context.Context) (on, known bool) {
	said, err := tool(ctx, "", "loginctl", "show-user", strconv.Itoa(os.Getuid()), "--property=Linger")
	if err != nil {
		return false, strings.Contains(err.Error(), "not logged in or lingering")
	}
	value, known := strings.CutPrefix(strings.TrimSpace(said), "Linger=")
	return value == "yes", known
}
