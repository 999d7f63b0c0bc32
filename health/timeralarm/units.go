package timeralarm

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/remedy"
	"holdfast/internal/system/owner"
	"holdfast/internal/system/timer"
)

// The beginnings of the names of timers and services.
const (
	JobUnits   = "holdfast-job-"
	CheckUnits = "holdfast-jobs-"
	WatchUnits = "holdfast-watch-"
	DrillUnits = "holdfast-drill-"
	StoreUnits = "holdfast-store-"
	S3Units    = "holdfast-s3-"
	IPFSUnits  = "holdfast-ipfs-"
	NodeUnits  = "holdfast-node-"
	KeepUnits  = "holdfast-keep-"
)

// role is what the units with one prefix are for.
type role struct {
	prefix, label string
	install       remedy.Remedy
}

func roleOf(name string) (role, bool) {
	all := []role{
		{JobUnits, "job " + jobOf(name), remedy.Command{"schedule", "install"}.Step()},
		{CheckUnits, "the hourly check", remedy.Command{"schedule", "install"}.Step()},
		{WatchUnits, "the watch", remedy.Stepf("%v, with the flags that it had", remedy.Command{"watch", "install"})},
		{DrillUnits, "the drill", remedy.Command{"drill", "install"}.Step()},
		{StoreUnits, "the store's service", RepairCommand().Step()},
		{S3Units, "the S3 gateway", RepairCommand().Step()},
		{IPFSUnits, "the IPFS gateway", RepairCommand().Step()},
		{NodeUnits, "the node", RepairCommand().Step()},
		{KeepUnits, "the service for kept copies", remedy.Command{"offsite", "keep", "--start"}.Step()},
	}
	i := slices.IndexFunc(all, func(r role) bool { return strings.HasPrefix(name, r.prefix) })
	if i < 0 {
		return role{}, false
	}
	return all[i], true
}

// Label names a unit in a sentence.
func Label(u timer.Unit) string {
	r, _ := roleOf(u.Name) // Installed returns no others
	return r.label
}

// jobOf returns the job that a timer starts; empty for other units.
func jobOf(unit string) string {
	rest, isJob := strings.CutPrefix(unit, JobUnits)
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
			all = append(all, s.Units(timer.Timer{Name: "holdfast-", User: user, Dir: home}, filepath.Join(home, "services"))...)
		}
	}
	return slices.DeleteFunc(all, func(u timer.Unit) bool {
		r, known := roleOf(u.Name)
		return !known || r.prefix != NodeUnits && !isSameFolder(u.Home, home)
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
