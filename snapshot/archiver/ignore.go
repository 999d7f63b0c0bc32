package archiver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/ignorefile"
)

// This file holds how a walk applies ignore files. Anyone who can write in a source can write one. So none of this is
// in archiving.omitted, by which the owner's own rules excuse a missing disk.

// Limits of a snapshot's record of ignore files. Each item counts ItemCost beside its length.
const (
	maxIgnoreFiles   = 10_000
	maxIgnoreBytes   = 1 << 20
	maxIgnoredByType = 256 << 10
)

var (
	errIgnoreType = errors.New("it is not a regular file")
	errIgnoreFull = fmt.Errorf("the backup has more than %d ignore files, or %d MiB of them", maxIgnoreFiles, maxIgnoreBytes>>20)
)

// ignoreFiles is what all passes of a backup know of them. Only the walk uses it.
type ignoreFiles struct {
	found  bool
	files  map[string]snapshot.IgnoreFile // by folder
	size   int
	isFull bool

	byType     map[string]bool // see Omitted.IgnoredByType
	byTypeSize int

	failed map[string]error // the first ones that were not applied, by path
}

func newIgnoreFiles(name string) (*ignoreFiles, error) {
	if name == "" {
		return nil, nil
	}
	if err := ignorefile.CheckName(name); err != nil {
		return nil, fmt.Errorf("%w: %w", snapshot.ErrPattern, err)
	}
	return &ignoreFiles{files: map[string]snapshot.IgnoreFile{}, byType: map[string]bool{}, failed: map[string]error{}}, nil
}

// enterIgnoring sets the rules of a folder that has been listed. Those of the first pass stand in later ones, since
// the snapshot may keep the folder's reading of any pass.
//
// SPEC: If an ignore file cannot be used, the backup warns, and no pattern from above applies in its folder.
func (r *archiving) enterIgnoring(f *filesys.Folder, v *visit, d *pendingDir) {
	var above *ignorefile.Rules
	if !v.named() {
		above = d.parent.ignoring
	}
	hasFile := d.listed.entries.Has(r.options.IgnoreFile)
	file, isKnown := r.ignores.files[d.path]
	isUnread := hasFile && !isKnown
	if isUnread && r.ignores.isFull {
		r.failIgnoreFile(d.path, errIgnoreFull)
		return
	}
	if isUnread && d.earlier == nil {
		file, isKnown = r.recordIgnoreFile(f, d.path)
	}
	if !isKnown {
		d.ignoring = above
		return
	}
	rules, err := file.Below(above)
	if err != nil {
		r.failIgnoreFile(d.path, err)
		r.ignores.files[d.path] = snapshot.IgnoreFile{Folder: file.Folder}
	}
	d.ignoring = rules
	if rules != nil {
		d.ignoreFile = r.options.IgnoreFile
	}
}

// recordIgnoreFile reads the ignore file of a folder. It reports false if that has no patterns, or has just gone.
func (r *archiving) recordIgnoreFile(f *filesys.Folder, at string) (file snapshot.IgnoreFile, counts bool) {
	all := r.ignores
	all.found = true
	patterns, err := readIgnoreFile(f, r.options.IgnoreFile)
	isEmpty := err == nil && patterns.String() == ""
	if isEmpty || filesys.IsGone(err) {
		return file, false
	}
	if err != nil {
		r.failIgnoreFile(at, err)
	}
	file = snapshot.IgnoreFile{Folder: []byte(at + "/"), Patterns: []byte(patterns.String())}
	all.size += len(file.Folder) + len(file.Patterns) + snapshot.ItemCost
	if all.isFull = all.size > maxIgnoreBytes || len(all.files) == maxIgnoreFiles; all.isFull {
		r.failIgnoreFile(at, errIgnoreFull)
		return snapshot.IgnoreFile{Folder: file.Folder}, true
	}
	all.files[at] = file
	return file, true
}

// readIgnoreFile opens nothing but a regular file.
func readIgnoreFile(f *filesys.Folder, name string) (none ignorefile.File, _ error) {
	info, err := f.Lstat(name)
	switch {
	case err != nil:
		return none, err
	case !filesys.ModeOf(info).IsRegular():
		return none, errIgnoreType
	case filesys.InCloud(info):
		return none, filesys.ErrCloud
	}
	file, err := f.OpenSource(name)
	if err != nil {
		return none, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.NewSectionReader(file, 0, ignorefile.MaxSize+1))
	if err == nil {
		err = ignorefile.CheckLineEnds(content)
	}
	if err != nil {
		return none, err
	}
	return ignorefile.Parse(content)
}

func (r *archiving) failIgnoreFile(folder string, err error) {
	if len(r.ignores.failed) < snapshot.MaxFailures {
		r.ignores.failed[folder+"/"+r.options.IgnoreFile] = filesys.Cause(err)
	}
}

// ignoresUnseen sets v.ignored, and leaves a name out if its type does not matter. No pattern applies to an ignore
// file, to a given path, or to a folder on the way to one.
func (r *archiving) ignoresUnseen(ctx context.Context, v *visit) bool {
	isExempt := v.excluded || v.src != nil || v.name == r.options.IgnoreFile
	if isExempt {
		return false
	}
	var err error
	if v.ignored, err = v.parent.ignoring.Match(v.path()); err != nil {
		r.failIgnoreFile(v.parent.ignoring.Folder(), err)
	}
	if !v.ignored.IgnoresAnyType() {
		return false
	}
	r.ignore(ctx, v, "", v.ignored.AsFile)
	return true
}

// ignoresAs leaves a name out for its type, as a pattern that ends with a slash does.
func (r *archiving) ignoresAs(ctx context.Context, v *visit, t snapshot.Type) bool {
	rule := v.ignored.As(t == snapshot.Dir)
	if !rule.Ignores() {
		return false
	}
	if all := r.ignores; !all.byType[v.path()] && all.byTypeSize <= maxIgnoredByType {
		all.byType[v.path()] = true
		all.byTypeSize += len(v.path()) + snapshot.ItemCost
	}
	r.ignore(ctx, v, t, rule)
	return true
}

func (r *archiving) ignore(ctx context.Context, v *visit, t snapshot.Type, rule ignorefile.Rule) {
	r.notes.ignored++
	r.options.Exclude.LeftOut(v.path())
	reason := fmt.Sprintf("pattern %s in %s/%s", rule.Pattern, rule.Folder, r.options.IgnoreFile)
	r.noteDrop(ctx, v.path(), reason)
	r.report.Tell(snapshot.Event{Path: v.path(), Type: t, Action: snapshot.Excluded, Reason: reason})
}

// mayIgnoreIn reports whether a folder has an ignore file.
func (r *archiving) mayIgnoreIn(f *filesys.Folder) bool {
	return r.ignores != nil && !f.Lacks(r.options.IgnoreFile)
}

// record adds the ignore files to the record of a walk that has ended.
func (all *ignoreFiles) record(o *snapshot.Omitted, name string) {
	o.IgnoreName = []byte(name)
	for _, folder := range slices.Sorted(maps.Keys(all.files)) {
		o.IgnoreFiles = append(o.IgnoreFiles, all.files[folder])
	}
	for _, path := range slices.Sorted(maps.Keys(all.byType)) {
		o.IgnoredByType = append(o.IgnoredByType, []byte(path))
	}
	o.MoreByType = all.byTypeSize > maxIgnoredByType
	// SPEC: A writer MUST set `truncated` with `ignore_files`, so that a reader that does not know them deletes nothing.
	if len(o.IgnoreFiles) > 0 && !o.Truncated {
		o.Truncated, o.Whole = true, true
	}
}

// addTo completes the notes of a walk that has ended.
func (all *ignoreFiles) addTo(n *Notes, name string) {
	if !all.found {
		n.Unmatched = append(n.Unmatched, name)
	}
	for _, path := range slices.Sorted(maps.Keys(all.failed)) {
		n.NotApplied = append(n.NotApplied, snapshot.Failure{Path: path, Err: all.failed[path]})
	}
}
