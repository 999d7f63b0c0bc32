package seats

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
)

const (
	// FileName is the layout's file, in HomeDir and in each folder's Dir.
	FileName    = "layout.json"
	fileVersion = 1
	fileLimit   = 1 << 20
)

// ErrNone says that a home has no store.
var ErrNone = errors.New("this machine has no store of its own")

// File is one copy of a layout.
type File struct {
	V    int    `json:"v"`
	Here string `json:"here,omitempty"` // the ID of the folder that it lies in; empty in the home
	Layout
}

// HomeDir returns where a HOLDFAST_HOME keeps what it knows of its store.
func HomeDir(home string) string { return filepath.Join(home, "own-store") }

// ReadFile reads the copy in a directory. The error may be fs.ErrNotExist.
func ReadFile(dir string) (File, error) {
	path := filepath.Join(dir, FileName)
	text, err := typed.ReadFile(path, fileLimit)
	if err != nil {
		return File{}, err
	}
	f, err := parse(text)
	if err != nil {
		return File{}, fmt.Errorf("read %s: %w", path, err)
	}
	return f, nil
}

func parse(text []byte) (f File, err error) {
	if err := json.Unmarshal(text, &f); err != nil {
		return f, err
	}
	if f.V != fileVersion {
		return f, fmt.Errorf("this program does not know version %d", f.V)
	}
	return f, f.check()
}

// Write replaces the copy in a directory, which must exist.
func (f File) Write(dir string) error {
	f.V = fileVersion
	text, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.WriteOwned(filepath.Join(dir, FileName), append(text, '\n'), 0o600)
}

// Load returns the layout of a home's store, or ErrNone. A folder's copy counts if it is newer, as after an
// interrupted change, or a change on another machine. A folder that does not answer within stall.Glance is left out.
func Load(home string) (Layout, error) {
	own, err := ReadFile(HomeDir(home))
	if errors.Is(err, fs.ErrNotExist) {
		return Layout{}, ErrNone
	}
	if err != nil {
		return Layout{}, err
	}
	l := own.Layout
	for _, found := range l.Watched(home).copies() {
		l = l.Newest(found.Layout)
	}
	if l.Generation == 0 {
		return Layout{}, ErrNone
	}
	return l.Watched(home), nil
}

// Newest returns the other layout if it is a later one of the same history, and else l. The paths of l stay.
func (l Layout) Newest(other Layout) Layout {
	if other.Store != l.Store || !other.isLaterThan(l) || l.DivergesFrom(other) {
		return l
	}
	for _, f := range l.Folders {
		other = other.WithPath(f.ID, f.Path)
	}
	return other
}

// WithPath returns a layout in which a folder is at another path.
func (l Layout) WithPath(id, path string) Layout {
	l.Folders = append([]Folder(nil), l.Folders...)
	for i, f := range l.Folders {
		if f.ID == id {
			l.Folders[i].Path = path
		}
	}
	return l
}
