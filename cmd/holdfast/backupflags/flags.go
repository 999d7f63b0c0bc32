package backupflags

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/backuprun"
)

// Settings say what a backup is to do. Add has flags fill them in, and OfJob takes them from a job. Paths are as written.
type Settings struct {
	Origin Origin
	Args   []string // the paths, or with Command the program and its arguments

	Tags, Exclude, Iexclude, ExcludeFiles, IfPresent, FilesFrom []string
	Caches, OneFS, DryRun, Force, AllowEmpty, SQLite            bool
	Host, StdinName, Metrics, IgnoreFile                        string
	ReadFrom, WithoutDump                                       []string
	Command                                                     bool
	Order                                                       patternOrder
	Restic                                                      ResticFlags
	SmallChunks                                                 backuprun.SmallChunks

	smallChunks smallChunksFlag
}

func (f *Settings) Add(a *cli.App, c *cobra.Command) {
	fl := c.Flags()
	f.Restic.add(fl)
	fl.BoolVar(&a.NoScan, "no-scan", false, "do not measure the sources for the progress bar")
	fl.StringSliceVar(&f.Tags, "tag", nil, "add this tag to the snapshot; can be repeated")
	fl.StringVarP(&f.Host, "host", "H", "", "host name to record in the snapshot (default: this machine's)")
	fl.StringArrayVarP(&f.Exclude, "exclude", "e", nil, "exclude this pattern: *.tmp anywhere, /srv/tmp from the root, ./tmp in the current folder")
	fl.StringArrayVar(&f.Iexclude, "iexclude", nil, "like --exclude, but ignore case")
	fl.StringArrayVar(&f.ExcludeFiles, "exclude-file", nil, "read exclude patterns from this file, one per line; lines that begin with # are comments")
	f.Order.Watch(fl)
	fl.BoolVar(&f.Caches, "exclude-caches", false, "exclude the content of folders with a CACHEDIR.TAG, such as holdfast's own cache")
	fl.StringArrayVar(&f.IfPresent, "exclude-if-present", nil, "exclude the content of folders that contain this file; with FILE:TEXT, only if it begins with TEXT")
	fl.StringVar(&f.IgnoreFile, "ignore-file", "", "in each folder, exclude what the file of this `name` lists, by git's rules")
	fl.BoolVarP(&f.OneFS, "one-file-system", "x", false, "stay on the file systems of the given paths; mounts below them are listed and skipped")
	fl.StringArrayVar(&f.FilesFrom, "files-from", nil, "read paths from this file, one per line or from find -print0; - for standard input")
	fl.StringArrayVar(&f.ReadFrom, "read-from", nil, "read PATH from this `folder`, a snapshot of its file system; with several paths, give LIVE=SNAPSHOT")
	fl.BoolVarP(&f.DryRun, "dry-run", "n", false, "show what would be backed up, without reading or storing files; -v lists each path")
	fl.BoolVarP(&f.Force, "force", "f", false, "read all files again, even those that seem unchanged")
	fl.BoolVar(&f.SQLite, "sqlite", true, "store a consistent copy of each SQLite database, also while it is in use")
	fl.StringArrayVar(&f.WithoutDump, "without-dump", nil, "succeed although the database at this `path` has no dump, and may be torn; can be repeated")
	f.smallChunks.add(fl)
	fl.BoolVar(&f.AllowEmpty, "allow-empty", false, "accept an empty stream, and folders that held files and are now empty")
	fl.StringVar(&f.StdinName, "stdin-name", "", "store standard input as a file of this name")
	fl.BoolVar(&f.Command, "from-command", false, "store the output of the command after --; if it fails, no snapshot is made")
	a.LineFlags(c)
	fl.StringVar(&f.Metrics, "metrics-textfile", "", "write backup metrics to this file, for the Prometheus textfile collector")
}

// Finish completes the settings once the flags of Add are parsed.
func (f *Settings) Finish(args []string) error {
	f.Args, f.SmallChunks = args, f.smallChunks.choice()
	return f.readStream()
}
