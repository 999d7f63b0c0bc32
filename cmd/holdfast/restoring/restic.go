package restoring

import (
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
)

// morePatterns are restic's further forms of --include or --exclude.
type morePatterns struct{ folded, files, foldedFiles []string }

func (m *morePatterns) add(fl *pflag.FlagSet, name string) {
	fl.StringArrayVar(&m.folded, "i"+name, nil, "like --"+name+", but ignore case")
	fl.StringArrayVar(&m.files, name+"-file", nil, "read patterns for --"+name+" from this file, one per line")
	fl.StringArrayVar(&m.foldedFiles, "i"+name+"-file", nil, "like --"+name+"-file, but ignore case")
}

// load adds the patterns of the files to exact and to m.folded.
func (m *morePatterns) load(a *cli.App, name string, exact *[]string) error {
	more, err := backupflags.ReadPatterns(a, backupflags.Origin{}, name+"-file", m.files...)
	if err != nil {
		return err
	}
	folded, err := backupflags.ReadPatterns(a, backupflags.Origin{}, "i"+name+"-file", m.foldedFiles...)
	*exact = backupflags.WithHome(append(*exact, more...))
	m.folded = backupflags.WithHome(append(m.folded, folded...))
	return err
}

// readRestic reads files of patterns, and applies restic's defaults where they are wanted.
func (f *Flags) readRestic(a *cli.App) error {
	in := &f.moreInclude
	if err := in.load(a, "include", &f.include); err != nil {
		return err
	}
	if len(in.files)+len(in.foldedFiles) > 0 && len(f.include)+len(in.folded) == 0 {
		return exit.Usagef("--include-file holds no pattern; leave the flag out to restore everything")
	}
	if f.byName && f.Options.NumericIDs {
		return exit.Usagef("give only one of --numeric-ids and --ownership-by-name")
	}
	if a.LikeRestic() {
		f.isFolder = true
		f.Options.NumericIDs = !f.byName
		if !f.HasOverwrite() {
			f.Options.Overwrite, f.Options.KeepClosed = restorer.Always, true
		}
	}
	return f.moreExclude.load(a, "exclude", &f.exclude)
}

// tellRestored names an item for -vv.
func tellRestored(a *cli.App, e snapshot.Event) {
	switch e.Action {
	case snapshot.Done:
		snaps.TellRestored(a, "restored", e.Path, e.Size)
	case snapshot.Unchanged:
		snaps.TellRestored(a, "unchanged", e.Path, e.Size)
	case snapshot.Deleted:
		snaps.TellRestored(a, "deleted", e.Path, e.Size)
	default:
	}
}
