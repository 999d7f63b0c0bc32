package nodehost

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
)

// What the Debian package installs.
const (
	PackageDir     = "/srv/holdfast"
	PackageAccount = "holdfast"
	PackageProgram = "/usr/bin/holdfast"
	PackageUnit    = "/usr/lib/systemd/system/" + unitName + ".service"

	unitName = "holdfast-node"
	// adminUnit is where an administrator's copy stands. It hides the package's.
	adminUnit = "/etc/systemd/system/" + unitName + ".service"
)

const unitHeader = `# The Debian package installs this unit, and "holdfast node service install" turns it on.
# Without the package, the same command writes a unit for any folder.
#
# The node's folder is the only place that it can write to. A disk of its own is mounted
# at /srv/holdfast/volume; if it is ever not mounted the node pauses, and writes nothing
# in its place. More volumes ([[volume]] in node.toml) need a ReadWritePaths line each, in
# a drop-in: systemctl edit holdfast-node.

`

// UnitText returns the package's unit.
func UnitText() string {
	return unitHeader + service(PackageProgram, PackageDir, PackageAccount).Unit()
}

// Installed reports whether the Debian package is installed.
func Installed() bool { return packageUser() != nil }

func packageUser() *user.User {
	if _, err := os.Stat(PackageUnit); err != nil {
		return nil
	}
	u, _ := user.Lookup(PackageAccount) // nil if there is none
	return u
}

func service(program, dir, account string) timer.Service {
	hidden := func(top string) bool { return within(dir, top) || within(program, top) }
	return timer.Service{
		What: unitkind.Node.Facts().What, Args: []string{program, "node", "run", "--dir", dir}, Data: dir, Account: account,
		Final:     []int{65}, // the configuration cannot be used; a missing folder may yet be mounted
		Removable: true,
		Confined:  account == PackageAccount && !slices.ContainsFunc([]string{"/home", "/root", "/run/user", "/tmp", "/var/tmp", "/dev"}, hidden),
	}
}

// Service returns the service that runs the node in dir. Its name depends on the folder alone, so that the nodes of
// several users or homes do not collide. A machine's service runs as the folder's owner. Its script and log, if it
// needs any, are below home and not in dir: root must not run what another user can change.
func Service(program, dir, home string, ofUser bool) timer.Service {
	dir, account := canonical(dir), ""
	if !ofUser {
		account = accountOf(dir)
	}
	s := service(program, dir, account)
	s.User, s.Name = ofUser, unitkind.Node.Service(home, dir, ofUser).Name
	if !ofUser && providedFor(dir) {
		s.Name, s.Provided = unitName, true
	}
	s.Dir = unitkind.ServicesIn(home, s.Name)
	return s
}

// accountOf returns the user that is to run a folder's node; empty for root.
func accountOf(dir string) string {
	uid, ok := owner.Of(dir)
	switch {
	case IsPackaged(dir):
		return PackageAccount
	case !ok || uid == 0:
		return ""
	}
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return u.Username
	}
	return strconv.Itoa(uid)
}

// providedFor reports whether the unit holdfast-node, an administrator's or else the package's, runs the node in dir.
func providedFor(dir string) bool {
	text, err := os.ReadFile(adminUnit)
	if err != nil {
		return IsPackaged(dir)
	}
	words := strings.Fields(string(text[max(0, strings.Index(string(text), "\nExecStart=")):]))
	i := slices.Index(words, "--dir")
	return i >= 0 && i+1 < len(words) && canonical(words[i+1]) == dir
}

// IsPackaged reports whether dir is the folder of the installed package's node.
func IsPackaged(dir string) bool { return Installed() && canonical(dir) == canonical(PackageDir) }

// HandOver gives the package's folder to the package's user if root has made it anew. It leaves other folders alone.
func HandOver(dir string) error {
	u := packageUser()
	if uid, ok := owner.Of(canonical(dir)); u == nil || !ok || uid != 0 || !IsPackaged(dir) {
		return nil
	}
	if _, err := os.Lstat(adminUnit); err == nil { // it may name another user
		return nil
	}
	uid, badUser := strconv.Atoi(u.Uid)
	gid, badGroup := strconv.Atoi(u.Gid)
	if err := errors.Join(badUser, badGroup); err != nil {
		return err
	}
	folder, err := linkguard.OpenRoot(PackageDir) // not dir, which may lead elsewhere by now
	if err != nil {
		return err
	}
	defer folder.Close()
	if err := folder.Chown(".", uid, gid); err != nil {
		return err
	}
	return owner.Hand(canonical(PackageDir), canonical(PackageDir))
}

// IsTemporary reports whether a program lies where it may be gone after a reboot, as that of go run does.
func IsTemporary(program string) bool {
	temporary := func(top string) bool { return within(program, top) || within(canonical(program), canonical(top)) }
	return strings.Contains(filepath.ToSlash(program), "/go-build") || slices.ContainsFunc([]string{os.TempDir(), "/tmp", "/var/tmp", "/dev/shm"}, temporary)
}

func within(path, top string) bool {
	rel, err := filepath.Rel(top, path)
	return err == nil && filepath.IsLocal(rel)
}
