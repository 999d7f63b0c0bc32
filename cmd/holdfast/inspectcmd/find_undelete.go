package inspectcmd

import (
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/vault/restore"
	"holdfast/vault/view/past"
)

// undeletedMessage is printed by find --deleted --target at its end.
type undeletedMessage struct {
	Target string `json:"target"`         // the folder that was written
	Files  int    `json:"files_restored"` // how many of the deleted files are in it
}

func (undeletedMessage) MessageType() string { return "undeleted" }

// checkNewFolder refuses a target that has something in it, so that no present file is replaced or mistaken for a lost one.
func checkNewFolder(target string) error {
	if target == "" || restore.EmptyFolder(target) {
		return nil
	}
	return exit.BadValue("target", errors.New("give a new or empty folder, and copy from there what you need"))
}

// writeGone restores each file from the snapshot that has its last version.
func (q *inquiry) writeGone(ctx context.Context, gone []past.Gone, target string) error {
	if q.found != nil {
		return exit.Usagef("--target needs the vault's nodes; from a copy or from disks, recover the snapshots that are listed")
	}
	files := make([]restore.File, 0, len(gone))
	for _, g := range gone {
		files = append(files, restore.File{Snapshot: g.Last, Path: g.Path})
	}
	written, err := restore.FromCatalog(q.session.Catalog).Files(ctx, files, target, q.failed)
	if err != nil {
		return fmt.Errorf("write the deleted files: %w", err)
	}
	q.Reportf(undeletedMessage{target, written}, "restored %d of %s into %s\n", written, prose.Plural(len(gone), "deleted file"), cli.FileName(target))
	return nil
}
