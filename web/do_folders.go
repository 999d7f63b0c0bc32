package web

import (
	"cmp"
	"context"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"holdfast/app/setup"
	"holdfast/internal/typed"
	"holdfast/vault/jobs"
)

// A folder is listed again for each request, so only this many of its entries are read, and this many are shown.
const (
	mostEntries = 5000
	mostFolders = 300
)

// folderPicker is the view model of the template "picker".
type folderPicker struct {
	Job    string
	Listed []folder // those of the job, and those that were ticked since
	In     folder
	Up     string // empty at the top
	Inner  []folder
	Note   phrase
}

type folder struct {
	Path, Name     string
	Listed, Ticked bool
}

func foldersForm(o *order, j jobs.Job) form {
	if j.Value("command") != "" {
		return obstacle(say("folders_dump"))
	}
	have := setup.SourcesOfJob(j).Paths
	ticked := have
	if o.Values.Has("in") { // the form has been posted
		ticked = o.Values["path"]
	}
	listed := slices.Concat(have, slices.DeleteFunc(slices.Clone(ticked), func(path string) bool { return slices.Contains(have, path) }))
	in := browsedIn(o.Values)
	if in == "" && len(have) > 0 {
		in = filepath.Dir(have[0])
	}
	p := pickerIn(in, listed, ticked)
	p.Job = j.Name
	chosen := strings.Join(setup.ChosenExclusions(j, o.cfg.Home), "\n")
	return form{Body: p, Fields: []input{ask(inputLines, "exclude", "exclude").preset(chosen).optional()}}
}

// browsedIn returns the folder that a form asks to list.
func browsedIn(values url.Values) string {
	return cmp.Or(values.Get("edit"), typedPlace(values.Get("in")))
}

// pickerIn lists a folder, by default the user's own. Listed paths are shown beside the list, and cannot be ticked in it.
func pickerIn(in string, listed, ticked []string) folderPicker {
	at := func(path string) folder {
		return folder{path, cmp.Or(strings.Trim(filepath.Base(path), `\`), path), slices.Contains(listed, path), slices.Contains(ticked, path)}
	}
	home, _ := os.UserHomeDir() // without it the list begins at the top
	in = filepath.Clean(cmp.Or(in, home, "/"))
	inner, note := foldersIn(in)
	p := folderPicker{In: at(in), Note: note}
	if up := filepath.Dir(in); up != in && filepath.IsAbs(in) {
		p.Up = up
	}
	for _, path := range listed {
		p.Listed = append(p.Listed, at(path))
	}
	for _, path := range inner {
		p.Inner = append(p.Inner, at(path))
	}
	return p
}

// foldersIn lists the folders in a folder that are not hidden. At the top of a Windows drive, the other drives follow.
func foldersIn(dir string) (paths []string, note phrase) {
	if !isFolder(dir) { // opening a pipe would wait
		return nil, say("folders_unread")
	}
	f, err := os.Open(dir)
	if err != nil {
		return nil, say("folders_unread")
	}
	defer f.Close()
	entries, _ := f.ReadDir(mostEntries) // an error leaves what was read
	for _, e := range entries {
		if path := filepath.Join(dir, e.Name()); e.Name()[0] != '.' && (e.IsDir() || !e.Type().IsRegular() && isFolder(path)) {
			paths = append(paths, path)
		}
	}
	slices.SortFunc(paths, func(a, b string) int {
		return cmp.Or(cmp.Compare(strings.ToLower(a), strings.ToLower(b)), cmp.Compare(a, b))
	})
	if len(entries) == mostEntries || len(paths) > mostFolders {
		paths, note = paths[:min(len(paths), mostFolders)], say("folders_many")
	}
	for letter := 'C'; runtime.GOOS == "windows" && filepath.Dir(dir) == dir && letter <= 'Z'; letter++ {
		if drive := string(letter) + `:\`; drive != dir && isFolder(drive) {
			paths = append(paths, drive)
		}
	}
	return paths, note
}

// previewFolders keeps the flags for changeAsPreviewed.
func previewFolders(_ context.Context, o *order) (report, error) {
	have, wanted := setup.SourcesOfJob(o.job()).Paths, o.Values["path"]
	var flags []string
	var points []phrase
	for _, path := range slices.Concat(wanted, have) {
		if !slices.Contains(have, path) {
			flags, points = append(flags, "--add-path="+path), append(points, say("folders_added", "path", path))
		} else if !slices.Contains(wanted, path) {
			flags, points = append(flags, "--remove-path="+path), append(points, say("folders_removed", "path", path))
		}
	}
	moreFlags, morePoints := exclusionChanges(o)
	flags, points = append(flags, moreFlags...), append(points, morePoints...)
	removes := slices.ContainsFunc(have, func(path string) bool { return !slices.Contains(wanted, path) })
	switch {
	case len(flags) == 0:
		return refuse(say("folders_same"))
	case len(wanted) == 0 && o.job().Value("files-from") == "":
		return refuse(say("folders_none"))
	case hasRelative(wanted):
		return refuse(say("restore_relative"))
	case removes && setup.MixesPaths(o.job()):
		return refuse(say("folders_mixed"))
	}
	m, r := o.changeJob("", append([]string{"--dry-run"}, flags...)...)
	if m == nil {
		return r, nil
	}
	if len(m.Excluded) > 0 {
		points = append(points, say("folders_excluded"))
	}
	if !setup.MixesPaths(o.job()) {
		points = append(points, say("folders_earlier"))
	}
	return report{Points: points, Body: flags}, nil
}

// exclusionChanges compares the field of exclusions with the job, and returns the flags and the words for the difference.
func exclusionChanges(o *order) (flags []string, points []phrase) {
	if !o.Values.Has("exclude") {
		return nil, nil
	}
	have, wanted := setup.ChosenExclusions(o.job(), o.cfg.Home), linesOf(o.get("exclude"))
	for _, pattern := range slices.Concat(wanted, have) {
		if !slices.Contains(have, pattern) {
			flags, points = append(flags, "--add-exclude="+typed.WithHome(pattern)), append(points, say("exclude_added", "pattern", pattern))
		} else if !slices.Contains(wanted, pattern) {
			flags, points = append(flags, "--remove-exclude="+pattern), append(points, say("exclude_removed", "pattern", pattern))
		}
	}
	return flags, points
}
