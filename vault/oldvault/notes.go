package oldvault

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/vault/local"
)

// NoteLimit is the size of the largest note of a move.
const NoteLimit = 4 << 20

// NoteDir returns the folder that has a note for each move.
func NoteDir(h local.Home) string { return filepath.Join(h.Dir, "moves") }

// Progress is what a move notes for other commands. An older program drops it, so its zero value promises nothing.
type Progress struct {
	KitShown bool     `json:"kit_shown,omitempty"` // that of the new vault
	Carried  *Carried `json:"carried,omitempty"`   // by the last pass that has ended

	Earlier []Earlier `json:"earlier,omitempty"` // from the notes that this one has replaced
}

// Move is the part of a move's note that other commands read.
type Move struct {
	Stage   string    `json:"stage"`
	Name    string    `json:"name"` // that jobs use, before the switch and after it
	Old     ident.CID `json:"old"`
	New     ident.CID `json:"new"`
	NewName string    `json:"new_name"` // until the switch
	OldName string    `json:"old_name"` // after it
	Progress
}

func (m Move) isFinished() bool { return m.Stage == "moved" }

// find passes over a damaged note, which the move itself reports.
func find(h local.Home, fits func(Move) bool) (Move, bool) {
	names, _ := fs.Glob(os.DirFS(NoteDir(h)), "*.json") // the pattern is valid
	for _, name := range names {
		var m Move
		text, err := local.ReadLimited(filepath.Join(NoteDir(h), name), NoteLimit)
		if err == nil && json.Unmarshal(text, &m) == nil && fits(m) {
			return m, true
		}
	}
	return Move{}, false
}

// Unfinished returns the move out of a vault whose new vault may take backups already.
//
// SPEC: No job writes to the new vault before its kit was shown.
func Unfinished(h local.Home, old ident.CID) (Move, bool) {
	return find(h, func(m Move) bool {
		if m.isFinished() || m.Old != old || !m.KitShown {
			return false
		}
		p, err := h.Load(m.NewName)
		return err == nil && p.Vault == m.New
	})
}

// Finished returns the move that has replaced a vault.
func Finished(h local.Home, old ident.CID) (Move, bool) {
	return find(h, func(m Move) bool { return m.isFinished() && m.Old == old })
}

// NameInJobs returns the name by which jobs and settings know a vault. That is its own, unless a move is filling it.
func NameInJobs(h local.Home, p local.Profile) string {
	if m, found := find(h, func(m Move) bool { return !m.isFinished() && m.New == p.Vault }); found {
		return m.Name
	}
	return p.Name
}
