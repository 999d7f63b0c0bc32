package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
	"holdfast/vault/snapshot"
)

func lsCommand(a *app) *cobra.Command {
	var f catalog.Filter
	var long bool
	c := &cobra.Command{
		Use: "ls SNAP [PATH]", Short: "list the files in a snapshot", GroupID: groupMerchant, Args: between(1, 2),
		Example: "  holdfast ls latest\n  holdfast ls 9e07c1aa /srv/shop --long",
		RunE: func(c *cobra.Command, args []string) error {
			ref, sub := splitRef(args[0])
			if len(args) == 2 {
				sub = args[1]
			}
			v, done, err := a.view(c.Context(), ref, sub, f)
			if err != nil {
				return err
			}
			defer done()
			if a.json {
				a.emit(snapshotJSON(v.Snapshot))
			}
			err = snapshot.Walk(c.Context(), v, v.Snapshot.Info.Root, sub, func(path string, n *snapshot.Node) error {
				a.printNodeLine(path, n, long)
				return nil
			})
			return a.written(notInside(err, v.Snapshot), "free disk space and run the same command again")
		},
	}
	filterFlags(c, &f)
	c.Flags().BoolVarP(&long, "long", "l", false, "show mode, owner, size and time")
	return c
}

// splitRef parts SNAP:PATH. SNAP comes as the catalog reads it, so that Latest is latest everywhere.
func splitRef(arg string) (ref, sub string) {
	ref, sub, _ = strings.Cut(arg, ":")
	return typed.Ref(ref), path.Clean("/" + sub)
}

// needPath refuses SNAP: with nothing behind the colon, as of a variable that is not set: all of
// the snapshot would be written where a part of it is meant.
func needPath(arg string) error {
	if ref, sub, colon := strings.Cut(arg, ":"); colon && strings.TrimSpace(sub) == "" {
		return usagef("%q has no path after the colon; for the whole snapshot, use %s or %s:/", arg, ref, ref)
	}
	return nil
}

// toRead finds the snapshot that a command reads, to get at the path sub in it.
func toRead(ctx context.Context, s *vault.Session, ref, sub string, f catalog.Filter) (catalog.Snapshot, error) {
	if !s.Rights().CanRead() {
		return catalog.Snapshot{}, errMayNotRead()
	}
	f.Holds = sub
	snap, err := s.Catalog.Resolve(ctx, ref, f)
	if errors.Is(err, catalog.ErrNoSnapshot) {
		if none := s.Catalog.Unmatched(ctx, f); len(none) > 0 {
			err = fmt.Errorf("%w; no snapshot has %s", err, strings.Join(none, " or "))
		}
	}
	return snap, err
}

// notInside says what a snapshot holds if a path is not in it.
func notInside(err error, snap catalog.Snapshot) error {
	if !errors.Is(err, snapshot.ErrNotFound) {
		return err
	}
	return withHint(err, exitFailed, fmt.Sprintf("snapshot %s holds %s; holdfast snapshots lists the others, and --path chooses among them", snap.ID()[:8], sourceText(snap)))
}

func errMayNotRead() error {
	return fmt.Errorf("%w: it can add backups but not read them", replica.ErrNoRight)
}

// view opens a snapshot for reading what is at sub. The function that it returns closes everything.
func (a *app) view(ctx context.Context, ref, sub string, f catalog.Filter) (*catalog.View, func(), error) {
	s, _, err := a.syncedToRead(ctx)
	if err != nil {
		return nil, nil, err
	}
	snap, err := toRead(ctx, s, ref, sub, f)
	if err == nil && ref == catalog.Latest && (sub == "/" || !snap.Holds(sub)) && len(f.Paths) == 0 {
		a.tellOthers(ctx, s, snap)
	}
	if err == nil {
		var v *catalog.View
		if v, err = s.Catalog.Read(ctx, snap, nil); err == nil {
			return v, func() { v.Close(); s.Close() }, nil
		}
	}
	s.Close()
	return nil, nil, err
}

func (a *app) printNodeLine(path string, n *snapshot.Node, long bool) {
	if a.json {
		fields := map[string]any{
			"message_type": "node", "struct_type": "node", "name": strings.ToValidUTF8(string(n.Name), "\uFFFD"), "type": string(n.Type),
			"size": n.Size, "mode": n.Mode, "permissions": modeText(n), "uid": n.UID, "gid": n.GID, "mtime": n.MTime.Time(),
		}
		if len(n.Target) > 0 {
			fields["linktarget"] = strings.ToValidUTF8(string(n.Target), "\uFFFD")
		}
		pathField(fields, path)
		a.emit(fields)
		return
	}
	if !long {
		a.printf("%s\n", fileName(path))
		return
	}
	target := ""
	if n.Type == snapshot.Symlink {
		target = " -> " + string(n.Target)
	}
	a.printf("%s %5d %5d %12d %s %s%s\n", modeText(n), n.UID, n.GID, n.Size, n.MTime.Time().Format(time.DateTime), fileName(path), fileName(target))
}

// modeText is what `ls -l` prints.
func modeText(n *snapshot.Node) string {
	kinds := map[snapshot.Type]byte{snapshot.Dir: 'd', snapshot.Symlink: 'l', snapshot.Fifo: 'p', snapshot.Socket: 's', snapshot.Char: 'c', snapshot.Block: 'b'}
	kind, ok := kinds[n.Type]
	if !ok {
		kind = '-'
	}
	return fmt.Sprintf("%c%s", kind, fs.FileMode(n.Mode & 0o777).String()[1:])
}
