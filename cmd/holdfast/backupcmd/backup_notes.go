package backupcmd

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/snapshot/archiver"
)

// tellNotes says what a backup has left out, and which rules have left out nothing.
func tellNotes(a *cli.App, n archiver.Notes) {
	if len(n.Mounts) > 0 {
		all := len(n.Mounts) + n.More
		a.Say("--one-file-system has left out %s: %s", prose.Plural(all, "mount"), first(snaps.PathTexts(n.Mounts), all))
	}
	if len(n.Backups) > 0 {
		a.Say("left out the backups that this machine stores in: %s", first(snaps.PathTexts(n.Backups), len(n.Backups)))
	}
	if len(n.NamedBackups) > 0 {
		a.Warn("this machine stores backups in %s, and they were backed up too because that folder is a source; if this is repeated, they can grow without end",
			first(snaps.PathTexts(n.NamedBackups), len(n.NamedBackups)))
	}
	if len(n.Kernel) > 0 {
		a.Say("left out the system's own file systems: %s", first(snaps.PathTexts(n.Kernel), len(n.Kernel)+n.KernelMore))
	}
	if len(n.ReadLive) > 0 {
		a.Say("read live, because the snapshot does not show these mounts: %s", first(snaps.PathTexts(n.ReadLive), len(n.ReadLive)+n.ReadLiveMore))
	}
	if len(n.Unshown) > 0 {
		a.WarnAs(messages.WarnLeftOut, "not backed up, because the snapshot has no folder for these mounts: %s; add them to the paths, or exclude them",
			first(snaps.PathTexts(n.Unshown), len(n.Unshown)+n.UnshownMore))
	}
	if len(n.Mixed) > 0 {
		all := len(n.Mixed) + n.MixedMore
		a.Say("%s changed during the backup, and may mix earlier and later files: %s", prose.Plural(all, "folder"), first(snaps.PathTexts(n.Mixed), all))
	}
	if len(n.Closed) > 0 {
		a.Say("left out what only root can read: %s", first(snaps.PathTexts(n.Closed), len(n.Closed)))
	}
	if len(n.Narrowed) > 0 {
		a.Warn("stored without the permissions of group and others, because another user's link leads into a private folder: %s; "+
			"if you trust that link, give it to root with chown -h root LINK", first(snaps.PathTexts(n.Narrowed), len(n.Narrowed)))
	}
	if n.Ignored > 0 {
		a.Say("ignore files have left out %s", prose.Plural(int(n.Ignored), "path"))
	}
	for _, f := range n.NotApplied {
		a.Warn("the ignore file %s cannot be used, so the backup takes what it may list: %v", visible.Name(f.Path), f.Err)
	}
	if len(n.Unmatched) > 0 {
		a.Say("%s matched nothing: %s", prose.Plural(len(n.Unmatched), "pattern"), first(n.Unmatched, len(n.Unmatched)))
	}
	if slices.ContainsFunc(n.Unmatched, func(p string) bool { return strings.HasPrefix(p, "!") }) {
		a.Say("a ! pattern cancels only patterns before it, and nothing inside an excluded folder")
	}
}

// first names the first few of all.
func first(names []string, all int) string {
	const most = 10
	names = names[:min(most, len(names))]
	if more := all - len(names); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), more)
	}
	return strings.Join(names, ", ")
}
