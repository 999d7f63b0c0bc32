package nodehost

import (
	"cmp"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
)

// EnvDir names the node's folder where --dir does not.
const EnvDir = "HOLDFAST_NODE"

// machine is what decides the default folder.
type machine struct {
	system   string // as runtime.GOOS
	getenv   func(string) string
	home     string // the user's; empty if it is unknown
	packaged bool   // the package is installed, and the caller is root or the service's user
}

// DefaultDir returns the folder of this user's node, which need not exist. It is empty if the user has no home.
func DefaultDir() string {
	m := machine{system: runtime.GOOS, getenv: os.Getenv}
	if m.home, _ = os.UserHomeDir(); m.home == "" { // HOME is missing under some crons
		if u, err := user.Current(); err == nil {
			m.home = u.HomeDir
		}
	}
	if u := packageUser(); u != nil {
		m.packaged = os.Geteuid() == 0 || u.Uid == strconv.Itoa(os.Geteuid())
	}
	return m.defaultDir()
}

func (m machine) defaultDir() string {
	own, data := m.getenv("HOLDFAST_HOME"), m.dataDir()
	switch {
	case m.getenv(EnvDir) != "":
		return m.getenv(EnvDir)
	case own != "":
		return filepath.Join(own, "node")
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
