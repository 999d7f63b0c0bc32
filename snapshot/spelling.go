package snapshot

import (
	"path/filepath"
	"slices"
	"strings"
)

// This file holds the rule that Windows paths which differ only in case are one path. A backup records
// the spelling on disk. Earlier programs recorded what was typed, so recorded paths are compared folded.

// FoldPath returns the form in which a recorded path is compared. It changes only Windows paths, on any system.
// The folders of a share keep their case, since its server may tell them apart by it.
func FoldPath(path string) string {
	volume := windowsVolume().FindString(path)
	if len(volume) == len("C:") {
		return lower(path)
	}
	return lower(volume) + path[len(volume):]
}

// FoldPaths returns the sorted form in which the recorded paths of two sources are compared.
func FoldPaths(paths []string) []string {
	out := make([]string, len(paths))
	for i, p := range paths {
		out[i] = FoldPath(p)
	}
	slices.Sort(out)
	return out
}

// spellings remembers how the disk spells paths, so that a long list asks once for each folder.
type spellings map[string]string

// of returns an absolute, clean path as the disk spells it. Links are not followed, and names that do
// not exist stay as they are.
func (known spellings) of(path string) string {
	dir := filepath.Dir(path)
	switch {
	case !ignoresCase:
		return path
	case dir == path && len(filepath.VolumeName(path)) == len("C:"):
		return strings.ToUpper(path)
	case dir == path:
		return path
	}
	if _, ok := known[dir]; !ok {
		known[dir] = known.of(dir)
	}
	return filepath.Join(known[dir], nameOnDisk(path))
}

// OnDisk returns a matcher whose patterns from the root spell their folders as the disk does, up to the
// first wildcard. The two matchers share the record of which patterns were used.
func (m *Matcher) OnDisk(volumes []Volume) *Matcher {
	if !ignoresCase || m.Empty() {
		return m
	}
	out := &Matcher{patterns: slices.Clone(m.patterns)}
	for i, p := range out.patterns {
		for _, volume := range volumes {
			if p.anchored && !p.fold && strings.EqualFold(volume.Name, p.elementAt(0)) {
				out.patterns[i] = p.onVolume(volume)
			}
		}
	}
	return out
}

func (p pattern) onVolume(volume Volume) pattern {
	spelled, at := strings.Split(p.path, "/"), volume.Path
	spelled[0] = volume.Name
	for i := 1; i < len(spelled); i++ {
		name := unescaped.Replace(spelled[i])
		if literal.Replace(name) != spelled[i] {
			break
		}
		at = filepath.Join(at, name)
		spelled[i] = literal.Replace(nameOnDisk(at))
	}
	if text := "/" + strings.Join(spelled, "/"); text[1:] != p.path {
		p.path, p.text = text[1:], text
		if p.negated {
			p.text = "!" + p.text
		}
	}
	return p
}

// unescaped undoes literal for the one special character that a name on Windows may have.
var unescaped = strings.NewReplacer(`\[`, `[`)

// Volume is a top folder of a snapshot: its name there, and its path on the disk.
type Volume struct{ Name, Path string }
