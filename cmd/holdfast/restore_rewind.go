package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// readRewind checks --at and --from-trash.
func (f *restoreFlags) readRewind(arg string) error {
	ref, _ := splitRef(arg)
	switch {
	case f.at != "" && typed.Ref(ref) != catalog.Latest:
		return usagef("--at chooses the snapshot, so it works only with latest or latest:PATH, not with %q", ref)
	case f.fromTrash && f.options.DryRun:
		return usagef("--from-trash cannot be used with --dry-run: it undoes a deletion; holdfast trash list shows the trash")
	case !f.fromTrash && f.keys != keyFlags{}:
		return usagef("--key and --phrase-file are only for --from-trash")
	}
	return f.setTime(time.Now())
}

// setTime turns --at into the filter. A duration counts back from now.
func (f *restoreFlags) setTime(now time.Time) (err error) {
	if f.at == "" {
		return nil
	}
	if f.filter.At, err = typed.ParsePast(f.at, now); err != nil {
		return usagef("--at: %w", err)
	}
	return nil
}

// rewind prepares the choice of snapshots: the time of --at by the members' clocks, and the trash.
func (a *app) rewind(ctx context.Context, s *vault.Session, arg string, f *restoreFlags) error {
	if err := f.setTime(s.Options.Now()); err != nil || !f.fromTrash {
		return err
	}
	if !s.Rights().CanRead() {
		return errMayNotRead()
	}
	key, err := a.keyOf(s, f.keys)
	if err != nil {
		return err
	}
	entries, err := wantedInTrash(ctx, s, arg, *f)
	if err != nil || len(entries) == 0 {
		return err
	}
	back, err := s.Requests.TakeBack(ctx, entries, key)
	a.printTakenBack(back)
	return whoMayUndo(err)
}

// wantedInTrash returns the deleted snapshots that the restore would choose if they were listed.
func wantedInTrash(ctx context.Context, s *vault.Session, arg string, f restoreFlags) ([]ident.CID, error) {
	filter := f.filter
	filter.Also = map[ident.CID]bool{}
	for _, x := range s.Requests.Trash().List(ctx) {
		filter.Also[x.Entry] = true
	}
	chosen, err := choose(ctx, s, arg, filter, f.allHosts)
	var entries []ident.CID
	for _, snap := range chosen {
		if filter.Also[snap.Link.CID] {
			entries = append(entries, snap.Link.CID)
		}
	}
	if errors.Is(err, catalog.ErrNoSnapshot) {
		err = withHint(fmt.Errorf("with the trash: %w", err), exitFailed, "holdfast trash list shows what can still be brought back")
	}
	return entries, err
}

func choose(ctx context.Context, s *vault.Session, arg string, filter catalog.Filter, allHosts bool) ([]catalog.Snapshot, error) {
	if allHosts {
		newest, _, err := s.Catalog.Newest(ctx, filter)
		return newest, err
	}
	ref, sub := splitRef(arg)
	snap, err := toRead(ctx, s, ref, sub, filter)
	return []catalog.Snapshot{snap}, err
}
