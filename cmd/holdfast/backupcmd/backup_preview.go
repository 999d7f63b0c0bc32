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
		switch e.Action {
		case snapshot.Done:
			a.Reportf(includedMessage{e.Path, cli.PathOf(e.Path), e.Type, e.Size}, "take  %s\n", name)
		case snapshot.Excluded:
			a.Reportf(excludedOf(e), "skip  %s  (%s)\n", name, visible.Name(e.Reason))
		case snapshot.Failed: // JSON has its errors at the end
			a.Annotatef("fail  %s  (%v)\n", name, e.Err)
		}
	}
}

func excludedOf(e snapshot.Event) excludedMessage {
	return excludedMessage{e.Path, cli.PathOf(e.Path), e.Reason}
}
