package backupflags

import (
	"github.com/spf13/cobra"

	"holdfast/app/backup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/snapshot/archiver"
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
	Env                                                         []string            // for the command, besides this process's
	Stored                                                      func(backup.Result) // is called as soon as the snapshot is final; may be nil
	SmallChunks                                                 backuprun.SmallChunks

	smallChunks smallChunksFlag
}

func (f *Settings) Add(a *cli.App, c *cobra.Command) {
	fl := c.Flags()
	f.addKeyed(cli.KeyFlags{Set: fl})
	fl.BoolVar(&a.NoScan, "no-scan", false, "do not measure the sources for the progress bar")
	fl.BoolVarP(&f.DryRun, "dry-run", "n", false, "show what would be backed up, without reading or storing files; -v lists each path")
	fl.BoolVar(&f.Command, "from-command", false, "store the output of the command after --; if it fails, no snapshot is made")
	a.LineFlags(c)
}

// addKeyed adds the flags that a job has as keys.
func (f *Settings) addKeyed(k cli.KeyFlags) {
	k.CommaList(&f.Tags, "tags")
	k.Text(&f.Host, "host")
	k.List(&f.Exclude, "exclude")
	k.List(&f.Iexclude, "iexclude")
	k.List(&f.ExcludeFiles, "exclude-file")
	k.Bool(&f.Caches, "exclude-caches", false)
	k.List(&f.IfPresent, "exclude-if-present")
	k.Text(&f.IgnoreFile, "ignore-file")
	k.Bool(&f.OneFS, "one-file-system", false)
	k.List(&f.FilesFrom, "files-from")
	k.List(&f.ReadFrom, "read-from")
	k.Bool(&f.Force, "force", false)
	k.Bool(&f.SQLite, "sqlite", true)
	k.List(&f.WithoutDump, "without-dump")
	k.Bool(&f.AllowEmpty, "allow-empty", false)
	k.Text(&f.StdinName, "stdin-name")
	k.Text(&f.Metrics, "metrics-textfile")
	f.smallChunks.add(k)
	f.Restic.add(k.Set) // one of its flags has patterns
	f.Order.Watch(k.Set)
}

// Finish completes the settings once the flags of Add are parsed.
func (f *Settings) Finish(args []string) error {
	f.Args, f.SmallChunks = args, f.smallChunks.choice()
	return f.readStream()
}

// ArchiveOptions returns the settings that an archiver takes as they are.
func (f *Settings) ArchiveOptions() archiver.Options {
	return archiver.Options{IgnoreFile: f.IgnoreFile, ExcludeCaches: f.Caches, ExcludeIfPresent: f.IfPresent, OneFileSystem: f.OneFS}
}
