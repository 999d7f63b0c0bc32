package inspectcmd

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

type historyFlags struct {
	pastFlags
	metadata bool
	version  int
	restore  restoring.Flags
	bucket   bucketFlags
	keys     []string
}

func HistoryCommand(a *cli.App) *cobra.Command {
	var f historyFlags
	c := &cobra.Command{
		Use: "history PATH", Short: "list and restore versions of a file, or list a bucket's changes", Args: cobra.ArbitraryArgs,
		Long: "Lists the versions of PATH, oldest first, with the first time and the last snapshot in which each\n" +
			"was seen. A relative PATH begins at the working directory. Numbers depend on the snapshots that\n" +
			"are chosen, so give --restore the same flags; scripts should use holdfast restore SNAP:PATH.\n\n" +
			"With --bucket, it lists each change of the last 7 days, or from --since on, with its time and its\n" +
			"access key. PATH is then an optional KEY or PREFIX/. A hostile gateway can lie about key and time.",
		Example: "  holdfast history /srv/shop/prices.csv\n  holdfast history /srv/shop/prices.csv --restore 2 --target /tmp/old\n" +
			"  holdfast history --bucket shops --since 2d --by key\n  holdfast history --bucket shops/12/ --key export --csv",
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.bucket.checkForm(c, args, 1); err != nil {
				return err
			}
			if f.bucket.place != "" {
				return f.bucket.history(a, c, args, f.keys)
			}
			at := args[0]
			if at == "" {
				return exit.Usagef("PATH is empty (is a shell variable not set?)")
			}
			if c.Flags().Changed("restore") || c.Flags().Changed("target") || f.restore.HasOverwrite() {
				return restoreVersion(c.Context(), a, at, f)
			}
			return inquire(c.Context(), a, func(q *inquiry) error {
				reader, examiner := q.reader.SharedWith(q.examiner())
				q.reader = reader
				all, err := q.versions(c.Context(), at, f)
				for _, v := range all {
					printVersion(a, v, catalog.KindsOf(examiner.Flaws(c.Context(), *v.Last, v.Path, restorer.Options{})))
				}
				if err == nil {
					a.Say("to get a version back, add --restore NUMBER --target DIR")
				}
				return err
			})
		},
	}
	f.add(c)
	f.bucket.add(c, "key", "prefix", "minute", "hour", "day")
	fl := c.Flags()
	fl.StringArrayVar(&f.keys, "key", nil, "with --bucket: only the changes by the access key with this `ID` or name; can be repeated")
	fl.BoolVar(&f.metadata, "metadata", false, "also count a change of mode, owner, time or attributes as a version")
	fl.IntVar(&f.version, "restore", 0, "restore the version with this `number`")
	fl.StringVarP(&f.restore.Options.Target, "target", "t", "", restoring.TargetHelp)
	f.restore.OverwriteFlags(fl)
	return c
}

// historyPath reads PATH, also in the forms SNAP:PATH of find and HOST:PATH of stats. A host narrows the snapshots.
func historyPath(arg string, all []catalog.Snapshot) (string, []catalog.Snapshot, error) {
	if before, at, ok := strings.Cut(arg, ":"); ok && !snapshot.IsAbsolute(arg) && snapshot.IsAbsolute(at) {
		ofHost := slices.DeleteFunc(slices.Clone(all), func(s catalog.Snapshot) bool { return !typed.HasName([]string{before}, s.Info.Host) })
		if len(ofHost) > 0 {
			return snaps.PathIn(at), ofHost, nil
		}
		if _, err := catalog.Named(all, before); err == nil || typed.Ref(before) == catalog.Latest {
			arg = at
		}
	}
	if snapshot.IsAbsolute(arg) {
		return snaps.PathIn(arg), all, nil
	}
	abs, err := filepath.Abs(arg)
	return snapshot.PathIn(abs), all, err
}

func (q *inquiry) versions(ctx context.Context, arg string, f historyFlags) ([]*past.Version, error) {
	f.filter.Objects = true
	snaps, err := q.choose(ctx, f.pastFlags)
	if err != nil {
		return nil, err
	}
	at, snaps, err := historyPath(arg, snaps)
	if err != nil {
		return nil, err
	}
	all := q.reader.History(ctx, snaps, at, f.metadata)
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case len(all) == 0:
		return nil, q.absent(at, len(snaps))
	}
	return all, q.incomplete()
}

// absent returns the error for a path that none of the searched snapshots has shown.
func (q *inquiry) absent(path string, searched int) error {
	switch {
	case q.session != nil && q.session.Replica.Doubt() != nil:
		return poll.Absent(path, snapshot.ErrNotFound, q.session.Replica.Doubt())
	case q.failure != nil:
		return q.incomplete()
	}
	return exit.WithRemedy(fmt.Errorf("%s was not found in %s", path, prose.Plural(searched, "snapshot")), exit.Failed,
		remedy.Stepf("it may never have been backed up; %v searches all folders", remedy.Command{"find", "NAME"}))
}

// restoreVersion restores nothing if a snapshot is unreadable, since the numbers may have shifted.
func restoreVersion(ctx context.Context, a *cli.App, at string, f historyFlags) error {
	if f.version < 1 {
		return exit.Usagef("--restore needs the number of a version, from 1 on; holdfast history PATH lists them")
	}
	if err := f.restore.Read(":" + at); err != nil {
		return err
	}
	var all []*past.Version
	err := inquire(ctx, a, func(q *inquiry) (err error) {
		all, err = q.versions(ctx, at, f)
		return err
	})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(v *past.Version) bool { return v.Number == f.version })
	if i < 0 {
		return exit.WithHint(fmt.Errorf("%s has no version %d", at, f.version), exit.Failed, "leave out --restore and --target to list its versions")
	}
	f.restore.OneVersion = true
	return restoring.Restore(ctx, a, all[i].Last.ID()+":"+all[i].Path, f.restore)
}

// versionMessage is printed by history for each version, and for each time that the path was deleted.
type versionMessage struct {
	cli.Path
	*entry
	Version       int      `json:"version,omitempty"`   // the number for --restore
	Deleted       bool     `json:"deleted"`             // the path did not exist in these snapshots
	Snapshots     int      `json:"snapshots_count"`     // that have this version
	FirstSnapshot string   `json:"first_snapshot"`      // the ID of the first of them
	FirstSeen     cli.Time `json:"first_seen,omitzero"` // its time
	Snapshot      string   `json:"snapshot"`            // the last one that has this version
	LastSeen      cli.Time `json:"last_seen,omitzero"`  // the time of the last of them
	Device        string   `json:"device"`              // the name of the device that made them
	Hostname      string   `json:"hostname"`

	Flaws []catalog.FlawKind `json:"flaws,omitempty"` // of that snapshot at this path: loss, missing_disk or torn_database
}

func (versionMessage) MessageType() string { return "version" }

func printVersion(a *cli.App, v *past.Version, flaws []catalog.FlawKind) {
	a.ReportFunc(func() cli.Message {
		m := versionMessage{
			Path: cli.PathOf(v.Path), Version: v.Number, Deleted: v.Node == nil, Snapshots: v.Snapshots, Device: v.Last.Device, Hostname: v.Last.Info.Host,
			FirstSnapshot: v.First.ID(), FirstSeen: cli.Time(v.First.When()), Snapshot: v.Last.ID(), LastSeen: cli.Time(v.Last.When()), Flaws: flaws,
		}
		if v.Node != nil {
			m.entry = new(entryOf(a, v.Node))
		}
		return m
	}, func() {
		number, what := "-", "deleted"
		if n := v.Node; n != nil {
			number, what = strconv.Itoa(v.Number), string(n.Type)
			if n.Type == snapshot.File {
				what = prose.FormatSize(n.Size)
			}
		}
		whose := v.Last.Info.Host
		if v.Last.Device != whose { // a device can give its snapshots any host
			whose += ", device " + v.Last.Device
		}
		a.Printf("%3s  %s  %.8s  %9s  in %s of %s%s\n", number, snaps.TimeText(a, v.First.When()), v.Last.ID(), what, prose.Plural(v.Snapshots, "snapshot"), whose, snaps.FlawMarks(flaws))
	})
}
