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
	Markers  [][]byte `cbor:"markers,omitempty"`  // as in archiver.Options.ExcludeIfPresent
	// Keys are those of Paths that hold secret keys. Every backup leaves them out, so they tell no two apart.
	Keys [][]byte `cbor:"keys,omitempty"`
	// Mounts are stored folders at which a disk with data was mounted, as many as fit.
	Mounts [][]byte `cbor:"mounts,omitempty"`
	// Truncated is set if the record did not fit: anything may have been omitted. See also Whole.
	Truncated bool `cbor:"truncated,omitempty"`

	IgnoreName  []byte       `cbor:"ignore_name,omitempty"` // as in archiver.Options.IgnoreFile
	IgnoreFiles []IgnoreFile `cbor:"ignore_files,omitempty"`
	// IgnoredByType are paths that those have left out for being a folder, or for being none. With MoreByType there are more.
	IgnoredByType [][]byte `cbor:"ignored_by_type,omitempty"`
	MoreByType    bool     `cbor:"more_by_type,omitempty"`
	// Whole says that Truncated is set only for readers that do not know IgnoreFiles.
	Whole bool `cbor:"whole,omitempty"`
}

// IsIncomplete reports whether anything may have been omitted.
func (o *Omitted) IsIncomplete() bool { return o.Truncated && !o.Whole }

// An Omitted holds at most MaxOmitted bytes; each item counts ItemCost beside its length.
const (
	MaxOmitted = 2 << 20
	ItemCost   = MaxOmitted / maxPaths
)

// Omissions builds an Omitted. Only the walk uses it.
type Omissions struct {
	Omitted
	size int
}

// Add appends item to one of the record's lists, or marks the record as truncated if it is full.
func (o *Omissions) Add(to *[][]byte, item string) {
	if o.size += len(item) + ItemCost; o.size > MaxOmitted {
		o.Truncated, o.Whole = true, false
		return
	}
	*to = append(*to, []byte(item))
}

// Rules records the rules of a backup, before any path.
func (o *Omissions) Rules(exclude *Matcher, tags []TagRule) {
	for _, t := range tags {
		o.Add(&o.Markers, t.name+":"+string(t.header))
	}
	if exclude == nil {
		return
	}
	for _, p := range exclude.patterns {
		if p.fold {
			o.Add(&o.IExclude, p.text)
		} else {
			o.Add(&o.Exclude, p.text)
		}
	}
	if o.Truncated { // a missing pattern may cancel those that fit
		*o = Omissions{Omitted: Omitted{Truncated: true}}
	}
}

// OmitMore returns a copy of the snapshot's record, and a function that adds a path to it which is taken out
// of the tree. Patterns would not do: they do not apply to given paths, and may cancel the backup's own.
func (s Snapshot) OmitMore() (record *Omitted, omit func(path string)) {
	o := &Omissions{Omitted: Omitted{Truncated: true}} // what the backup left out stays unknown
	if s.Omitted != nil {
		o.Omitted = *s.Omitted
		o.Paths = slices.Clone(o.Paths)
	}
	for _, item := range slices.Concat(o.Paths, o.Keys, o.Exclude, o.IExclude, o.Markers) {
		o.size += len(item) + ItemCost
	}
	given := s.Scope().sorted
	return &o.Omitted, func(path string) {
		o.Add(&o.Paths, path)
		for i, _ := slices.BinarySearch(given, path+"/"); i < len(given) && strings.HasPrefix(given[i], path+"/"); i++ {
			o.Add(&o.Paths, given[i])
		}
	}
}
