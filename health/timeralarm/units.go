package timeralarm

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/remedy"
	"holdfast/internal/system/owner"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
)

// Label names a unit in a sentence.
func Label(u timer.Unit) string {
	return strings.TrimSpace(unitkind.Of(u.Name).Facts().Label + " " + jobOf(u.Name))
}

// reinstall returns the step that gives a scheduler back a unit that it has lost. A service still has its files.
func reinstall(u timer.Unit) remedy.Remedy {
	kind := unitkind.Of(u.Name)
	isTimer := kind.Facts().When != ""
	if isTimer || kind == unitkind.Keep {
		return kind.Facts().InstallAgain()
	}
	return RepairCommand().Step()
}

// jobOf returns the job that a timer starts; empty for other units.
func jobOf(unit string) string {
	rest, isJob := strings.CutPrefix(unit, unitkind.Job.Name(""))
	if end := strings.LastIndexByte(rest, '-'); isJob && end > 0 {
		return rest[:end]
	}
	return ""
}

// Installed lists the timers and services of a home folder in all schedulers, and this user's nodes, which have no home.
func Installed(home string) (all []timer.Unit) {
	home, _ = filepath.Abs(home) // without it no script is found
	for _, s := range timer.Schedulers() {
		scopes := []bool{os.Geteuid() != 0}
		if s.Scoped() {
			scopes = []bool{true, false}
		}
		for _, user := range scopes {
			all = append(all, s.Units(timer.Timer{Name: unitkind.Prefix, User: user, Dir: home}, unitkind.ServicesIn(home))...)
		}
	}
	return slices.DeleteFunc(all, func(u timer.Unit) bool {
		kind := unitkind.Of(u.Name)
		isOfHome := kind == unitkind.Node || isSameFolder(u.Home, home)
		return kind == "" || !isOfHome
	})
}

func isSameFolder(a, b string) bool {
	first, missing := os.Stat(a)
	second, err := os.Stat(b)
	return missing == nil && err == nil && os.SameFile(first, second)
}

// isOthers reports whether a home is another user's, whose schedulers this one cannot ask.
func isOthers(home string) bool {
	uid, known := owner.Of(home)
	return known && uid != os.Geteuid()
}
