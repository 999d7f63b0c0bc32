package restoring

import (
	"errors"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/shell"
	"holdfast/vault/restore"
)

// overwriteInUseHelp describes the flag that overrides the refusal.
const overwriteInUseHelp = "also restore the files of a database that is in use, which can corrupt it"

// explainInUse adds the ways on to a restore that was refused for databases in use.
func (r *Restoring) explainInUse(err error) error {
	var refused *restore.InUseError
	if !errors.As(err, &refused) {
		return err
	}
	var excludes []string
	for i, db := range refused.Databases {
		if i > 0 {
			r.Warn("%s", db)
		}
		if db.Deleted {
			r.Warn("what was written to %s since its backup is lost when the program stops; export it first if you can", db.Path)
		}
		if db.Pattern != "" {
			excludes = append(excludes, "--exclude "+shell.Quote(db.Pattern))
		}
	}
	otherwise := "restore into another folder"
	if len(excludes) == len(refused.Databases) && !r.flags.OneVersion {
		otherwise = "leave the database out by adding " + strings.Join(excludes, " ")
	}
	return exit.WithHint(err, exit.Busy, "stop the program and run the same command again, or "+otherwise+"; --overwrite-in-use restores it all the same")
}
