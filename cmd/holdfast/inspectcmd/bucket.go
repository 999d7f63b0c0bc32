package inspectcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
	"holdfast/vault/buckets/bucketview"
)

// bucketFlags are what diff and history take for a bucket.
type bucketFlags struct {
	place, by string
	depth     int
	csv       bool
	groupings []string // the values of --by

	name, below string // below is empty, a prefix with its slash, or one key
}

func (f *bucketFlags) add(c *cobra.Command, groupings ...string) {
	f.groupings = groupings
	fl := c.Flags()
	fl.StringVar(&f.place, "bucket", "", "show the changes in this `NAME[/PREFIX/]`, in place of snapshots")
	fl.StringVar(&f.by, "by", "", "with --bucket: print sums for each `group`: "+strings.Join(groupings, ", "))
	fl.IntVar(&f.depth, "depth", 1, "with --bucket: print sums for prefixes of this many `levels`")
	fl.BoolVar(&f.csv, "csv", false, "with --bucket: print CSV for a spreadsheet")
}

// checkForm checks the number of arguments, and that the flags are all for snapshots or all for a bucket.
func (f *bucketFlags) checkForm(c *cobra.Command, args []string, ofSnapshots int) error {
	foreign, complaint := []string{"by", "depth", "csv", "key"}, "--%s needs --bucket NAME"
	if f.place != "" {
		foreign = []string{"device", "host", "path", "tag", "restore", "target", "overwrite"}
		complaint = "--%s is for snapshots, and cannot be used with --bucket"
	}
	if i := slices.IndexFunc(foreign, c.Flags().Changed); i >= 0 {
		return exit.Usagef(complaint, foreign[i])
	}
	if f.place != "" {
		return nil
	}
	return cli.Exactly(ofSnapshots)(c, args)
}

func (f *bucketFlags) read(a *cli.App, c *cobra.Command) error {
	f.name, f.below, _ = strings.Cut(strings.TrimPrefix(f.place, "s3://"), "/")
	deep := c.Flags().Changed("depth")
	if deep && f.by == "" {
		f.by = "prefix"
	}
	switch {
	case !bucket.ValidName(f.name) && !bucket.Internal(f.name):
		return exit.WithRemedy(fmt.Errorf("--bucket: %q is not the name of a bucket", f.name), exit.Usage,
			remedy.Stepf("%v shows the buckets", remedy.Command{"bucket", "list"}))
	case f.below != "" && !bucket.ValidKey(f.below):
		return exit.Usagef("a key or prefix has at most 1,024 bytes of UTF-8")
	case c.Flags().Changed("by") && !slices.Contains(f.groupings, f.by):
		return exit.BadValuef("by", "%q is not one of: %s", f.by, strings.Join(f.groupings, ", "))
	case f.depth < 0 || deep && f.by != "prefix":
		return exit.Usagef("--depth takes a number from 0 on, and only with --by prefix")
	case f.csv && a.JSON:
		return exit.Usagef("--csv and --json cannot be used together")
	}
	return nil
}

func (f bucketFlags) where() changes.Place { return changes.Below(f.name, f.below) }

func (f bucketFlags) oneKey() bool { return f.below != "" && !bucket.ValidPrefix(f.below) }

// grouping returns nil if single changes are wanted.
func (f bucketFlags) grouping() changes.Grouping {
	return map[string]changes.Grouping{
		"prefix": changes.ByPrefix(f.below, f.depth), "key": changes.ByAuthor,
		"minute": changes.ByPeriod(time.Minute), "hour": changes.ByPeriod(time.Hour), "day": changes.ByPeriod(24 * time.Hour),
	}[f.by]
}

// report opens the vault, and prints the changes that read finds. It needs no gateway.
func (f bucketFlags) report(ctx context.Context, a *cli.App, read func(changes.Source, *changeReport) (changes.Coverage, error)) error {
	return inquire(ctx, a, func(q *inquiry) (err error) {
		r := &changeReport{App: a, bucketFlags: f, group: f.grouping(), sums: changes.Sums{}}
		var known changes.Coverage
		a.Buffered(func() {
			err = bucketview.WithLedger(q.session.Replica, q.standing, func(l tablestore.Ledger, dir string) (err error) {
				known, err = read(changes.Source{Ledger: l, Dir: dir}, r)
				return err
			})
			if err == nil {
				r.printSums()
			}
		})
		if errors.As(err, new(*tablestore.TooEarlyError)) {
			return exit.WithHint(err, exit.Usage, "give another time")
		} else if err != nil {
			return gateways.Explain(err)
		}
		if r.conclude(known); !known.Complete {
			return snaps.StaleBucket(errors.New("the newest changes may be missing, since not all nodes have sent theirs, or the writer has stored garbage"))
		}
		return nil
	})
}
