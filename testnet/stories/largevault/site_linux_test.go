//go:build slow

package largevault

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/local"
)

// The shape of the first backup. A line of 100 Mbit/s sends one entry's segments between two checkpoints.
const (
	entriesPerTB     = 670
	dataSegments     = 44 // of an entry, which also has a metadata segment
	chunksPerSegment = 68
	chunksPerFile    = 16
	filesPerFolder   = dataSegments * chunksPerSegment / chunksPerFile // each entry brings one folder
	foldersPerGroup  = 100
)

const (
	vaultName = "nas"
	largeRoot = "nas" // the folder below the root that holds the large source
)

// site is one machine with its store and its off-site copy, in one folder. The folder cannot be moved.
type site struct {
	dir       string
	terabytes float64
	every     int // days from one snapshot to the next
}

func siteIn(dir string, terabytes float64) site {
	return site{filepath.Join(must(filepath.Abs(dir)), fmt.Sprintf("%gTB", terabytes)), terabytes, *every}
}

func (s site) path(name ...string) string { return filepath.Join(s.dir, filepath.Join(name...)) }

// entries returns how many the first backup makes.
func (s site) entries() int { return max(1, int(math.Round(s.terabytes*entriesPerTB))) }

func (s site) segments() int { return s.entries() * (dataSegments + 1) }

func (s site) home(machine string) local.Home {
	return local.Home{Dir: s.path(machine, "home"), Cache: s.path(machine, "cache")}
}

// The machines of a site.
const (
	owner = "owner"
	heir  = "heir" // has only the kit
)

// environment returns the variables with which a machine runs commands.
func (s site) environment(machine string) map[string]string {
	h := s.home(machine)
	return map[string]string{"HOME": s.path(machine), cli.EnvHome: h.Dir, cli.EnvCache: h.Cache, cli.EnvVault: "", "HOLDFAST_CONFIG": ""}
}

// has reports whether a part of the site was built to its end.
func (s site) has(part string) bool {
	_, err := os.Stat(s.path(part + ".done"))
	return err == nil
}

func (s site) finish(part string) { write(s.path(part+".done"), nil) }

// forgetArgs are those of the keep rule that setup gives a job.
func forgetArgs() []string {
	return []string{"forget", "--keep-within", "90d", "--keep-monthly", "12", "--hold", "--apply"}
}

func write(path string, content []byte) {
	check(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600))
}

func check(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
