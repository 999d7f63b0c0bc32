package backupcmd

import (
	"holdfast/app/backup"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
)

// events keeps what a backup emits until its progress bars have gone.
type events struct {
	warnings []remedy.Remedy
	stalled  []string
}

func (e *events) add(event backup.Event) {
	switch event := event.(type) {
	case backup.Warning:
		e.warnings = append(e.warnings, event.Text)
	case backup.Stalled:
		e.stalled = append(e.stalled, event.Path)
	}
}

func (e *events) tellWarnings(a *cli.App) {
	for _, text := range e.warnings {
		a.Warn("%v", text)
	}
}

// tellStalled names the mounts that did not answer. It is for a backup that has ended without a list of what is unread.
func (e *events) tellStalled(a *cli.App) {
	for _, path := range e.stalled {
		a.WarnAs(messages.WarnUnread, "the mount at %s does not answer", cli.FileName(path))
	}
}

// tellNewKeys is a warning, so that a quiet run shows it too. It comes once for each path.
//
// SPEC: The first backup that leaves out a path for that reason names it.
func tellNewKeys(a *cli.App, paths []string) {
	if len(paths) == 0 {
		return
	}
	var names []string
	for _, path := range paths {
		names = append(names, visible.Name(path))
	}
	a.WarnAs(messages.WarnLeftOut, "secret keys and the recovery kit are left out of this and later backups: %s; %v says whether an earlier snapshot has the kit",
		first(names, len(names)), remedy.Command{"doctor"})
}

func tellFindings(a *cli.App, all []backup.Finding) {
	for _, f := range all {
		if f.LeftOut {
			a.WarnAs(messages.WarnLeftOut, "%v", f.Text)
		} else {
			a.Warn("%v", f.Text)
		}
	}
}

// tellLateStalls names the mounts that have stopped answering after all their files were read.
func tellLateStalls(a *cli.App, r backuprun.Result) {
	if r.Snapshot.Stats.Unread > 0 {
		return
	}
	for _, path := range r.Notes.Stalled {
		a.WarnAs(messages.WarnUnread, "the mount at %s has stopped answering; files that were renamed there during the backup may be missing", cli.FileName(path))
	}
}

// isUnread reports whether a path is named as unread, which says more than that it holds no files.
func isUnread(path []byte, unread []snapshot.Unread) bool {
	for _, u := range unread {
		if !u.Attributes && string(u.Path) == snapshot.PathIn(string(path)) {
			return true
		}
	}
	return false
}
