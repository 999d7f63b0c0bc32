package inspectcmd

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/outfile"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

type dumpFlags struct {
	filter          catalog.Filter
	bucket          snaps.BucketFlags
	archive, target string
	overwrite       bool
}

func DumpCommand(a *cli.App) *cobra.Command {
	var f dumpFlags
	c := &cobra.Command{
		Use: "dump SNAP[:PATH] [PATH]", Short: "write one file, or a folder as tar or zip, to standard output",
		Args: func(c *cobra.Command, args []string) error {
			return cli.ArgCheck(cobra.RangeArgs(1, 2))(c, withRef(f.bucket, args))
		},
		Long: "Writes a file as it is, and a folder as an archive. Names in the archive begin below the path after the\n" +
			"colon: latest:/srv/shop has the folder's content, and latest /srv/shop has srv/shop with its content.",
		Example: "  holdfast dump latest:/shop.sql | psql shop\n  holdfast dump latest:/srv/shop > shop.tar\n  holdfast dump latest:/srv shop --archive zip --target shop.zip\n" +
			"  holdfast dump --bucket photos 2026/cat.jpg > cat.jpg",
		RunE: func(c *cobra.Command, args []string) error {
			switch args = withRef(f.bucket, args); {
			case a.JSON && !a.LikeRestic():
				return exit.Usagef("--json cannot be used with dump, which writes raw data; use holdfast restore SNAP:PATH --target DIR")
			case f.archive != "tar" && f.archive != "zip":
				return exit.BadValuef("archive", "%q is not tar or zip", f.archive)
			case f.target == "" && cli.Terminal(a.Out) && !a.LikeRestic():
				return errTerminal()
			case len(args) == 2 && strings.TrimSpace(args[1]) == "":
				return exit.Usagef("PATH is empty (is a shell variable not set?); for the whole snapshot, use /")
			}
			if err := cmp.Or(snaps.NeedPath(args[0]), f.bucket.Check(f.filter)); err != nil {
				return err
			}
			return dump(c.Context(), a, args[0], snaps.PathIn(path.Join(args[1:]...)), f)
		},
	}
	snaps.FilterFlags(c, &f.filter)
	f.bucket.Add(c)
	c.Flags().StringVarP(&f.archive, "archive", "a", "tar", "the `format` for a folder: tar, or zip, which has no ACLs, extended attributes, hard links or devices")
	c.Flags().StringVarP(&f.target, "target", "t", "", outfile.Help)
	outfile.AddOverwrite(c, &f.overwrite)
	return c
}

func errTerminal() error {
	return exit.Usagef("standard output is a terminal; redirect it to a file or a pipe")
}

// dump writes what is at a path below SNAP:PATH.
func dump(ctx context.Context, a *cli.App, arg, below string, f dumpFlags) error {
	ref, base := snaps.SplitRef(arg)
	f.bucket.Path = path.Join(base, below)
	v, done, err := view(ctx, a, ref, path.Join(base, below), f.filter, f.bucket)
	if err != nil {
		return err
	}
	defer done()
	base, at, err := spellBelow(ctx, v, base, below)
	if err != nil {
		return err
	}
	if err := v.refuseFlawed(ctx, ref, at); err != nil {
		return err
	}
	n, err := snapshot.Find(ctx, v, v.Snapshot.Info.Root, at)
	if err != nil {
		return snaps.NotInside(err, v.Snapshot)
	}
	file := outfile.File{App: a, Path: f.target, Overwrite: f.overwrite}
	file.IsSaved = func() bool {
		return n.Type == snapshot.File && v.vault.WouldReplace(ctx, v.Snapshot, v.Source, at, f.target)
	}
	write := func(w io.Writer) error { return snapshot.Dump(ctx, v, v.Snapshot.Info.Root, at, w) }
	if n.Type != snapshot.Dir && f.archive == "zip" {
		a.WarnNoEffect("archive", "a file is written as it is")
	}
	if n.Type == snapshot.Dir {
		if f.target == "" && cli.Terminal(a.Out) {
			return errTerminal()
		}
		restoring.TellUnread(a, v.Snapshot, at, restorer.Options{})
		name, seal := strings.TrimPrefix(at, base), ""
		if f.target != "" {
			file.IsSealed, seal = true, outfile.Seal(v.Snapshot.Title())
		}
		write = func(w io.Writer) error { return writeTar(ctx, v, n, name, seal, w) }
		if f.archive == "zip" {
			write = func(w io.Writer) error { return snapshot.Zip(ctx, v, n, name, seal, w) }
		}
	}
	if err := output(file, n.Size, write); err != nil {
		return err
	}
	return v.end()
}

// writeTar puts a seal into a block after the archive's end, where no program looks for files.
func writeTar(ctx context.Context, src snapshot.Source, dir *snapshot.Node, name, seal string, w io.Writer) error {
	const block = 512
	if err := snapshot.TarAs(ctx, src, dir, name, w); err != nil {
		return err
	}
	_, err := io.WriteString(w, strings.Repeat("\x00", (block-len(seal)%block)%block)+seal)
	return err
}

func output(file outfile.File, size int64, write func(io.Writer) error) error {
	buffered := func(to io.Writer) error {
		w := bufio.NewWriterSize(to, 256<<10)
		if err := write(w); err != nil {
			return err
		}
		return w.Flush()
	}
	if file.Path == "" {
		return buffered(file.App.Out)
	}
	return file.Write(size, buffered)
}
