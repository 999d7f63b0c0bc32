package backupcmd

import (
	"errors"
	"slices"
	"strings"

	"holdfast/app/backup"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
)

var (
	errUnread     = errors.New("some sources could not be read, and the snapshot was made without them")
	errAttributes = errors.New("saved, but some files lack some of their extended attributes, which could not be read")
)

// tellUnreadFile names what could not be read, missing data first, and sums up files that only lack
// attributes. Any of it ends a backup with exit code 3, named or not.
func tellUnreadFile(a *cli.App, s snapshot.Stats, list []snapshot.Unread) error {
	missing := s.Unread - s.Attributes
	var named int64
	var lacks *snapshot.Unread
	for _, u := range list {
		if !u.Attributes {
			named++
		} else if lacks == nil {
			lacks = &u
		}
		a.ReportErr(unreadMessageOf(u), func() {
			if !u.Attributes {
				a.WarnAs(messages.WarnUnread, "%s: %s", u.Path, u.Error)
			}
		})
	}
	if missing > named {
		a.WarnAs(messages.WarnUnread, "and %d more that could not be read", missing-named)
	}
	if lacks != nil {
		a.Annotate(func() {
			a.WarnAs(messages.WarnUnread, "%s saved without some extended attributes, such as %s: %s; the data is there", prose.Plural(int(s.Attributes), "file"), lacks.Path, lacks.Error)
		})
	}
	switch {
	case missing > 0:
		cause := notify.WithCause(errUnread, firstUnread(list))
		return backup.SourcesError{Err: exit.WithHint(cause, exit.Unread, unreadHint(list)), Paths: missingPaths(list)}
	case s.Unread > 0:
		return exit.WithHint(errAttributes, exit.Unread, "run the same command as root, or as the owner of the files")
	}
	return nil
}

func missingPaths(list []snapshot.Unread) (paths []string) {
	for _, u := range list {
		if !u.Attributes {
			paths = append(paths, string(u.Path))
		}
	}
	return paths
}

func unreadHint(list []snapshot.Unread) string {
	if slices.ContainsFunc(list, func(u snapshot.Unread) bool { return u.Error == stall.ErrNoAnswer.Error() }) {
		return "bring the mount back, or exclude it; then run the same command again"
	}
	return "bring them back or make them readable, and run the same command again"
}

// firstUnread names the first missing files for an alarm.
func firstUnread(list []snapshot.Unread) string {
	const most = 3
	var named []string
	for _, u := range list {
		if !u.Attributes && len(named) < most {
			named = append(named, prose.Cut(strings.ToValidUTF8(string(u.Path), "\uFFFD"), 200)+": "+prose.Cut(u.Error, 100))
		}
	}
	if len(named) == 0 {
		return ""
	}
	return "the first of them: " + strings.Join(named, " | ")
}

func unreadMessageOf(u snapshot.Unread) messages.Unread {
	path := cli.PathOf(string(u.Path))
	return messages.Unread{During: "archival", Item: path.Text, Path: path, Error: messages.UnreadCause{Message: u.Error}, Attributes: u.Attributes}
}

// tellChanged names what changed during a backup. None of it is a failure.
// Only a database is a warning: a log grows every night, and a quiet run must then stay quiet.
func tellChanged(a *cli.App, s snapshot.Stats, changed []snapshot.Failure) {
	for _, f := range changed {
		if f.Err != nil {
			a.WarnAs(messages.WarnInconsistent, "%s: this database is saved as a plain file, and may be inconsistent: %v", cli.FileName(f.Path), f.Err)
		} else {
			a.Say("%s: changed during the backup; it is saved as read, and may be inconsistent", cli.FileName(f.Path))
		}
	}
	if more := s.Changed - int64(len(changed)); more > 0 {
		a.Say("and %d more that changed during the backup", more)
	}
}

// tellTorn warns of the repositories, embedded databases and maildirs that never rested. That is no failure.
func tellTorn(a *cli.App, n archiver.Notes) {
	if len(n.Torn) > 0 {
		a.WarnAs(messages.WarnInconsistent, "%s kept changing during the backup, and may be inconsistent; to save one moment, give --read-from a file system snapshot",
			first(snaps.PathTexts(n.Torn), len(n.Torn)+n.TornMore))
	}
}

// tellVanished names what was removed during a backup. That is no failure.
func tellVanished(a *cli.App, s snapshot.Stats, n archiver.Notes) {
	if s.Vanished > 0 {
		names := snaps.PathTexts(n.Vanished)
		a.Say("%s removed during the backup, before being read%s", prose.Plural(int(s.Vanished), "item"), prose.Mark(len(names) > 0, ": "+first(names, int(s.Vanished))))
	}
	if n.NotListedAgain != nil {
		a.WarnAs(messages.WarnLeftOut, "files that were renamed during the backup may be missing, because its folders could not be listed again: %v", n.NotListedAgain)
	}
}
