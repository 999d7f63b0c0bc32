package backupcmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/visible"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
)

// includedMessage is printed by backup --dry-run -v for each item that would be backed up.
type includedMessage struct {
	Item string `json:"item"` // its path
	cli.Path
	Type snapshot.Type `json:"type"` // of the item
	Size int64         `json:"size"` // in bytes
}

// MessageType implements cli.Message.
func (includedMessage) MessageType() string { return "included_item" }

// listPreview has a dry run list each item as the walk comes to it. A folder follows its content.
func listPreview(a *cli.App, b *backuprun.Backup) {
	b.Archive.Progress = func(e snapshot.Event) {
		name := visible.Name(e.Path)
		if e.Type == snapshot.Dir {
			name += "/"
		}
		switch {
		case e.Action == snapshot.Done && a.JSON:
			a.Emit(includedMessage{e.Path, cli.PathOf(e.Path), e.Type, e.Size})
		case e.Action == snapshot.Done:
			a.Printf("take  %s\n", name)
		case e.Action == snapshot.Excluded && a.JSON:
			a.Emit(excludedOf(e))
		case e.Action == snapshot.Excluded:
			a.Printf("skip  %s  (%s)\n", name, visible.Name(e.Reason))
		case e.Action == snapshot.Failed && !a.JSON: // JSON has its errors at the end
			a.Printf("fail  %s  (%v)\n", name, e.Err)
		}
	}
}

func excludedOf(e snapshot.Event) excludedMessage {
	return excludedMessage{e.Path, cli.PathOf(e.Path), e.Reason}
}
