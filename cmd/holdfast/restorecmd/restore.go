package restorecmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/restoring"
)

func RestoreCommand(a *cli.App) *cobra.Command {
	var f restoring.Flags
	c := &cobra.Command{
		Use: "restore SNAP[:PATH] --target DIR", Short: "write a snapshot's files into a folder", Args: cli.Between(0, 1),
		Long: "Restores the files of SNAP under DIR, with their full paths; with SNAP:PATH, only the content of\n" +
			"PATH. Nothing is ever written outside DIR. The same command continues an interrupted restore:\n" +
			"files that are already restored are not fetched again. Of a file that is replaced, only the parts\n" +
			"that differ are fetched.\n\n" +
			"Without --overwrite or --delete, a file is replaced only if an earlier snapshot has its very content,\n" +
			"and never where the snapshot was made. Any other that differs is kept and named, and the exit code\n" +
			"is 3; a terminal asks. A repository or database is updated whole or kept whole.\n" +
			"What exists also gains no access for group or others.\n" +
			"If latest follows a sudden loss, nothing is replaced or deleted until you name a snapshot by its ID.\n\n" +
			"For a single file, the target can be a file, or a new path with that file's name or extension.\n" +
			"End a new path with / to get a folder. A file that --include picks replaces only one of its own\n" +
			"name. A link in the file's place is never followed; --overwrite always replaces it.\n\n" +
			"\"latest\" is the newest complete snapshot of this machine. If it has none that matches\n" +
			"and exactly one other machine has, that machine's is used; if several have, choose one with\n" +
			"--device. latest:PATH is the newest snapshot that can contain PATH. The first line of the output\n" +
			"names the machine. --all-hosts restores the newest snapshot of every host and source, each host\n" +
			"into its own folder.\n\n" +
			"Patterns begin at PATH: with latest:/srv/shop, --include /photos means /srv/shop/photos.\n\n" +
			"Owners and groups are restored by name, or by number if this machine does not know the name.\n" +
			"Existing parent folders of the restored paths keep their mode, owner and times.\n\n" +
			"--delete removes what is in the restored folders and not in the snapshot, except what the backup\n" +
			"excluded. Some snapshots, such as those from restic, do not record that: repeat the backup's --exclude\n" +
			"for them, or give --nothing-excluded. --dry-run lists what would be removed.\n\n" +
			"A restore that would change the files of a running database server, or of an open SQLite database,\n" +
			"writes nothing and exits with 11. Stop the program, or leave the database out with --exclude.\n\n" +
			"--from-trash changes the vault: it first undoes the whole request that deleted the snapshot.\n" +
			"All snapshots of that request come back, and stay even if the restore then fails.\n\n" +
			"--bucket NAME takes the place of SNAP, and restores that bucket's objects as files; an argument then\n" +
			"names a folder in it. With --at, the bucket is restored as it was at that second. --versions locked\n" +
			"adds the locked versions below delete markers, and those that a rewind has dropped.\n\n" +
			"--database NAME takes the place of SNAP, and restores a database from its log into an empty DIR: to\n" +
			"its last second, or to that of --at. If the log lacks that one, it takes the last before it, and\n" +
			"exits with 3. It prints the command that starts or fills the server.",
		Example: "  holdfast restore latest --target /srv/restore\n  holdfast restore 9e07c1aa:/srv/shop --target /srv/shop --overwrite if-changed\n" +
			"  holdfast restore latest --all-hosts --target /srv/restore --first '*.sql' --partial\n  holdfast restore --at '2026-12-10 18:00' --target /srv/restore\n" +
			"  holdfast restore --bucket photos --target /srv/photos\n  holdfast restore --database postgresql --at 18:59:58 --target /srv/db",
		RunE: func(c *cobra.Command, args []string) error { return f.Run(c, a, args) },
	}
	a.LineFlags(c)
	f.Define(c)
	return c
}
