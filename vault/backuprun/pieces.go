package backuprun

import (
	"cmp"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/lazy"
	"holdfast/internal/system/linkguard"
	"holdfast/seal"
	"holdfast/snapshot/pieces"
	"holdfast/vault/catalog"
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
	seriesSuffix = ".series"
	mostNotes    = 256 // a stream with the date in its name is a new source each night
)

// splitting carries the note on pieces from one backup of a source to the next. A nil one splits nothing.
type splitting struct {
	mode pieces.Mode
	path string // of the source's note
	like string // of the note of its series, if the source has none of its own; empty otherwise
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
	dir, source := filepath.Join(s.Replica.History.Dir, piecesFolder), sub.source()
	sp := &splitting{mode: mode, path: filepath.Join(dir, hex.EncodeToString(source[:]))}
	note, err := readNote(sp.path)
	if series, isOfOne := sub.series(); err != nil && isOfOne {
		sp.like = filepath.Join(dir, hex.EncodeToString(series[:])+seriesSuffix)
		note, _ = readNote(sp.like)
	}
	sp.run = pieces.Begin(mode, note)
	return sp
}

// readNote returns the zero Note with its error. A note that is missing or damaged costs one whole backup.
func readNote(path string) (pieces.Note, error) {
	p, err := local.ReadLimited(path, pieces.MaxNote)
	if err != nil {
		return pieces.Note{}, err
	}
	return pieces.ParseNote(p)
}

var digits = lazy.Regexp(`[0-9]+`)

// series names the sources whose paths differ only in their digits, as those with a date do.
//
// SPEC: A new source takes the note of the last new one whose paths differ only in their digits, such as a dated stream.
func (s *subject) series() (id [16]byte, isOfOne bool) {
	paths := catalog.Texts(s.common.Paths)
	if s.job.Carry != nil || !slices.ContainsFunc(paths, digits().MatchString) {
		return id, false
	}
	for i, p := range paths {
		paths[i] = digits().ReplaceAllString(p, "0")
	}
	return s.idUnder(s.common.Host, paths...), true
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
	own := next
	if sp.like != "" { // a source that comes again is no date, and must not keep the pause or the size of others
		local.WriteCache(sp.like, next.Encode())
		own = sp.run.First()
	}
	local.WriteCache(sp.path, own.Encode())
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
