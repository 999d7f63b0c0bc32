package snapshot

import (
	"path"
	"slices"
	"strings"
	"sync"

	"holdfast/snapshot/ignorefile"
	"holdfast/snapshot/treepath"
)

// This file tells what the ignore files of a backup have left out. It uses the patterns that the snapshot has recorded,
// and never those on a disk.

// IgnoreFile is an ignore file as a backup has applied it.
type IgnoreFile struct {
	Folder   []byte `cbor:"folder"`             // in the snapshot, with a last slash
	Patterns []byte `cbor:"patterns,omitempty"` // none if it could not be used: then those from above do not apply either
}

func (f IgnoreFile) folder() string { return strings.TrimSuffix(string(f.Folder), "/") }

// Below returns the rules in the file's folder.
func (f IgnoreFile) Below(above *ignorefile.Rules) (*ignorefile.Rules, error) {
	if len(f.Patterns) == 0 {
		return nil, nil
	}
	file, err := ignorefile.Parse(f.Patterns)
	if err != nil {
		return nil, err
	}
	return above.With(f.folder(), file)
}

// mostCompiled is for how many folders an ignoreScope keeps the rules.
const mostCompiled = 64

// ignoreScope is the part of a Scope that comes from ignore files.
type ignoreScope struct {
	name       string
	files      map[string]IgnoreFile // by folder
	byType     map[string]bool
	moreByType bool

	mu       sync.Mutex
	compiled map[string]*ignorefile.Rules // by the innermost folder with a file
}

func newIgnoreScope(o *Omitted) *ignoreScope {
	if len(o.IgnoreFiles) == 0 {
		return nil
	}
	s := &ignoreScope{
		name: string(o.IgnoreName), files: map[string]IgnoreFile{}, byType: map[string]bool{}, moreByType: o.MoreByType,
		compiled: map[string]*ignorefile.Rules{},
	}
	for _, f := range o.IgnoreFiles {
		s.files[f.folder()] = f
	}
	for _, at := range o.IgnoredByType {
		s.byType[string(at)] = true
	}
	return s
}

// ignores reports whether ignore files have left out what was at a path, or may have.
func (s Scope) ignores(at string) bool {
	if s.ignoring == nil {
		return false
	}
	asFolder, asFile := s.ignoredAs(at)
	if asFolder == asFile {
		return asFolder
	}
	return s.ignoring.moreByType || s.ignoring.byType[at]
}

// WouldIgnore reports whether ignore files would have left out something of a known type.
func (s Scope) WouldIgnore(at string, isFolder bool) bool {
	if s.ignoring == nil {
		return false
	}
	asFolder, asFile := s.ignoredAs(at)
	if isFolder {
		return asFolder
	}
	return asFile
}

// ignoredAs judges a path as the walk does. What cannot be judged counts as ignored, so no restore deletes it.
func (s Scope) ignoredAs(at string) (asFolder, asFile bool) {
	if s.Names(at) {
		return false, false
	}
	if path.Base(at) == s.ignoring.name { // it goes only with its folder
		asFolder, _ = s.ignoredAs(at[:max(0, strings.LastIndexByte(at, '/'))])
		return asFolder, asFolder
	}
	rules, err := s.ignoring.rulesOf(s.ignoreFilesAbove(at))
	if err != nil {
		return true, true
	}
	v, err := rules.Match(at)
	if err != nil {
		return true, true
	}
	return v.AsFolder.Ignores(), v.AsFile.Ignores()
}

// ignoreFilesAbove returns those from the nearest given folder down to a path.
func (s Scope) ignoreFilesAbove(at string) (files []IgnoreFile) {
	for p := range treepath.Upward(at) {
		if f, found := s.ignoring.files[p]; found && p != at {
			files = append(files, f)
		}
		if s.given[p] {
			break
		}
	}
	slices.Reverse(files)
	return files
}

// rulesOf compiles a result of ignoreFilesAbove.
func (s *ignoreScope) rulesOf(files []IgnoreFile) (rules *ignorefile.Rules, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range files {
		if known, found := s.compiled[f.folder()]; found {
			rules = known
			continue
		}
		if rules, err = f.Below(rules); err != nil {
			return nil, err
		}
		if len(s.compiled) == mostCompiled {
			clear(s.compiled)
		}
		s.compiled[f.folder()] = rules
	}
	return rules, nil
}

// WithoutIgnoreFiles returns the record of what the owner's own rules have left out. The record may be nil.
func (o *Omitted) WithoutIgnoreFiles() *Omitted {
	if o == nil {
		return nil
	}
	own := *o
	own.IgnoreFiles = nil
	return &own
}
