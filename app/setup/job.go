package setup

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/internal/system/subpath"
	"holdfast/ledger"
	"holdfast/vault/jobs"
)

// KeptMonths is for how many months a job keeps one snapshot each.
const KeptMonths = 12

// KeepFor returns keep rules that automatic expiry carries out without guardians; none if the vault cannot
// expire and hold. They let go of nothing that is too young to expire, and hold all that they keep for longer.
func KeepFor(c ledger.Charter) jobs.Keep {
	const day = 24 * 60 * 60
	if c.Expiry == (ledger.Expiry{}) || !c.Upgraded() {
		return jobs.Keep{}
	}
	return jobs.Keep{Days: int((max(c.Expiry.After, c.Retention) + day - 1) / day), Monthly: KeptMonths}
}

// SourcesOfJob returns what a job of the file backs up.
func SourcesOfJob(j jobs.Job) Sources {
	return Sources{Paths: j.AbsolutePaths("paths"), Exclude: j.Values("exclude")}
}

// Split returns the names of the jobs that list any of some paths, and the paths that none lists.
func Split(all []jobs.Job, paths []string) (names, rest []string) {
	for _, path := range paths {
		i := slices.IndexFunc(all, func(j jobs.Job) bool {
			return slices.ContainsFunc(SourcesOfJob(j).Paths, func(listed string) bool { return subpath.Resolved(listed) == subpath.Resolved(path) })
		})
		if i < 0 {
			rest = append(rest, path)
		} else if !slices.Contains(names, all[i].Name) {
			names = append(names, all[i].Name)
		}
	}
	return names, rest
}

var notInNames = lazy.Regexp(`[^a-z0-9]+`)

// NameAfter returns a name for a vault or a job that resembles the last part of a path, and is not taken.
func NameAfter(path string, taken func(string) bool) string {
	stem := notInNames().ReplaceAllString(strings.ToLower(filepath.Base(path)), "-")
	stem = cmp.Or(strings.Trim(stem[:min(len(stem), 40)], "-"), "files")
	name := stem
	for n := 2; taken(name); n++ {
		name = fmt.Sprintf("%s-%d", stem, n)
	}
	return name
}
