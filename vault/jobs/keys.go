package jobs

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/notify"
	"holdfast/internal/typed"
)

// form is the kind of value that a key takes.
type form int

const (
	text    form = iota // a string or a whole number
	list                // strings; one alone needs no brackets
	words               // a program and its arguments
	boolean             // true or false
	address             // a URL, which may hold a secret
)

// key describes one setting of a job.
type key struct {
	name   string
	form   form
	shared bool   // it may also stand at the top of the file, for all jobs
	file   bool   // a leading ~/ is the user's folder
	preset string // the default
}

// keys lists the settings in the order in which they are shown. Their comments are the table in
// docs/reference/configuration.md.
//
//nolint:funlen // a table
func keys() []key {
	return append([]key{
		// The vault to back up into. Default: the machine's only vault.
		{name: "vault", shared: true},
		// Local times, such as `daily 03:30, 15:30`, `mon-fri 22:00`, `every 6h` or `30 3 * * 1-5`, or a list of them;
		// see docs/guides/jobs.md.
		{name: "schedule"},
		// The files and folders to back up.
		{name: "paths", form: list, file: true},
		// Files that list further paths.
		{name: "files-from", form: list, file: true},
		// A snapshot of the file system that is read in place of the path, or a list of `LIVE=SNAPSHOT`;
		// see docs/guides/backup.md.
		{name: "read-from", form: list, file: true},
		// Instead of paths: a program and its arguments, whose output is backed up.
		{name: "command", form: words},
		// The file name for the output of `command`.
		{name: "stdin-name"},
		// The host name in the snapshots. Default: this machine's.
		{name: "host", shared: true},
		// Tags for the snapshots, besides `job:NAME`.
		{name: "tags", form: list},
		// Patterns to leave out; see docs/guides/backup.md.
		{name: "exclude", form: list, file: true},
		// Files with such patterns, one per line.
		{name: "exclude-file", form: list, file: true},
		// Like `exclude`, but case is ignored.
		{name: "iexclude", form: list, file: true},
		// The content of a folder is left out if it has a file of this name.
		{name: "exclude-if-present", form: list},
		// The name of files with patterns for their folder, by git's rules; see docs/guides/backup.md#use-ignore-files.
		{name: "ignore-file"},
		// Whether the content of folders with a `CACHEDIR.TAG` is left out.
		{name: "exclude-caches", form: boolean},
		// Whether other file systems below the paths are left out.
		{name: "one-file-system", form: boolean},
		// Whether an empty stream, and folders that held files and are now empty, are accepted.
		{name: "allow-empty", form: boolean},
		// Whether a consistent copy of each SQLite database is stored; see docs/guides/databases.md. Default: true.
		{name: "sqlite", form: boolean},
		// Whether only the changes in SQLite files and SQL dumps are sent; see docs/guides/databases.md#send-only-what-has-changed.
		// Default: true in a store of your own.
		{name: "small-chunks", form: boolean},
		// Databases that need neither a dump nor a sound copy; see docs/guides/databases.md#a-database-that-may-be-torn.
		{name: "without-dump", form: list, file: true},
		// Whether files that seem unchanged are read again.
		{name: "force", form: boolean},
		// The file for the backup's metrics; see docs/reference/metrics.md#backup.
		{name: "metrics-textfile", file: true},
		// The most that is sent per second, such as `2MB` or `10Mbit`. Default: unlimited.
		{name: "limit-upload", shared: true},
		// The most that is received per second. Default: unlimited.
		{name: "limit-download", shared: true},
		// How long to wait for another holdfast that is writing to the vault.
		{name: "retry-lock", shared: true, preset: "2h"},
		// How long a run may take. Default: unlimited.
		{name: "timeout", shared: true},
		// Shell commands that mount a disk, and run first of all; see docs/guides/jobs.md#a-disk-that-the-hooks-mount.
		{name: "mount"},
		// Shell commands that run before the backup; see docs/guides/jobs.md#hooks.
		{name: "before"},
		// Shell commands that run after it, also if it has failed.
		{name: "after"},
		// Shell commands that run last, once the job has let go of its disks, also if it has failed.
		{name: "unmount"},
		// Whether handwritten commands are stored in the vault whole, with any password in them; see docs/guides/recovery.md.
		{name: "commands-in-vault", form: boolean, shared: true},
		// Keep this many of the newest snapshots; see docs/guides/deleting.md.
		{name: "keep.last"},
		// Keep all that were made within this duration before the newest.
		{name: "keep.within"},
		// Keep the newest snapshot of each of this many hours.
		{name: "keep.hourly"},
		// Keep the newest of each hour within this duration.
		{name: "keep.within-hourly"},
		// Keep the newest snapshot of each of this many days.
		{name: "keep.daily"},
		// Keep the newest of each day within this duration.
		{name: "keep.within-daily"},
		// Keep the newest snapshot of each of this many weeks.
		{name: "keep.weekly"},
		// Keep the newest of each week within this duration.
		{name: "keep.within-weekly"},
		// Keep the newest snapshot of each of this many months.
		{name: "keep.monthly"},
		// Keep the newest of each month within this duration.
		{name: "keep.within-monthly"},
		// Keep the newest snapshot of each of this many years.
		{name: "keep.yearly"},
		// Keep the newest of each year within this duration.
		{name: "keep.within-yearly"},
		// Keep snapshots with these tags, as `forget --keep-tag` does.
		{name: "keep.tag", form: list},
		// How snapshots are grouped for the rules, as by `forget --group-by`.
		{name: "keep.group-by", form: list},
		// Whether the snapshots that are kept get holds; see docs/guides/deleting.md.
		{name: "keep.hold", form: boolean},
	}, notifyKeys()...)
}

func keyNamed(name string) (key, error) {
	all := keys()
	if i := slices.IndexFunc(all, func(k key) bool { return k.name == name }); i >= 0 {
		return all[i], nil
	}
	stem := func(s string) string {
		return strings.TrimSuffix(strings.TrimPrefix(strings.ToLower(s[strings.LastIndexByte(s, '.')+1:]), "keep-"), "s")
	}
	for _, k := range all {
		if stem(k.name) == stem(name) {
			return key{}, fmt.Errorf("unknown key; a job has the key %s", k.name)
		}
	}
	return key{}, errors.New("unknown key")
}

// values converts what the decoder found. Its errors never quote the value.
func (k key) values(v any) (out []string, err error) {
	items, many := v.([]any)
	switch {
	case k.form == boolean:
		if _, ok := v.(bool); !ok {
			return nil, errors.New("write true or false, without quotes")
		}
		return []string{fmt.Sprint(v)}, nil
	case k.form == words && !many:
		return nil, errors.New(`write the program and its arguments as a list, such as ["pg_dump", "shop"]`)
	case many && k.name == "schedule":
		parts, err := key{form: list}.values(v)
		return []string{strings.Join(parts, "; ")}, err
	case many && k.form != list && k.form != words:
		return nil, errors.New("write one value, not a list")
	case !many:
		items = []any{v}
	}
	for _, item := range items {
		s, ok := item.(string)
		if n, number := item.(int64); number {
			s, ok = fmt.Sprint(n), true
		}
		if !ok {
			return nil, errors.New("write a text in quotes, or a whole number")
		}
		if strings.HasPrefix(k.name, "notify.") && k.name != "notify.exec" && !k.file {
			s = typed.Trim(s)
		}
		if err := k.check(s); err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

func (k key) check(value string) error {
	mayBeEmpty := k.form == words || k.name == "keep.group-by" || strings.HasPrefix(k.name, "notify.")
	switch {
	case strings.TrimSpace(value) == "" && !mayBeEmpty:
		return errors.New("the value is empty; give one, or leave the key out")
	case k.file && strings.ContainsFunc(value, func(r rune) bool { return r < ' ' }):
		return errors.New(`the value has a control character; put a path with backslashes in single quotes, such as 'C:\new'`)
	case k.form == address && value != "":
		return notify.CheckURL(value)
	}
	return nil
}
