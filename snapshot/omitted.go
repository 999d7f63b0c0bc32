package snapshot

import (
	"slices"
	"strings"
)

// Omitted records what a backup chose not to store below the paths it was given. A tree alone
// cannot tell that from what did not exist. Scope interprets it.
type Omitted struct {
	// Paths, in the snapshot, were not listed or not read: mounts that were left out, folders
	// with a marker file, and folders that only lead to another given path.
	Paths    [][]byte `cbor:"paths"`
	Exclude  [][]byte `cbor:"exclude,omitempty"`  // patterns, in order
	IExclude [][]byte `cbor:"iexclude,omitempty"` // later patterns, which ignore case
	Markers  [][]byte `cbor:"markers,omitempty"`  // as in ArchiveOptions.ExcludeIfPresent
	// Keys are those of Paths that hold secret keys. Every backup leaves them out, so they tell no two apart.
	Keys [][]byte `cbor:"keys,omitempty"`
	// Mounts are stored folders at which a disk with data was mounted, as many as fit.
	Mounts [][]byte `cbor:"mounts,omitempty"`
	// Truncated is set if the record did not fit: anything may have been omitted. See also Whole.
	Truncated bool `cbor:"truncated,omitempty"`

	IgnoreName  []byte       `cbor:"ignore_name,omitempty"` // as in ArchiveOptions.IgnoreFile
	IgnoreFiles []IgnoreFile `cbor:"ignore_files,omitempty"`
	// IgnoredByType are paths that those have left out for being a folder, or for being none. With MoreByType there are more.
	IgnoredByType [][]byte `cbor:"ignored_by_type,omitempty"`
	MoreByType    bool     `cbor:"more_by_type,omitempty"`
	// Whole says that Truncated is set only for readers that do not know IgnoreFiles.
	Whole bool `cbor:"whole,omitempty"`
}

// isIncomplete reports whether anything may have been omitted.
func (o *Omitted) isIncomplete() bool { return o.Truncated && !o.Whole }

// An Omitted holds at most maxOmitted bytes; each item counts itemCost beside its length.
const (
	maxOmitted = 2 << 20
	itemCost   = maxOmitted / maxPaths
)

// omissions builds an Omitted. Only the walk uses it.
type omissions struct {
	Omitted
	size int
}

func (o *omissions) add(to *[][]byte, item string) {
	if o.size += len(item) + itemCost; o.size > maxOmitted {
		o.Truncated, o.Whole = true, false
		return
	}
	*to = append(*to, []byte(item))
}

// rules records the rules of a backup, before any path.
func (o *omissions) rules(exclude *Matcher, tags []tagRule) {
	for _, t := range tags {
		o.add(&o.Markers, t.name+":"+string(t.header))
	}
	if exclude == nil {
		return
	}
	for _, p := range exclude.patterns {
		if p.fold {
			o.add(&o.IExclude, p.text)
		} else {
			o.add(&o.Exclude, p.text)
		}
	}
	if o.Truncated { // a missing pattern may cancel those that fit
		*o = omissions{Omitted: Omitted{Truncated: true}}
	}
}

// omit records that the content at a path is deliberately not stored.
func (r *archiving) omit(path string) {
	if path == "" {
		path = "/"
	}
	r.omitted.add(&r.omitted.Paths, path)
}

// Omitted returns Snapshot.Omitted for the last call of Paths, after that call.
func (a *Archiver) Omitted() *Omitted {
	run := a.run.Load()
	if run == nil {
		return nil
	}
	o := run.omitted
	for _, p := range run.keys.paths() {
		o.add(&o.Paths, p)
		o.add(&o.Keys, p)
	}
	isTruncated := o.Truncated
	for _, p := range a.MountedSoFar() {
		if !transientMount.MatchString(p) {
			o.add(&o.Mounts, p)
		}
	}
	o.Truncated = isTruncated // mounts are no omissions
	if run.ignores != nil {
		run.ignores.record(&o.Omitted, run.options.IgnoreFile)
	}
	return &o.Omitted
}

// OmitMore returns a copy of the snapshot's record, and a function that adds a path to it which is taken out
// of the tree. Patterns would not do: they do not apply to given paths, and may cancel the backup's own.
func (s Snapshot) OmitMore() (record *Omitted, omit func(path string)) {
	o := &omissions{Omitted: Omitted{Truncated: true}} // what the backup left out stays unknown
	if s.Omitted != nil {
		o.Omitted = *s.Omitted
		o.Paths = slices.Clone(o.Paths)
	}
	for _, item := range slices.Concat(o.Paths, o.Keys, o.Exclude, o.IExclude, o.Markers) {
		o.size += len(item) + itemCost
	}
	given := s.Scope().sorted
	return &o.Omitted, func(path string) {
		o.add(&o.Paths, path)
		for i, _ := slices.BinarySearch(given, path+"/"); i < len(given) && strings.HasPrefix(given[i], path+"/"); i++ {
			o.add(&o.Paths, given[i])
		}
	}
}
