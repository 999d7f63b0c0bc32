package restoring

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/lazy"
	"holdfast/internal/typed"
	"holdfast/recovery/dbfolder"
	"holdfast/snapshot/dblog"
)

// DatabaseHelp describes --database.
const DatabaseHelp = "restore the database of this `name` from its log, as it was at the second of --at (default: its last)"

// notForDatabases are the flags of restore and recover that choose or write files.
const notForDatabases = "all-hosts bucket versions from-trash include exclude iinclude iexclude include-file exclude-file iinclude-file iexclude-file " +
	"first use-snapshot overwrite overwrite-in-use verify partial report delete nothing-excluded numeric-ids ownership-by-name sparse " +
	"device path tag put-back snapshot objects list"

// DatabaseFlags are how the restore of a database was typed.
type DatabaseFlags struct {
	Name, At, Host string
	Target         string
	DryRun         bool
}

// Check reads the flags and looks at the target, before anything is fetched.
func (f DatabaseFlags) Check(line *pflag.FlagSet) error {
	if err := dblog.CheckName(f.Name); err != nil {
		return exit.BadValue("database", err)
	}
	for name := range strings.FieldsSeq(notForDatabases) {
		if line.Changed(name) {
			return exit.Usagef("--%s cannot be used with --database", name)
		}
	}
	if f.Target == "" {
		return exit.Usagef("--target is needed: an empty folder to restore the database into")
	}
	if _, err := f.second(time.Now()); errors.Is(err, typed.ErrMoment) { // the members' clocks decide what is in the future
		return err
	}
	return f.explainTarget(dbfolder.CheckTarget(f.Target))
}

func (f DatabaseFlags) explainTarget(err error) error {
	if !errors.Is(err, dbfolder.ErrNotEmpty) {
		return err
	}
	return exit.WithHint(exit.AboutInput(fmt.Errorf("%s is not empty, so nothing was restored", cli.FileName(f.Target)), "target"), exit.Usage,
		"name a new or empty folder with --target")
}

var timeOfDay = lazy.Regexp(`^[0-9]{1,2}:[0-9]{2}(:[0-9]{2})?$`)

// second returns that of --at, or zero. A time of day is the last such time.
func (f DatabaseFlags) second(now time.Time) (time.Time, error) {
	if f.At == "" {
		return time.Time{}, nil
	}
	forms := []string{f.At}
	if timeOfDay().MatchString(f.At) {
		forms = []string{"today " + f.At, "yesterday " + f.At}
	}
	var at time.Time
	for _, form := range forms {
		last, err := typed.ParsePast(form, now)
		if err != nil {
			return time.Time{}, exit.BadValue("at", err)
		}
		at = last.Truncate(time.Second)
		if !at.After(now) {
			return at, nil
		}
	}
	return time.Time{}, exit.BadValuef("at", "%s is in the future; leave --at out for the last second", typed.FormatTime(at))
}

// readDatabase checks the flags of restore --database.
func (f *Flags) readDatabase(line *pflag.FlagSet, args []string) error {
	if len(args) > 0 {
		return exit.Usagef("--database takes the place of SNAP; choose the second with --at")
	}
	if len(f.filter.Hosts) > 1 {
		return exit.Usagef("--database takes one --host")
	}
	f.Database.At = f.at
	f.Database.Host = strings.Join(f.filter.Hosts, "")
	f.Database.Target = f.Options.Target
	f.Database.DryRun = f.Options.DryRun
	return f.Database.Check(line)
}
