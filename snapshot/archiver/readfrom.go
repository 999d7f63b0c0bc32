package archiver

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds how files are read from a snapshot of their file system, and stored under their live paths.

// readFrom maps live folders to the folders that are read in their place. All are absolute and clean.
type readFrom map[string]string

// ReadAt returns where the files of a live path are read, which is the path itself unless ReadFrom covers it.
func (o Options) ReadAt(path string) string { return readFrom(o.ReadFrom).at(path) }

func (m readFrom) at(path string) string {
	for live := path; len(m) > 0; live = filepath.Dir(live) {
		if folder, ok := m[live]; ok {
			return filepath.Join(folder, path[len(live):])
		}
		if live == filepath.Dir(live) {
			break
		}
	}
	return path
}

// resolved follows links once, so that one run reads one snapshot even if a link to the newest is changed meanwhile.
//
// SPEC: If the snapshot's folder is missing, the backup fails. It never reads the live files instead.
func (m readFrom) resolved(systems *filesys.FileSystems) (readFrom, error) {
	out := readFrom{}
	for live, folder := range m {
		real, err := systems.Resolve(folder)
		if err != nil {
			return nil, fmt.Errorf("%w: %s is to be read from %s: %w", snapshot.ErrNoSource, live, folder, filesys.Cause(err))
		}
		out[live] = real
	}
	return out, nil
}

// ReadAt is Options.ReadAt for the last call of Paths, which also knows the mounts that are read live.
func (a *Archiver) ReadAt(path string) string {
	if run := a.run.Load(); run != nil {
		return run.live.places.at(path)
	}
	return a.Options.ReadAt(path)
}

// redirect has the given paths read from the snapshots that cover them.
func (r *archiving) redirect() error {
	if len(r.options.ReadFrom) == 0 {
		return nil
	}
	m, err := readFrom(r.options.ReadFrom).resolved(r.systems)
	if err != nil {
		return err
	}
	r.live = findLiveMounts(m, r.systems)
	r.followSnapshots()
	return nil
}

// followSnapshots points the given paths at the places that redirect has found.
func (r *archiving) followSnapshots() {
	if len(r.live.places) > 0 {
		r.applyPlaces(r.given, false)
		r.noteGivenLive(r.given)
	}
}

func (r *archiving) applyPlaces(s *sources, inSnapshot bool) {
	if folder, ok := r.live.places[s.live]; ok {
		s.path, s.redirected, inSnapshot = folder, true, true
	} else if inSnapshot {
		s.path = filepath.Join(s.up.path, filepath.Base(s.live))
		r.keepInside(s)
	}
	for _, c := range s.children {
		r.applyPlaces(c, inSnapshot)
	}
}

// keepInside leads an absolute link on the way to a given path back into the snapshot. It would lead to the live files.
func (r *archiving) keepInside(s *sources) {
	m := r.live.places
	if s.listed || s.up.inGiven() { // such a link may be stored as a link
		return
	}
	if info, err := os.Lstat(s.path); err != nil || info.Mode()&fs.ModeSymlink == 0 {
		return
	}
	target, err := os.Readlink(s.path)
	if err != nil || !filepath.IsAbs(target) || m.holds(target) {
		return
	}
	if inside := m.at(filepath.Clean(target)); inside != filepath.Clean(target) {
		if real, err := r.systems.Resolve(s.path); err == nil {
			r.noteFollowed(s, real)
		}
		s.path, s.redirected = inside, true
	}
}

// holds reports whether a path lies in one of the snapshots.
func (m readFrom) holds(path string) bool {
	for _, folder := range m {
		if strings.HasPrefix(path+string(filepath.Separator), folder+string(filepath.Separator)) {
			return true
		}
	}
	return false
}

// followRedirect has a visit look at the snapshot in place of the name that its folder has listed.
func (v *visit) followRedirect() {
	if v.src != nil && v.src.redirected {
		v.in, v.name = v.parent.run.systems.Folder(filepath.Dir(v.src.path)), filepath.Base(v.src.path)
	}
}
