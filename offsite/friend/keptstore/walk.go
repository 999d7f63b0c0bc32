package keptstore

import (
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"holdfast/offsite/layout"
	"holdfast/store/backupdir"
)

const (
	// batchSize is how many files are in one transaction.
	batchSize = 500
	// namesAtOnce bounds the memory for one folder. The names of a larger one come from the database, if their order counts.
	namesAtOnce = 4096
)

// found is the file of a version.
type found struct {
	file     string
	size     int64
	modified time.Time
}

// topFolders hold all names. They are sorted.
func topFolders() []string { return []string{layout.Ledgers, layout.Probes, "shards/", "spare/"} }

// index returns at most namesAtOnce names of a folder, in order, from one on, without reading the folder.
type index func(dir, from string) ([]string, error)

// walkAll is walk for all files, in no defined order.
func walkAll(root *os.Root) iter.Seq2[[]found, error] { return walk(root, "", "", nil) }

// walk yields the files of the versions below a folder of names, in batches, and passes over all other files. They come by
// the number of the version, and then by the parts of the name. If after is a file, the walk begins behind it.
func walk(root *os.Root, folder, after string, known index) iter.Seq2[[]found, error] {
	return func(yield func([]found, error) bool) {
		w := walker{root: root, yield: yield, known: known}
		err := w.volumes(foldersFor(folder), after)
		if err == nil && len(w.batch) > 0 {
			err = w.flush()
		}
		if err != nil && !errors.Is(err, fs.SkipAll) {
			yield(nil, err)
		}
	}
}

// foldersFor returns none for a folder that no name can be in.
func foldersFor(folder string) []string {
	if folder == "" {
		return topFolders()
	}
	isAbove := func(top string) bool { return strings.HasPrefix(folder+"/", top) }
	isPlain := fs.ValidPath(strings.TrimSuffix(folder, "/")) && !strings.ContainsAny(folder, "\\:\x00")
	if !isPlain || !slices.ContainsFunc(topFolders(), isAbove) {
		return nil
	}
	return []string{folder}
}

type walker struct {
	root  *os.Root
	yield func([]found, error) bool
	after []string // the parts of the path behind which the walk begins
	known index    // nil if the order does not count
	batch []found
}

func (w *walker) volumes(folders []string, after string) error {
	w.after = strings.Split(after, "/")
	for _, number := backupdir.SplitKeptPath(after); number <= backupdir.MaxKeptVersions; number++ {
		for _, dir := range folders {
			if err := w.folder(path.Clean(backupdir.KeptPath(dir, number))); err != nil {
				return err
			}
		}
		w.after = nil
	}
	return nil
}

func (w *walker) folder(dir string) error {
	parts, from := strings.Split(dir, "/"), ""
	switch order := slices.Compare(parts, w.after[:min(len(parts), len(w.after))]); {
	case order < 0:
		return nil
	case order == 0 && len(w.after) > len(parts):
		from = w.after[len(parts)]
	}
	opened, err := w.root.OpenRoot(dir)
	if err != nil {
		return unlessAbsent(err)
	}
	defer opened.Close()
	d, err := opened.Open(".")
	if err != nil {
		return unlessAbsent(err)
	}
	defer d.Close()
	for isFirst := true; ; isFirst = false {
		names, err := d.Readdirnames(namesAtOnce)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return unlessAbsent(err)
		case isFirst && len(names) == namesAtOnce && w.known != nil:
			return w.largeFolder(opened, dir, from)
		}
		slices.Sort(names)
		if err := w.entries(opened, dir, slices.DeleteFunc(names, func(name string) bool { return name < from })); err != nil {
			return err
		}
	}
}

// largeFolder reads the folder only if the database cannot be used. Each page of a listing would have to read all of it,
// so a thief who floods one folder could hold up a recovery for hours.
func (w *walker) largeFolder(opened *os.Root, dir, from string) error {
	for {
		names, err := w.known(dir, from)
		if err != nil {
			names, err = firstNames(opened, from)
		}
		if err != nil {
			return unlessAbsent(err)
		}
		if err := w.entries(opened, dir, names); err != nil || len(names) < namesAtOnce {
			return err
		}
		from = names[len(names)-1] + "\x00"
	}
}

func (w *walker) entries(opened *os.Root, dir string, names []string) error {
	for _, name := range names {
		if err := w.entry(opened, dir+"/"+name); err != nil {
			return err
		}
	}
	return nil
}

// firstNames returns at most namesAtOnce names of a folder, in order, from one on.
func firstNames(dir *os.Root, from string) (first []string, _ error) {
	d, err := dir.Open(".")
	if err != nil {
		return nil, err
	}
	defer d.Close()
	for {
		more, err := d.Readdirnames(namesAtOnce)
		first = append(first, slices.DeleteFunc(more, func(name string) bool {
			return name < from || len(first) == namesAtOnce && name > first[namesAtOnce-1]
		})...)
		slices.Sort(first)
		first = first[:min(len(first), namesAtOnce)]
		if errors.Is(err, io.EOF) {
			return first, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// entry takes a version that the disk cannot show for a lost one, so that one bad block does not end a recovery.
func (w *walker) entry(dir *os.Root, file string) error {
	name, _ := backupdir.SplitKeptPath(file)
	info, err := dir.Lstat(path.Base(file))
	switch {
	case err != nil && isName(name):
		return nil
	case err != nil:
		return unlessAbsent(err)
	case info.IsDir():
		return w.folder(file)
	case !info.Mode().IsRegular(), !isName(name), file == strings.Join(w.after, "/"):
		return nil
	}
	if w.batch = append(w.batch, found{file, info.Size(), info.ModTime()}); len(w.batch) < batchSize {
		return nil
	}
	return w.flush()
}

func (w *walker) flush() error {
	batch := w.batch
	w.batch = nil
	if !w.yield(batch, nil) {
		return fs.SkipAll
	}
	return nil
}

func unlessAbsent(err error) error {
	if isAbsent(err) {
		return nil
	}
	return err
}
