package inspectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/errkind"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

// isFolderArg reports whether an argument of diff names something on a disk. What may be a snapshot is one.
func isFolderArg(arg string) bool {
	ref, _ := snaps.SplitRef(arg)
	if snapshot.IsAbsolute(arg) || strings.ContainsAny(ref, `/\`) {
		return true
	}
	if ref == catalog.Latest || strings.Trim(strings.ToLower(ref), "0123456789abcdef") == "" {
		return false
	}
	_, err := os.Lstat(arg)
	return err == nil
}

func (q *inquiry) diffFolder(ctx context.Context, arg string, to past.Folder, f catalog.Filter, metadata bool) error {
	to.Path = cli.Absolute(typed.WithHome(to.Path))
	if _, err := os.Stat(to.Path); err != nil {
		return errkind.With(errkind.NotFound, err)
	}
	from, err := q.sideFor(ctx, arg, to.Path, f)
	if err != nil {
		return err
	}
	snaps.TellUnmatchedChoices(ctx, q.session, f, q.Warn)
	q.warnOfMissing(from.Snapshot)
	unread := 0
	to.Check = q.session.Catalog.Profile.Keys.Check
	to.Unread = func(path string, err error) {
		unread++
		q.Warn("cannot compare %s: %v", cli.FileName(path), err)
	}
	var d past.Difference
	q.Buffered(func() {
		d, err = q.reader.DiffFolder(ctx, from, to, past.DiffOptions{Metadata: metadata, Changed: func(c past.Change) { printPathChange(q.App, c) }})
	})
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	q.Record(diffSummaryMessage{
		Source: from.Snapshot.ID(), Folder: to.Path, ChangedFiles: d.ChangedFiles, Complete: q.failure == nil && unread == 0,
		Added: diffCountsOf(d.Added, past.Usage{Plain: d.Added.Bytes}), Removed: diffCountsOf(d.Removed, past.Usage{Plain: d.Removed.Bytes}),
	})
	q.Say("from %.8s:%s to %s: %s", from.Snapshot.ID(), cli.FileName(from.Path), cli.FileName(to.Path), differenceText(d))
	if unread > 0 {
		err := fmt.Errorf("the result is incomplete: %s could not be read", prose.Plural(unread, "path"))
		return remedy.Fail(err, errkind.Incomplete, remedy.Stepf("compare as a user who may read all of %s", cli.FileName(to.Path)))
	}
	return nil
}

// sideFor finds what is compared with a folder. Without a path, that is the folder's own path if the snapshot has it.
// Otherwise the folder is the target of a restore, and has a path that was backed up below it.
func (q *inquiry) sideFor(ctx context.Context, arg, folder string, f catalog.Filter) (past.Side, error) {
	ref, path := snaps.SplitRef(arg)
	if strings.Contains(arg, ":") {
		s, err := q.opened(ctx, ref, path, f)
		return past.Side{Snapshot: s, Path: path}, err
	}
	path = snapshot.PathIn(folder)
	s, err := q.opened(ctx, ref, path, f)
	if err == nil && s.MayHold(path) {
		return past.Side{Snapshot: s, Path: path}, nil
	}
	if err != nil && !errors.Is(err, catalog.ErrNoSnapshot) {
		return past.Side{}, err
	}
	s, err = q.opened(ctx, ref, "/", f)
	if err != nil {
		return past.Side{}, err
	}
	example := "/"
	for _, given := range s.Info.Paths {
		example = snapshot.PathIn(string(given))
		if _, err := os.Lstat(folder + example); err == nil {
			return past.Side{Snapshot: s, Path: "/"}, nil
		}
	}
	err = fmt.Errorf("snapshot %.8s is of %s, and does not have %s", s.ID(), snaps.SourceText(s), cli.FileName(folder))
	command := remedy.Command{"diff", fmt.Sprintf("%.8s:%s", s.ID(), example), folder}
	return past.Side{}, remedy.Fail(err, errkind.NotFound, remedy.Stepf("name the path that the folder stands for: %v", command))
}
