package jobs

import (
	"errors"
	"fmt"
	"slices"
	"strings"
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

// key declares one setting of a job. Its flag, and how it travels with a vault, follow from it.
type key struct {
	name   string
	form   form
	shared bool   // it may also stand at the top of the file, for all jobs
	file   bool   // a leading ~/ is the user's folder
	preset string // the default

	runs     bool // its value is a command
	compound bool // its values have paths in them, but are more than that
	onFiles  bool // it has no effect on a stream
	flag     Flag // of backup or forget; zero if there is none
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
		{name: "files-from", form: list, file: true,
			flag: Flag{Usage: "read paths from this file, one per line or from find -print0; - for standard input"}},
		// A snapshot of the file system that is read in place of the path, or a list of `LIVE=SNAPSHOT`;
		// see docs/guides/backup.md.
		{name: "read-from", form: list, file: true, compound: true,
			flag: Flag{Usage: "read PATH from this `folder`, a snapshot of its file system; with several paths, give LIVE=SNAPSHOT"}},
		// Instead of paths: a program and its arguments, whose output is backed up.
		{name: "command", form: words, runs: true},
		// The file name for the output of `command`.
		{name: "stdin-name", flag: Flag{Usage: "store standard input as a file of this name"}},
		// The host name in the snapshots. Default: this machine's.
		{name: "host", shared: true, flag: Flag{Short: "H", Usage: "host name to record in the snapshot (default: this machine's)"}},
		// Tags for the snapshots, besides `job:NAME`.
		{name: "tags", form: list, flag: Flag{Name: "tag", Usage: "add this tag to the snapshot; can be repeated"}},
		// Patterns to leave out; see docs/guides/backup.md.
		{name: "exclude", form: list, file: true, compound: true, onFiles: true,
			flag: Flag{Short: "e", Usage: "exclude this pattern: *.tmp anywhere, /srv/tmp from the root, ./tmp in the current folder"}},
		// Files with such patterns, one per line.
		{name: "exclude-file", form: list, file: true, onFiles: true,
			flag: Flag{Usage: "read exclude patterns from this file, one per line; lines that begin with # are comments"}},
		// Like `exclude`, but case is ignored.
		{name: "iexclude", form: list, file: true, compound: true, onFiles: true, flag: Flag{Usage: "like --exclude, but ignore case"}},
		// The content of a folder is left out if it has a file of this name.
		{name: "exclude-if-present", form: list, onFiles: true,
			flag: Flag{Usage: "exclude the content of folders that contain this file; with FILE:TEXT, only if it begins with TEXT"}},
		// The name of files with patterns for their folder, by git's rules; see docs/guides/backup.md#use-ignore-files.
		{name: "ignore-file", onFiles: true, flag: Flag{Usage: "in each folder, exclude what the file of this `name` lists, by git's rules"}},
		// Whether the content of folders with a `CACHEDIR.TAG` is left out.
		{name: "exclude-caches", form: boolean, onFiles: true,
			flag: Flag{Usage: "exclude the content of folders with a CACHEDIR.TAG, such as holdfast's own cache"}},
		// Whether other file systems below the paths are left out.
		{name: "one-file-system", form: boolean, onFiles: true,
			flag: Flag{Short: "x", Usage: "stay on the file systems of the given paths; mounts below them are listed and skipped"}},
		// Whether an empty stream, and folders that held files and are now empty, are accepted.
		{name: "allow-empty", form: boolean, flag: Flag{Usage: "accept an empty stream, and folders that held files and are now empty"}},
		// Whether a consistent copy of each SQLite database is stored; see docs/guides/databases.md. Default: true.
		{name: "sqlite", form: boolean, onFiles: true, flag: Flag{Usage: "store a consistent copy of each SQLite database, also while it is in use"}},
		// Whether only the changes in SQLite files and SQL dumps are sent; see docs/guides/databases.md#send-only-what-has-changed.
		// Default: true in a store of your own.
		{name: "small-chunks", form: boolean,
			flag: Flag{Usage: "send only what has changed in SQLite files and SQL dumps; on in a store of your own, and =false turns it off"}},
		// Databases that need neither a dump nor a sound copy; see docs/guides/databases.md#a-database-that-may-be-torn.
		{name: "without-dump", form: list, file: true,
			flag: Flag{Usage: "succeed although the database at this `path` has no dump, and may be torn; can be repeated"}},
		// Whether files that seem unchanged are read again.
		{name: "force", form: boolean, onFiles: true, flag: Flag{Short: "f", Usage: "read all files again, even those that seem unchanged"}},
		// The file for the backup's metrics; see docs/reference/metrics.md#backup.
		{name: "metrics-textfile", file: true, flag: Flag{Usage: "write backup metrics to this file, for the Prometheus textfile collector"}},
		// The most that is sent per second, such as `2MB` or `10Mbit`. Default: unlimited.
		{name: "limit-upload", shared: true},
		// The most that is received per second. Default: unlimited.
		{name: "limit-download", shared: true},
		// How long to wait for another holdfast that is writing to the vault.
		{name: "retry-lock", shared: true, preset: "2h"},
		// How long a run may take. Default: unlimited.
		{name: "timeout", shared: true},
		// Shell commands that mount a disk, and run first of all; see docs/guides/jobs.md#a-disk-that-the-hooks-mount.
		{name: "mount", runs: true},
		// Shell commands that run before the backup; see docs/guides/jobs.md#hooks.
		{name: "before", runs: true},
		// Shell commands that run after it, also if it has failed.
		{name: "after", runs: true},
		// Shell commands that run last, once the job has let go of its disks, also if it has failed.
		{name: "unmount", runs: true},
		// Whether handwritten commands are stored in the vault whole, with any password in them; see docs/guides/recovery.md.
		{name: "commands-in-vault", form: boolean, shared: true},
		// A shell command that reads SQL, such as `psql -XqAt` or `mysql -NBn`. With the keys of `log`, a service keeps every second of
		// a database, and `command` writes the base; see docs/guides/databases.md.
		{name: "log.client", runs: true},
		// The folder with the server's log files.
		{name: "log.folder", file: true},
		// The file with the key to the log's bucket, from `s3 key add NAME --for-log`.
		{name: "log.key-file", file: true},
		// The least time between two records of the log, from `1s` to `60s`. Default: [holdfast/vault/jobs.DefaultLogEvery].
		{name: "log.every"},
		// Keep this many of the newest snapshots; see docs/guides/deleting.md.
		{name: "keep.last",
			flag: Flag{Short: "l", Usage: "keep the last N snapshots; unlimited or -1 keeps all, in every --keep flag that takes a count"}},
		// Keep all that were made within this duration before the newest.
		{name: "keep.within", flag: Flag{Usage: "keep snapshots made within this duration before the newest one: 30d, 6m (months), 2y5m7d"}},
		// Keep the newest snapshot of each of this many hours.
		{name: "keep.hourly", flag: countFlag("H", "hour")},
		// Keep the newest of each hour within this duration.
		{name: "keep.within-hourly", flag: spanFlag("hour")},
		// Keep the newest snapshot of each of this many days.
		{name: "keep.daily", flag: countFlag("d", "day")},
		// Keep the newest of each day within this duration.
		{name: "keep.within-daily", flag: spanFlag("day")},
		// Keep the newest snapshot of each of this many weeks.
		{name: "keep.weekly", flag: countFlag("w", "week")},
		// Keep the newest of each week within this duration.
		{name: "keep.within-weekly", flag: spanFlag("week")},
		// Keep the newest snapshot of each of this many months.
		{name: "keep.monthly", flag: countFlag("m", "month")},
		// Keep the newest of each month within this duration.
		{name: "keep.within-monthly", flag: spanFlag("month")},
		// Keep the newest snapshot of each of this many years.
		{name: "keep.yearly", flag: countFlag("y", "year")},
		// Keep the newest of each year within this duration.
		{name: "keep.within-yearly", flag: spanFlag("year")},
		// Keep snapshots with these tags, as `forget --keep-tag` does.
		{name: "keep.tag", form: list, flag: Flag{Usage: "keep snapshots with this tag; a,b means both tags"}},
		// How snapshots are grouped for the rules, as by `forget --group-by`.
		{name: "keep.group-by", form: list,
			flag: Flag{Name: "group-by", Short: "g", Usage: "apply the keep rules separately by host, paths or tags; '' for none; devices always stay apart (default host,paths)"}},
		// Whether the snapshots that are kept get holds; see docs/guides/deleting.md.
		{name: "keep.hold", form: boolean, flag: Flag{Name: "hold", Usage: "protect from automatic expiry what is kept by its time or tag"}},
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
