package bucketcmd

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/column"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway/bucketpast"
	"holdfast/health/lossalarm"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/snapshot/dblog"
)

// maxPrefixBytes limits a list of prefixes, which reaches the gateway in one message.
const maxPrefixBytes = 32 << 20

func (r *rewind) addFlags(c *cobra.Command) {
	fl := c.Flags()
	fl.StringVar(&r.to, "to", "", "a `time`, such as '2026-03-01 14:30:00', or a duration before now, such as 2h")
	fl.StringVar(&r.since, "since", "", "in place of --to: undo only the changes from this `time` on, and keep all others")
	fl.StringVar(&r.until, "until", "", "with --since: only the changes up to the end of this `time` (default: now); with --missing --reopen: when the objects were missing")
	fl.StringArrayVar(&r.keys, "key", nil, "with --since: only the changes by the access key with this `ID` or name; can be repeated")
	fl.BoolVar(&r.Missing, "missing", false, "only bring back objects that are missing now, and change no other")
	fl.BoolVar(&r.Reopen, "reopen", false, "only give back the access that this rewind has left closed, and change no content")
	fl.StringVar(&r.listFile, "prefixes", "", "a `file` with one BUCKET/PREFIX/ on each line, or - for standard input")
	fl.BoolVar(&r.List, "list", false, "name each object that changes")
	fl.BoolVar(&r.yes, "yes", false, "do not ask for confirmation")
	fl.BoolVarP(&r.dry, "dry-run", "n", false, "only show what would change")
	fl.BoolVar(&r.DropLocked, "drop-locked", false, "also remove versions that are locked now; holds keep their data")
	fl.BoolVar(&r.Expose, "allow-exposure", false, "bring objects back although the bucket's settings stay, and are more open than then")
	fl.BoolVar(&r.Incomplete, "allow-incomplete", false, "go on although nodes that may have writes from before that time do not answer")
}

// read turns what was typed into the request.
func (r *rewind) read(a *cli.App, arg string) (err error) {
	if r.name, r.prefix, err = bucketAndPrefix(arg); err != nil {
		return err
	}
	r.Bucket = r.name + prose.Mark(r.prefix != "", "/"+r.prefix)
	if err := r.readTimes(a.Clock()); err != nil {
		return err
	}
	if database, isLog := dblog.DatabaseOf(r.name); isLog {
		at := "TIME"
		if !r.To.IsZero() {
			at = r.To.Format(time.RFC3339)
		}
		return exit.WithRemedy(fmt.Errorf("bucket %s %w", r.name, bucketpast.ErrLog), exit.Usage,
			remedy.Stepf("restore the database instead, which also finds deleted records: %v", lossalarm.RestoreDatabase(database).With("--at", at)))
	}
	switch {
	case bucket.Internal(r.name) && (r.keepsLaterWork() || r.listFile != ""):
		return exit.Usagef("%s can only be rewound as a whole, with --to", r.name)
	case r.listFile == "":
		return nil
	case r.prefix != "":
		return exit.Usagef("with --prefixes, give only the bucket's name: %s", r.name)
	}
	if err := r.readPrefixes(a); err != nil {
		return exit.BadValue("prefixes", err)
	}
	return nil
}

func (r *rewind) readTimes(now time.Time) (err error) {
	switch {
	case r.to != "" && r.since != "":
		return exit.Usagef("--to and --since cannot be used together; the end of a span is --until")
	case r.since != "":
		chosen, err := gateways.ReadChoice(r.since, r.until, r.keys, now)
		r.Undo = &chosen
		return err
	case r.reopensMissing() && r.until == "":
		return exit.Usagef("--missing with --reopen needs --until TIME, at which the objects were missing; the rewind has printed it")
	case r.reopensMissing() && len(r.keys) == 0:
		if r.MissingAt, err = typed.ParsePast(r.until, now); err != nil {
			return exit.BadValue("until", err)
		}
	case r.until != "" || len(r.keys) > 0:
		return exit.Usagef("--until and --key need --since TIME in place of --to")
	case r.to == "":
		return exit.Usagef("--to is needed: a time, or a duration before now; or --since, to undo only some changes")
	}
	if r.To, err = typed.ParsePast(r.to, now); err != nil {
		return exit.BadValue("to", err)
	}
	return nil
}

func (r *rewind) readPrefixes(a *cli.App) error {
	in, size := a.In, 0
	if r.listFile != "-" {
		f, err := os.Open(r.listFile)
		if err != nil {
			return err
		}
		defer f.Close()
		in = f
	}
	misfit := func(value string) error { return fmt.Errorf("%.100q does not have the form %s/PREFIX/", value, r.name) }
	list := column.List{Warn: func(line int, text string) { a.Warn("--prefixes: line %d: %s", line, text) }}
	list.Check = func(value string) error {
		if !strings.HasSuffix(value, "/") {
			return misfit(value)
		}
		return nil
	}
	err := list.Each(in, func(_ int, value string) error {
		prefix, inside := strings.CutPrefix(strings.TrimPrefix(value, "s3://"), r.name+"/")
		if !inside || !bucket.ValidPrefix(prefix) {
			return misfit(value)
		}
		if size += len(value); size > maxPrefixBytes {
			return fmt.Errorf("the list is longer than %s; split it", prose.FormatSize(maxPrefixBytes))
		}
		r.Prefixes = append(r.Prefixes, prefix)
		return nil
	})
	slices.Sort(r.Prefixes)
	r.Prefixes = slices.Compact(r.Prefixes)
	return err
}

func (r rewind) keepsLaterWork() bool { return r.Undo != nil || r.Missing || r.Reopen }

func (r rewind) reopensMissing() bool { return r.Reopen && r.Missing && r.to != "" }

func flagTime(t time.Time) string { return t.Local().Format(time.RFC3339) }

// command returns a command for the same objects.
func (r rewind) command(flags ...string) remedy.Command {
	return remedy.Command{"bucket", "rewind", r.Bucket}.WithIf(r.listFile != "", "--prefixes", r.listFile).With(flags...)
}

func spanFlags(c changes.Choice) []string {
	flags := []string{"--since", flagTime(c.Since), "--until", flagTime(c.Until)}
	for _, key := range c.Keys {
		flags = append(flags, "--key", key)
	}
	return flags
}

// again returns this command with times that do not move.
func (r rewind) again() remedy.Command {
	line := r.command("--to", flagTime(r.To))
	if r.Undo != nil {
		line = r.command(spanFlags(*r.Undo)...)
	}
	return line.WithIf(r.reopensMissing(), "--until", flagTime(r.MissingAt)).
		WithIf(r.Missing, "--missing").
		WithIf(r.Reopen, "--reopen").
		WithIf(r.Expose, "--allow-exposure").
		WithIf(r.DropLocked, "--drop-locked").
		WithIf(r.Incomplete, "--allow-incomplete")
}
