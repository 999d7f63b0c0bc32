package dbfolder

import (
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/internal/system/owner"
	"holdfast/internal/system/shell"
)

// serverUser runs a folder that root has restored: PostgreSQL refuses to run as root.
const serverUser = "postgres"

// startOf returns the command that starts a folder, and whom that must be given to; nil if it stays this user's.
//
// The recovery runs in the foreground first. With hot_standby off, pg_ctl would report success when the replay begins,
// and hide its failure in the server's log. A server of another major version refuses the folder, and changes nothing.
func startOf(major, dir string) (r Result, _ *account) {
	programs, isInstalled := programsOf(major)
	if !isInstalled {
		r.Warnings = append(r.Warnings, "PostgreSQL "+major+" was not found on this machine; install it first, since no other major version can start the folder")
	}
	var as []string
	var to *account
	if os.Geteuid() == 0 {
		as = []string{"runuser", "-u", serverUser, "--"}
		to = lookUp(serverUser)
	}
	run := func(program string, args ...string) string {
		return shell.Words(slices.Concat(as, []string{filepath.Join(programs, program)}, args)...)
	}
	r.Command = run("postgres", "--single", "-D", dir, "template1") + " </dev/null >/dev/null && " +
		run("pg_ctl", "start", "-D", dir, "-l", filepath.Join(dir, "server.log"))
	if as != nil && to == nil { // the installation makes that user
		r.Command = shell.Words("chown", "-R", serverUser+":", dir) + " && " + r.Command
	}
	if closed := closedAbove(dir, to); as != nil && closed != "" {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the user %s may not enter %s; move the folder elsewhere, or first run: %s",
			serverUser, closed, shell.Words("chmod", "o+x", closed)))
	}
	r.Step = "Unlogged tables come back empty. This replays the log and starts PostgreSQL " + major + "; if its port is in use, add -o '-p 5433':"
	return r, to
}

// programsOf returns the folder with the programs of a major version, or else the one that they will have.
func programsOf(major string) (dir string, isInstalled bool) {
	debian := "/usr/lib/postgresql/" + major + "/bin"
	candidates := append([]string{debian, "/usr/pgsql-" + major + "/bin"}, filepath.SplitList(os.Getenv("PATH"))...)
	for _, dir := range slices.DeleteFunc(candidates, func(dir string) bool { return !filepath.IsAbs(dir) }) {
		out, err := exec.Command(filepath.Join(dir, "postgres"), "--version").Output()
		if err == nil && strings.Contains(string(out), "(PostgreSQL) "+major+".") {
			return dir, true
		}
	}
	if _, err := os.Stat("/etc/debian_version"); err == nil {
		return debian, false
	}
	return "", false
}

func lookUp(name string) *account {
	u, err := user.Lookup(name)
	if err != nil {
		return nil
	}
	uid, uidErr := strconv.Atoi(u.Uid)
	gid, gidErr := strconv.Atoi(u.Gid)
	if uidErr != nil || gidErr != nil {
		return nil
	}
	return &account{uid, gid}
}

// closedAbove returns a folder above dir that only its owner may enter, unless that is the given one.
func closedAbove(dir string, to *account) string {
	for dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		uid, _ := owner.Of(dir)
		isOwn := to != nil && uid == to.uid
		if info, err := os.Stat(dir); err == nil && info.Mode()&0o001 == 0 && !isOwn {
			return dir
		}
	}
	return ""
}
