package nodehost

import (
	"cmp"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
)

// EnvDir names the node's folder where --dir does not.
const EnvDir = "HOLDFAST_NODE"

const envHome = "HOLDFAST_HOME"

// machine is what decides the default folder.
type machine struct {
	system   string // as runtime.GOOS
	getenv   func(string) string
	home     string // the user's; empty if it is unknown
	packaged bool   // the package is installed, and the caller is root or the service's user

	// homeIsUsual says that HOLDFAST_HOME names the folder that it would be anyway, and that has no node. Jobs,
	// timers and the page set it so, and must find the same node as a command that is typed.
	homeIsUsual bool
}

// DefaultDir returns the folder of this user's node, which need not exist. It is empty if the user has no home.
func DefaultDir() string { return thisMachine().defaultDir() }

// Dirs returns the folders in which this user may have a node without --dir, with or without the variables.
func Dirs() []string {
	m := thisMachine()
	chosen := m.defaultDir()
	return slices.Compact([]string{chosen, m.usualDir()})
}

func thisMachine() machine {
	m := machine{system: runtime.GOOS, getenv: os.Getenv}
	if m.home, _ = os.UserHomeDir(); m.home == "" { // HOME is missing under some crons
		if u, err := user.Current(); err == nil {
			m.home = u.HomeDir
		}
	}
	if u := packageUser(); u != nil {
		m.packaged = os.Geteuid() == 0 || u.Uid == strconv.Itoa(os.Geteuid())
	}
	m.homeIsUsual = isUsualHome(os.Getenv(envHome))
	return m
}

func isUsualHome(dir string) bool {
	config, err := os.UserConfigDir()
	if dir == "" || err != nil {
		return false
	}
	_, noNode := os.Lstat(filepath.Join(dir, "node"))
	return noNode != nil && canonical(dir) == canonical(filepath.Join(config, "holdfast"))
}

func (m machine) defaultDir() string {
	switch own := m.getenv(envHome); {
	case m.getenv(EnvDir) != "":
		return m.getenv(EnvDir)
	case own != "" && !m.homeIsUsual:
		return filepath.Join(own, "node")
	}
	return m.usualDir()
}

// usualDir is the folder that no variable of holdfast has chosen.
func (m machine) usualDir() string {
	data := m.dataDir()
	switch {
	case m.packaged:
		return PackageDir
	case data == "":
		return ""
	}
	return filepath.Join(data, "holdfast", "node")
}

// dataDir is where the system wants a user's large files that belong to this machine.
func (m machine) dataDir() string {
	inHome := func(path string) string {
		if m.home == "" {
			return ""
		}
		return filepath.Join(m.home, path)
	}
	switch xdg := m.getenv("XDG_DATA_HOME"); {
	case m.system == "windows":
		return cmp.Or(m.getenv("LocalAppData"), inHome("AppData/Local"))
	case m.system == "darwin":
		return inHome("Library/Application Support")
	case filepath.IsAbs(xdg): // the specification has a relative one ignored
		return xdg
	}
	return inHome(".local/share")
}

// IsDefault reports whether a path names the default folder.
func IsDefault(dir string) bool {
	usual := DefaultDir()
	return dir != "" && usual != "" && canonical(dir) == canonical(usual)
}

// canonical returns one path for all ways to name a folder.
func canonical(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		dir = abs
	}
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		return target
	}
	return dir
}
