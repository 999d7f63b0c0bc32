package logstore

// This file holds the rule that keeps programs up to 1.2.0 from serving a volume whose logs they would overlook.
//
// SPEC: The guard is durable before a file with a gap is made, and is removed only when no such file is left.

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/format/logs"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
)

// guardText is for the operator, to whom an older program names this file.
const guardText = "The logs here need holdfast 1.3 or later. Do not delete this file: an older version would lose their writes.\n"

func (l *lane) guardPath() string { return filepath.Join(filepath.Dir(l.dir), logs.GuardName) }

func (l *lane) guard() error {
	if l.guarded {
		return nil
	}
	if err := l.mark(l.guardPath()); err != nil {
		return err
	}
	_ = linkguard.WriteFile(l.guardPath(), []byte(guardText), 0o600) // an empty guard serves too
	l.guarded = true
	return nil
}

// Stop makes the folder fit for older programs, unless a log with a gap is still open. No other call may run beside it.
func (s *Store) Stop(ctx context.Context) error {
	lanes := slices.DeleteFunc(s.lanes(ident.CID{}), func(l *lane) bool {
		_, err := os.Lstat(l.guardPath())
		return err != nil
	})
	if slices.ContainsFunc(lanes, (*lane).hasOpenGap) {
		return nil
	}
	for _, l := range lanes {
		if err := l.removeGaps(ctx); err != nil {
			return err
		}
	}
	for _, l := range lanes {
		l.guarded = false
		if err := linkguard.Remove(l.guardPath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func (e *entry) hasGap() bool { return e.layout.Gap > 0 && !e.inShard() }

// hasOpenGap reports whether a log with a gap may still grow.
//
// SPEC: The fence of its epoch closes a log too, such as one that a crash has torn.
func (l *lane) hasOpenGap() bool {
	return slices.ContainsFunc(l.entries, func(e *entry) bool { return e.hasGap() && len(e.closings) == 0 && e.name.Epoch > l.fenced })
}

// removeGaps rewrites the closed logs that no certified segment covers yet. It also makes earlier removals durable.
func (l *lane) removeGaps(ctx context.Context) error {
	if err := l.root(); err != nil {
		return err
	}
	for _, e := range l.entries {
		if !e.hasGap() {
			continue
		}
		if err := l.removeGap(ctx, e); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(l.dir)
}

// removeGap leaves both files if it is interrupted. The next start keeps one.
func (l *lane) removeGap(ctx context.Context, e *entry) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	log, err := l.open(ctx, e)
	if err != nil {
		return err
	}
	temp, err := linkguard.CreateTemp(l.dir, tempPrefix)
	if err != nil {
		return errors.Join(err, log.Close())
	}
	defer linkguard.Remove(temp.Name()) // or the next Open does
	if err := errors.Join(log.Copy(temp, 0, log.Size), log.Close(), temp.Sync(), temp.Close()); err != nil {
		return err
	}
	withGap, to := e.fileName(), *e
	to.layout, to.digest = logs.Layout{}, nil
	if err := errors.Join(linkguard.Rename(temp.Name(), l.path(to.fileName())), atomicfile.SyncDir(l.dir)); err != nil {
		return err
	}
	l.set(e, to)
	return l.remove(withGap)
}
