package cli

import "holdfast/internal/vault/keptkit"

// NoteKitFiles records that the command has written or read a kit in some files, so that backups leave them out.
// Execute calls it again without files, for a command that has only now put a vault on this machine. A machine without
// a vault keeps no trace.
func (a *App) NoteKitFiles(files ...string) {
	if a.outer != nil {
		a.outer.NoteKitFiles(files...)
		return
	}
	a.kitFiles = append(a.kitFiles, files...)
	if len(a.kitFiles) == 0 {
		return
	}
	h, err := Home()
	if err != nil {
		return
	}
	if names, _ := h.Names(); len(names) > 0 {
		_ = keptkit.NoteFiles(h, a.kitFiles...) // otherwise a backup knows only the kit's exact copies
		a.kitFiles = nil
	}
}
