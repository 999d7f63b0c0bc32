package restoring

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/snapshot/filetarget"
)

var errSecret = errors.New("holds a recovery kit, a share or a key, which a restore does not replace")

// CheckTarget refuses a target that is of no use whatever the snapshot has. OneSnapshot says that a single file may be
// meant.
func (f *Flags) CheckTarget(a *cli.App, oneSnapshot bool) error {
	target := f.Options.Target
	switch {
	case f.Report != "" && isSameFile(target, f.Report):
		return exit.Usagef("--report and --target name the same file; give the report another name")
	case !oneSnapshot || f.isFolder || !filetarget.IsFile(target):
		return explainTarget(a, target, checkFolder(target))
	case holdsSecret(target):
		return explainTarget(a, target, &filetarget.Error{Path: target, Why: errSecret})
	}
	dir, _ := filepath.Split(target)
	return explainTarget(a, target, filetarget.CheckLinks(dir))
}

func checkFolder(target string) error {
	if err := filetarget.CheckFolder(target); err != nil || target == "" {
		return err
	}
	return filetarget.CheckLinks(target)
}

// target returns the target in the form that a restore takes.
func (f *Flags) target() string {
	if f.isFolder {
		return filetarget.AsFolder(f.Options.Target)
	}
	return f.Options.Target
}

func holdsSecret(file string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	text, err := typed.ReadOrPage(f, 64<<10)
	return err == nil && backupflags.HoldsSecret(text)
}

func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA != nil || errB != nil {
		return cli.Absolute(a) == cli.Absolute(b)
	}
	return os.SameFile(infoA, infoB)
}

// explainTarget adds a command that works to the refusal of a target.
func explainTarget(a *cli.App, target string, err error) error {
	var refused *filetarget.Error
	if errors.As(err, &refused) {
		err = refused
	} else if !errors.Is(err, linkguard.ErrForeignLink) {
		return err
	}
	hint := remedy.Stepf("restore into a folder: %s", commandLine(a.Args).withTarget(target, unusedFolder("restored")).String())
	switch {
	case refused == nil:
		return exit.WithRemedy(fmt.Errorf("the target was refused: %w", err), exit.Failed, remedy.Stepf("if you trust that link, name the folder that it leads to; or %v", hint))
	case errors.Is(err, filetarget.ErrSpecial):
		hint = remedy.Stepf("%v writes a file to standard output; or %v", remedy.Command{"dump"}, hint)
	case errors.Is(err, filetarget.ErrOtherName):
		hint = remedy.Stepf("to replace it, name the file as SNAP:FILE; or %v", hint)
	case errors.Is(err, filetarget.ErrLink):
		hint = remedy.Stepf("--overwrite always replaces the link with the file; or %v", hint)
	}
	return exit.WithRemedy(fmt.Errorf("nothing was restored: %w", err), exit.Failed, hint)
}
