package main

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/vault/past"
	"holdfast/vault/snapshot"
)

type historyFlags struct {
	pastFlags
	metadata bool
	version  int
	restore  restoreFlags
}

func historyCommand(a *app) *cobra.Command {
	var f historyFlags
	c := &cobra.Command{
		Use: "history PATH", Short: "list the versions of a file or folder, and restore one", GroupID: groupMerchant, Args: exactly(1),
		Long: "Lists the versions of PATH, oldest first, with the first time and the last snapshot in which each\n" +
			"was seen. A relative PATH begins at the working directory. Numbers depend on the snapshots that\n" +
			"are chosen, so give --restore the same flags; scripts should use holdfast restore SNAP:PATH.",
		Example: "  holdfast history /srv/shop/prices.csv\n  holdfast history /srv/shop/prices.csv --restore 2 --target /tmp/old",
		RunE: func(c *cobra.Command, args []string) error {
			at, err := historyPath(args[0])
			if err != nil {
				return err
			}
			f.restore.chosen = c.Flags().Changed("overwrite")
			if c.Flags().Changed("restore") || c.Flags().Changed("target") || f.restore.chosen {
				return a.restoreVersion(c.Context(), at, f)
			}
			return a.inquire(c.Context(), func(q *inquiry) error {
				all, err := q.versions(c.Context(), at, f)
				for _, v := range all {
					a.printVersion(at, v)
				}
				if err == nil {
					a.say("to get a version back, add --restore NUMBER --target DIR")
				}
				return err
			})
		},
	}
	f.add(c)
	fl := c.Flags()
	fl.BoolVar(&f.metadata, "metadata", false, "also count a change of mode, owner, time or attributes as a version")
	fl.IntVar(&f.version, "restore", 0, "restore the version with this `number`")
	fl.StringVarP(&f.restore.options.Target, "target", "t", "", "the folder to restore into")
	fl.StringVar(&f.restore.overwrite, "overwrite", "if-changed", overwriteHelp)
	return c
}

func historyPath(arg string) (string, error) {
	if arg == "" {
		return "", usagef("PATH is empty (is a shell variable not set?)")
	}
	if strings.HasPrefix(arg, "/") {
		return path.Clean(arg), nil
	}
	abs, err := filepath.Abs(arg)
	return snapshot.PathIn(abs), err
}

func (q *inquiry) versions(ctx context.Context, at string, f historyFlags) ([]*past.Version, error) {
	f.filter.Objects = true
	snaps, err := q.choose(ctx, f.pastFlags)
	if err != nil {
		return nil, err
	}
	all := q.reader.History(ctx, snaps, at, f.metadata)
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case len(all) == 0 && q.failure == nil:
		return nil, withHint(fmt.Errorf("%s was not found in %s", at, plural(len(snaps), "snapshot")), exitFailed, "holdfast find NAME searches all folders")
	}
	return all, q.incomplete()
}

// restoreVersion restores nothing if a snapshot is unreadable, since the numbers may have shifted.
func (a *app) restoreVersion(ctx context.Context, at string, f historyFlags) error {
	if f.version < 1 {
		return usagef("--restore needs the number of a version, from 1 on; holdfast history PATH lists them")
	}
	if err := f.restore.read(":" + at); err != nil {
		return err
	}
	var all []*past.Version
	err := a.inquire(ctx, func(q *inquiry) (err error) {
		all, err = q.versions(ctx, at, f)
		return err
	})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(v *past.Version) bool { return v.Number == f.version })
	if i < 0 {
		return withHint(fmt.Errorf("%s has no version %d", at, f.version), exitFailed, "leave out --restore and --target to list its versions")
	}
	return a.restore(ctx, all[i].Last.ID()+":"+at, f.restore)
}

func (a *app) printVersion(at string, v *past.Version) {
	if a.json {
		fields := map[string]any{}
		if pathField(fields, at); v.Node != nil {
			fields = a.entryJSON(at, v.Node)
			fields["version"] = v.Number
		}
		fields["message_type"], fields["deleted"], fields["snapshots_count"] = "version", v.Node == nil, v.Snapshots
		fields["snapshot"], fields["last_seen"] = v.Last.ID(), v.Last.When()
		fields["first_snapshot"], fields["first_seen"] = v.First.ID(), v.First.When()
		fields["device"], fields["hostname"] = v.Last.Device, v.Last.Info.Host
		a.emit(fields)
		return
	}
	number, what := "-", "deleted"
	if n := v.Node; n != nil {
		if number, what = strconv.Itoa(v.Number), string(n.Type); n.Type == snapshot.File {
			what = formatSize(n.Size)
		}
	}
	a.printf("%3s  %s  %.8s  %9s  in %s of device %s, host %s\n",
		number, v.First.When().Format(time.DateTime), v.Last.ID(), what, plural(v.Snapshots, "snapshot"), v.Last.Device, v.Last.Info.Host)
}
