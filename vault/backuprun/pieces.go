package backuprun

import (
	"cmp"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/system/linkguard"
	"holdfast/seal"
	"holdfast/snapshot/pieces"
	"holdfast/vault/holders"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/object"
)

// SmallChunks says whether a backup cuts the changed chunks of SQLite files and SQL dumps into small ones. It then sends
// about what has changed, so holders can tell a busy day from a quiet one.
type SmallChunks int

// The values of SmallChunks.
const (
	SmallChunksInOwnStore SmallChunks = iota // on in a store of one's own, and off in a network
	SmallChunksOn
	SmallChunksOff
)

const (
	piecesFolder = "pieces" // in the cache, with a note for each source
	mostNotes    = 256      // a stream with the date in its name is a new source each night
)

// splitting carries the note on pieces from one backup of a source to the next. A nil one splits nothing.
type splitting struct {
	mode pieces.Mode
	path string // of the note
	run  *pieces.Run
}

// modeOf returns false for a run that does not look for databases.
//
// SPEC: It is on in a store of one's own, and off in a network.
func modeOf(b Backup, isOwnStore bool) (_ pieces.Mode, looks bool) {
	switch {
	case b.Carry != nil: // only a move asks for pieces, and only for files that have them
		return pieces.Keep, true
	case b.Object || len(b.Objects) > 0 || b.SmallChunks == SmallChunksOff:
		return pieces.Watch, false
	case b.SmallChunks == SmallChunksOn || isOwnStore:
		return pieces.Split, true
	}
	return pieces.Watch, true
}

func (s session) beginSplitting(sub *subject) *splitting {
	mode, looks := modeOf(sub.job, holders.IsOneStore(s.Charter()))
	if !looks {
		return nil
	}
	source := sub.source()
	path := filepath.Join(s.Replica.History.Dir, piecesFolder, hex.EncodeToString(source[:]))
	p, _ := local.ReadLimited(path, pieces.MaxNote) // a note that is missing or damaged costs one whole backup
	note, _ := pieces.ParseNote(p)
	return &splitting{mode: mode, path: path, run: pieces.Begin(mode, note)}
}

// splitter returns what the writer needs.
func (sp *splitting) splitter(d *dedup) *object.Splitter {
	if sp == nil {
		return nil
	}
	return object.NewSplitter(sp.run, func(id seal.ChunkID) (index.Place, bool) {
		return d.index().Own(seal.KindData, id, d.Device())
	})
}

// end saves the note once the snapshot is final. It reports whether the next backup would split a database if it were asked to.
func (sp *splitting) end() (isUnused bool) {
	if sp == nil {
		return false
	}
	next, hasRead := sp.run.Next()
	if !hasRead {
		return false
	}
	_ = linkguard.MkdirAll(filepath.Dir(sp.path), 0o700) // without it, nothing is split
	local.WriteCache(sp.path, next.Encode())
	trimNotes(filepath.Dir(sp.path))
	return sp.mode == pieces.Watch && next.Size > 0
}

// trimNotes removes the notes that were written longest ago.
func trimNotes(dir string) {
	entries, _ := os.ReadDir(dir) // what cannot be listed stays
	if len(entries) <= mostNotes {
		return
	}
	var notes []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			notes = append(notes, info)
		}
	}
	slices.SortFunc(notes, func(a, b fs.FileInfo) int {
		return cmp.Or(b.ModTime().Compare(a.ModTime()), cmp.Compare(a.Name(), b.Name()))
	})
	for _, old := range notes[min(len(notes), mostNotes):] {
		_ = linkguard.Remove(filepath.Join(dir, old.Name())) // the next backup tries again
	}
}
