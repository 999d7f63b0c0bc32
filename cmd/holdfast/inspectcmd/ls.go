package inspectcmd

import (
	"cmp"
	"context"
	"errors"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

type lsFlags struct {
	filter                         catalog.Filter
	bucket                         snaps.BucketFlags
	style                          nodeStyle
	sort                           string
	order                          past.Order
	reverse, tree, ncdu, recursive bool
}

// lsSnapshotMessage is printed by ls before the entries of a snapshot.
type lsSnapshotMessage struct {
	snaps.Message
	StructType string `json:"struct_type"` // always snapshot
}

func LsCommand(a *cli.App, remains snaps.Remains) *cobra.Command {
	var f lsFlags
	c := &cobra.Command{
		Use: "ls SNAP [PATH...]", Short: "list the files in a snapshot or bucket",
		Args: func(c *cobra.Command, args []string) error {
			return cli.ArgCheck(cobra.MinimumNArgs(1))(c, withRef(f.bucket, args))
		},
		Example: "  holdfast ls latest\n  holdfast ls 9e07c1aa /srv/shop --long\n  holdfast ls latest /srv/shop --tree --long --sort size --reverse\n  holdfast ls --bucket photos 2026\n" +
			"  holdfast ls latest /srv/shop --offsite /media/usb-monday --phrase-file kit.txt",
		RunE: func(c *cobra.Command, args []string) (err error) {
			args = withRef(f.bucket, args)
			if err := f.bucket.Check(f.filter); err != nil {
				return err
			}
			if f.order, err = past.ParseOrder(f.sort); err != nil {
				return exit.BadValue("sort", err)
			}
			if f.ncdu && (a.JSON || f.tree) {
				return exit.Usagef("--ncdu cannot be used with --json or --tree")
			}
			if a.LikeRestic() && !c.Flags().Changed("recursive") {
				f.recursive = len(args) == 1 || f.tree
			}
			return remains.Read(c, func(ctx context.Context, found snaps.Found) error { return ls(ctx, a, found, args, f) })
		},
	}
	snaps.FilterFlags(c, &f.filter)
	f.style.add(c)
	f.bucket.Add(c)
	remains.AddFlags(c)
	fl := c.Flags()
	fl.StringVarP(&f.sort, "sort", "s", "name", "sort by name, size, time, ctime or extension")
	fl.BoolVar(&f.reverse, "reverse", false, "reverse the order")
	fl.BoolVar(&f.tree, "tree", false, "draw a tree, in which a folder has the size of the files listed below it")
	fl.BoolVar(&f.ncdu, "ncdu", false, "write an export for ncdu -f -")
	fl.BoolVar(&f.recursive, "recursive", true, "also list what is in subfolders")
	return c
}

// ls takes SNAP and the paths. It reads the vault's nodes if found is nil.
func ls(ctx context.Context, a *cli.App, found snaps.Found, args []string, f lsFlags) error {
	ref, sub := snaps.SplitRef(args[0])
	base, paths := "/", args[1:]
	if a.LikeRestic() { // restic takes SNAP:PATH for the root
		base, sub = sub, "/"
	}
	if len(paths) == 0 {
		paths = []string{sub}
	}
	if len(paths) == 1 {
		f.bucket.Path = path.Join(base, snaps.PathIn(paths[0]))
	}
	v, done, err := f.view(ctx, a, found, ref, path.Join(base, snaps.PathIn(paths[0])))
	if err != nil {
		return err
	}
	defer done()
	if f.bucket.Name == "" {
		a.Record(lsSnapshotMessage{snaps.MessageOf(v.Snapshot), "snapshot"})
	}
	list := past.List{Tree: f.tree || f.ncdu}
	add := list.Add
	if !list.Tree && !f.reverse && f.sort == "name" {
		add = func(at string, n *snapshot.Node) error { printEntry(a, at, n, f.style); return nil }
	}
	a.Buffered(func() {
		for _, from := range paths {
			failed := f.walk(ctx, v, base, snaps.PathIn(from), add)
			if found != nil {
				failed = found.NotInside(ctx, failed, v.Snapshot, path.Join(base, snaps.PathIn(from)))
			}
			if err != nil && errors.Is(failed, snapshot.ErrNotFound) {
				a.Warn("%v", failed)
			}
			err = cmp.Or(err, failed)
		}
		if errors.Is(err, past.ErrLongList) {
			err = exit.WithRemedy(err, exit.Failed, remedy.Stepf("list one folder at a time, or use %v", remedy.Command{"find", "*", "--min-size", "SIZE"}))
		} else if ctx.Err() == nil {
			printList(a, list.Sorted(f.order, f.reverse), v.Snapshot, f)
		}
	})
	if found == nil {
		err = snaps.NotInside(err, v.Snapshot)
	}
	return a.Written(cmp.Or(err, v.end()), remedy.Stepf("free disk space and run the same command again"))
}

func (f lsFlags) view(ctx context.Context, a *cli.App, found snaps.Found, ref, sub string) (opened, func(), error) {
	if found == nil {
		return view(ctx, a, ref, sub, f.filter, f.bucket)
	}
	f.filter.Holds = sub
	snap, err := found.Resolve(ctx, ref, f.filter)
	if err != nil {
		return opened{}, nil, err
	}
	data := found.Open(ctx, snap, sub)
	return opened{Source: data, Snapshot: snap, examiner: found.Examiner()}, data.Close, nil
}

// walk passes what is at a path below base to add, without base in its names.
func (f lsFlags) walk(ctx context.Context, v opened, base, below string, add func(string, *snapshot.Node) error) error {
	base, from, err := spellBelow(ctx, v, base, below)
	if err != nil {
		return err
	}
	return snapshot.Walk(ctx, v, v.Snapshot.Info.Root, from, func(at string, n *snapshot.Node) error {
		if at == base && n.Type == snapshot.Dir {
			return nil
		}
		err := add(cmp.Or(strings.TrimPrefix(at, base), at), n)
		if err == nil && !f.recursive && n.Type == snapshot.Dir && at != from {
			return snapshot.SkipDir
		}
		return err
	})
}

func printList(a *cli.App, entries []*past.Entry, s catalog.Snapshot, f lsFlags) {
	if f.ncdu {
		a.Printf(`[1,2,{"progname":"holdfast","timestamp":%d},[{"name":"/"}`, s.When().Unix())
		printNcdu(a, entries)
		a.Printf("]]\n")
		return
	}
	for _, e := range entries {
		printEntry(a, e.Path, e.Node, f.style)
		printBranches(a, e.Children, "", f.style)
	}
}

// spellBelow returns a typed folder, without a slash at its end, and a path below it, as the snapshot spells them.
func spellBelow(ctx context.Context, v opened, folder, below string) (base, at string, err error) {
	if base, err = v.Snapshot.Info.Spell(ctx, v, folder); err == nil {
		at, err = v.Snapshot.Info.Spell(ctx, v, path.Join(base, below))
	}
	return strings.TrimSuffix(base, "/"), at, err
}
