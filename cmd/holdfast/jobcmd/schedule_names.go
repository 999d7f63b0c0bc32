package jobcmd

import (
	"os"
	"path/filepath"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/internal/unitkind"
	"holdfast/vault/jobs"
)

func JobUnit(name, suffix string) string { return unitkind.Job.Name(name + "-" + suffix) }

func CheckUnit(suffix string) string { return unitkind.Check.Name(suffix) }

// homeSuffix keeps the timers of two home folders apart. It is the same through any link.
func homeSuffix() string { return PathSuffix(withoutLinks(os.Getenv(cli.EnvHome))) }

func PathSuffix(path string) string { return ident.SumRaw([]byte(path)).Hex()[:6] }

// withoutLinks resolves as much of a path as exists.
func withoutLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if dir := filepath.Dir(path); dir != path {
		return filepath.Join(withoutLinks(dir), filepath.Base(path))
	}
	return path
}

// formerSuffixes are the others that a job's timers may have: a link may have led elsewhere, and older
// programs hashed the path as it was spelled. A copy of a home folder does not get those of the original.
func formerSuffixes(s jobs.State) (former []string) {
	spelled, beside := os.Getenv(cli.EnvHome), filepath.Dir(s.File)
	for _, c := range []struct{ home, suffix string }{{s.Home, s.Suffix}, {spelled, PathSuffix(spelled)}, {beside, PathSuffix(beside)}} {
		if withoutLinks(c.home) == withoutLinks(spelled) && c.suffix != homeSuffix() && !slices.Contains(former, c.suffix) {
			former = append(former, c.suffix)
		}
	}
	return former
}
