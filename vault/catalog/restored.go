package catalog

import (
	"bytes"
	"context"

	"holdfast/snapshot"
	"holdfast/vault/local/statefile"
)

// This file holds the list of the losses that a restore on this machine has answered. Accepting one of them teaches nothing.

func (cat *Catalog) restoredFile() statefile.File {
	return statefile.Restored.In(cat.Home.VaultDir(cat.Profile.Name))
}

// NoteRestore says that a snapshot is being restored. A failure is ignored: the next backup finds the files too.
func (cat *Catalog) NoteRestore(ctx context.Context, snap Snapshot) {
	if cat.Profile.Name == "" || !snap.Link.CID.Defined() {
		return
	}
	last, _ := cat.LastBackup(ctx, snap.Link.Entry.Lane, snap.Link.Entry.Source)
	if len(last.Info.Losses) == 0 || last.Link.CID == snap.Link.CID {
		return
	}
	file := cat.restoredFile()
	list, _, _ := file.Load()
	for _, l := range last.Info.Losses {
		list = append(list, l.Before+"\n"...)
	}
	_ = file.Save(list[max(0, len(list)-file.Limit):])
}

// WasRestored reports whether this machine has restored an earlier snapshot of a source while a loss was open.
func (cat *Catalog) WasRestored(l snapshot.Loss) bool {
	list, _, _ := cat.restoredFile().Load()
	return bytes.Contains(list, []byte(l.Before))
}
