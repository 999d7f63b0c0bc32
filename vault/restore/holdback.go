package restore

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// This file holds the rule for a snapshot that was taken for being the latest, and has a torn database or a missing disk.
//
// SPEC: A torn database or a missing disk holds back only its own folder.

// Flawed is a torn database or a missing disk in a snapshot that was taken for being the latest.
type Flawed struct {
	catalog.Flaw
	Snapshot catalog.Snapshot
	// Places are where its files belong in the target. There are none if all that is restored lies in it.
	Places []string
	// Left says that the target had files there, so nothing was written in these places.
	Left bool
}

// holdBack notes such a flaw. What the target has in its place stays whole: files of two states must not mix.
func (r *Run) holdBack(snap catalog.Snapshot, f catalog.Flaw, path, target string) {
	flawed, base := Flawed{Flaw: f, Snapshot: snap}, strings.TrimSuffix(path, "/")
	if !strings.HasPrefix(f.Path, base+"/") {
		spareExisting(&r.cfg.Options)
		r.out.Flawed = append(r.out.Flawed, flawed)
		return
	}
	for _, at := range f.Paths() {
		flawed.Places = append(flawed.Places, filepath.Join(target, filepath.FromSlash(strings.TrimPrefix(at, base))))
	}
	flawed.Left = slices.ContainsFunc(flawed.Places, isOccupied)
	r.out.Flawed = append(r.out.Flawed, flawed)
}

func isOccupied(place string) bool {
	info, err := os.Lstat(place)
	if err != nil {
		return false
	}
	return !info.IsDir() || !EmptyFolder(place)
}

// withoutHeld returns the options of a pass that leaves out what is held back.
func (r *Run) withoutHeld(p Pass) restorer.Options {
	held := map[string]bool{}
	for _, f := range r.out.Flawed {
		if !f.Left || f.Snapshot.Link.CID != p.Snapshot.Link.CID {
			continue
		}
		for _, at := range f.Paths() {
			held[at] = true
		}
	}
	if len(held) > 0 {
		maps.Copy(held, p.Options.Leave)
		p.Options.Leave = held
	}
	return p.Options
}
