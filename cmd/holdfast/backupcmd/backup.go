package backupcmd

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/backup"
	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/notify"
	"holdfast/internal/system/shell"
	"holdfast/snapshot/ignorefile"
	"holdfast/vault/backuprun"
)

func BackupCommand(a *cli.App) *cobra.Command {
	var f backupflags.Settings
	c := &cobra.Command{
		Use: "backup PATH...", Short: "store files, folders or a stream as a snapshot",
		Long: "Reads the paths and stores what is new. The backup is reported as \"durable\" only when its\n" +
			"data is on the disks, and enough of the vault's nodes have confirmed the snapshot.\n\n" +
			"At least every 5 minutes or 4 GiB it saves a checkpoint: a snapshot, marked partial, of all\n" +
			"files finished so far. After any interruption the same command continues from the checkpoint,\n" +
			"without reading or sending those files again. Ctrl-C saves a last checkpoint if 64 MiB or more\n" +
			"would be lost and it takes at most 20 seconds; a second Ctrl-C stops at once. \"latest\" never\n" +
			"means a checkpoint: to restore one, give its ID.\n\n" +
			"A symbolic link given as PATH is followed, and its target is stored under the link's name,\n" +
			"unless the target is in the same backup. Links inside folders are stored as links. Pipes and\n" +
			"other special files are refused: send their content to standard input, with --stdin-name.\n\n" +
			"This machine's key folders and the vault's recovery kit are left out.\n\n" +
			"Exit codes: 0 done; 3 done, but some sources could not be read, one that held files is empty,\n" +
			"or a database may be torn; 4 saved, but with less than a safe margin.",
		Example: "  holdfast backup /srv/shop --exclude '*.tmp' --tag nightly\n  holdfast backup --stdin-name shop.sql --from-command -- pg_dump shop\n  holdfast backup --stdin-name disk.img < /dev/sdb1",
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.Finish(args); err != nil {
				return err
			}
			if f.Command {
				if err := strayFlags(a, c); err != nil {
					return err
				}
			}
			return runBackup(c.Context(), a, f)
		},
	}
	c.SetHelpFunc(func(c *cobra.Command, args []string) {
		if f.Command || f.Restic.StdinCommand || f.Restic.Stdin || c.Flags().Changed("stdin-name") { // the -h of pg_dump names a host
			a.NoHelp = strayFlags(a, c)
		}
		if a.NoHelp == nil {
			c.Parent().HelpFunc()(c, args)
		}
	})
	f.Add(a, c)
	return c
}

// runBackup makes the backup of a command line or of a job.
func runBackup(ctx context.Context, a *cli.App, f backupflags.Settings) error {
	b, done, err := backupConfig(ctx, a, f)
	if err != nil {
		return err
	}
	defer done()
	if f.DryRun && b.Stream != nil {
		return exit.Usagef("--dry-run cannot be used with a stream: its size is known only after reading it")
	}
	if slices.Contains(f.WithoutDump, "") {
		return exit.Usagef("--without-dump names no path (is a shell variable not set?)")
	}
	dir := f.Origin.Dir
	metrics := metricsFile{path: dir.Path(f.Metrics), sources: b.Paths}
	b.Paths = dir.Paths(b.Paths)
	req := backup.Request{Backup: b, PlainSQLite: !f.SQLite, WithoutDump: dir.Paths(f.WithoutDump), Job: f.Origin.Job, Pending: a.Batch}
	if f.DryRun {
		return dryRun(ctx, a, req)
	}
	return store(ctx, a, req, metrics, f.Stored)
}

// backupConfig turns settings into what to back up, with its Paths as they are written. The function that it returns
// closes what was opened.
func backupConfig(ctx context.Context, a *cli.App, f backupflags.Settings) (backuprun.Backup, func(), error) {
	nothing := func() {}
	b := backuprun.Backup{Host: f.Host, Tags: f.Tags, Program: "holdfast " + cli.Version(), Force: f.Force, AllowEmpty: f.AllowEmpty, CountChanges: a.LikeRestic()}
	b.SmallChunks = f.SmallChunks
	if f.Command || f.StdinName != "" {
		return streamConfig(ctx, a, b, f)
	}
	var listed []string
	exact, err := exactPaths(a, f.Restic)
	if err != nil {
		return b, nothing, err
	}
	if b.Paths, listed, err = PathsFrom(a, f.Origin, f.Args, f.FilesFrom, exact...); err != nil {
		return b, nothing, err
	}
	if len(b.Paths) == 0 && len(f.FilesFrom) > 0 {
		return b, nothing, exit.Usagef("%s: %s names no path", f.Origin.Name("files-from"), strings.Join(f.FilesFrom, ", "))
	}
	if len(b.Paths) == 0 {
		return b, nothing, exit.Usagef("name what to back up: a PATH, --files-from or --stdin-name")
	}
	matcher, asTyped, err := backupflags.Excludes(a, f)
	if err != nil {
		return b, nothing, err
	}
	if f.Origin.Job != nil {
		excuseOwnPatterns(matcher, f.Exclude)
	}
	if err := ignorefile.CheckName(f.IgnoreFile); err != nil && f.IgnoreFile != "" {
		return b, nothing, exit.Usagef("%s: %w; for one file with all patterns, use %s", f.Origin.Name("ignore-file"), err, f.Origin.Name("exclude-file"))
	}
	b.Archive = f.ArchiveOptions()
	b.Archive.Listed, b.Archive.Exclude, b.Archive.AsTyped = listed, matcher, asTyped
	if b.Archive.ReadFrom, err = backupflags.ReadFrom(f.Origin, f.ReadFrom, f.Origin.Dir.Paths(b.Paths)); err != nil {
		return b, nothing, err
	}
	err = f.Restic.Apply(&b.Archive)
	return b, nothing, err
}

func streamConfig(ctx context.Context, a *cli.App, b backuprun.Backup, f backupflags.Settings) (backuprun.Backup, func(), error) {
	nothing := func() {}
	if f.StdinName == "" {
		return b, nothing, exit.Usagef("--stdin-name is needed: the file name under which the stream is stored")
	}
	if len(f.FilesFrom)+len(f.Restic.Verbatim)+len(f.Restic.Raw) > 0 {
		return b, nothing, exit.Usagef("--files-from cannot be used with --stdin-name: a stream is a snapshot of its own")
	}
	if len(f.ReadFrom) > 0 {
		return b, nothing, exit.Usagef("%s cannot be used with %s: a stream has no folder", f.Origin.Name("read-from"), f.Origin.Name("stdin-name"))
	}
	if f.Command || isPipe(a.In) {
		a.ShareTerminal()
	}
	b.Name, b.Stream = f.StdinName, a.In
	if !f.Command {
		if len(f.Args) > 0 {
			return b, nothing, exit.Usagef("PATH cannot be used with --stdin-name: give one or the other")
		}
		return b, nothing, nil
	}
	if len(f.Args) == 0 {
		return b, nothing, exit.Usagef("--from-command needs a command after --")
	}
	s := &commandStream{cmd: exec.CommandContext(ctx, f.Args[0], f.Args[1:]...), forAlarm: a.Forward != nil}
	s.cmd.Dir, s.cmd.Stderr = string(f.Origin.Dir), a.Err
	s.cmd.Env = append(s.cmd.Environ(), f.Env...)
	shell.CancelChildren(ctx, s.cmd)
	if s.cmd.Err != nil {
		return b, nothing, cannotRun(s.cmd.Err)
	}
	b.Stream = s
	return b, s.stop, nil
}

// isPipe reports whether another program writes the input.
func isPipe(in io.Reader) bool {
	f, isFile := in.(fs.File)
	if !isFile {
		return false
	}
	info, err := f.Stat()
	return err == nil && !info.Mode().IsRegular()
}

// commandStream is a command's output; its failure is an error at the end of the
// stream, so that half a dump never becomes a snapshot. The command starts when it is first
// read: a database gives up a dump that waits for another backup.
type commandStream struct {
	cmd    *exec.Cmd
	out    io.Reader // nil until it runs
	waited bool

	forAlarm bool              // a job runs it, whose alarm needs the command's last lines
	ended    func(error) error // adds those to its failure
}

func cannotRun(err error) error {
	return exit.WithHint(err, exit.Usage, "name a command that can be run")
}

func (s *commandStream) start() error {
	out, err := s.cmd.StdoutPipe()
	if err == nil {
		kill := s.cmd.Cancel
		s.cmd.Cancel = func() error { return errors.Join(kill(), out.Close()) } // a surviving child holds the pipe open
		if s.ended = func(result error) error { return result }; s.forAlarm {
			s.ended = notify.Capture(s.cmd)
		}
		if err = s.cmd.Start(); err != nil {
			err = s.ended(err)
		}
	}
	if err != nil {
		return cannotRun(err)
	}
	s.out = out
	return nil
}

func (s *commandStream) Read(p []byte) (int, error) {
	if s.out == nil {
		if err := s.start(); err != nil {
			return 0, err
		}
	}
	n, err := s.out.Read(p)
	if errors.Is(err, fs.ErrClosed) && !s.waited {
		return n, context.Canceled
	}
	if err == io.EOF && !s.waited {
		s.waited = true
		if failed := s.ended(s.cmd.Wait()); failed != nil {
			return n, errors.Join(exit.ErrCommand, failed)
		}
	}
	return n, err
}

func (s *commandStream) stop() {
	if s.out != nil && !s.waited {
		s.cmd.Process.Kill()
		s.ended(s.cmd.Wait())
	}
}
