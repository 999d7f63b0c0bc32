package outfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/snapshot/filesys"
)

// Help describes a flag that names a File.
const Help = "write to this `file` once all is there; an old one gets the suffix " + asideSuffix

// File is a named output.
type File struct {
	App        *cli.App
	Path       string
	Overwrite  bool // nothing is set aside
	SharesFlag bool // --overwrite decides about other files too, so no hint suggests it
}

// AddOverwrite adds the flag for File.Overwrite.
func AddOverwrite(c *cobra.Command, overwrite *bool) {
	c.Flags().BoolVar(overwrite, "overwrite", false, "replace an existing file, and set nothing aside")
}

// Write makes what fill writes, about size bytes, the content of the file. If it fails, the old file is as it was.
//
// SPEC: Once the new file is complete, the old one is renamed aside with its journals, unless holdfast knows it as its own and unchanged.
func (f File) Write(size int64, fill func(io.Writer) error) error {
	if !mayBeFile(f.Path) {
		return atomicfile.WriteStream(f.Path, size, fill) // it words the refusal
	}
	if err := f.checkEarly(size); err != nil {
		return err
	}
	staged, hash := stagedPath(f.Path), newHash()
	err := atomicfile.WriteStream(staged, size, func(w io.Writer) error { return fill(io.MultiWriter(w, hash)) })
	if err != nil {
		return fmt.Errorf("write %s: %w", f.Path, err)
	}
	written := sumOf(hash)
	if err := f.replaceBy(staged, written); err != nil {
		return errors.Join(err, linkguard.Remove(staged))
	}
	f.remember(written)
	return atomicfile.SyncDirIfAble(filepath.Dir(f.Path))
}

// checkEarly spares a long download that would be refused at its end.
func (f File) checkEarly(size int64) error {
	if err := f.checkUnused(); err != nil {
		return err
	}
	info, err := os.Lstat(f.Path)
	mayBeEqual := err == nil && info.Size() == size
	if mayBeEqual || f.takenName() == "" {
		return nil
	}
	return f.checkAside(f.findOld(false, ""))
}

func (f File) replaceBy(staged string, written sum) error {
	if err := f.checkUnused(); err != nil {
		return err
	}
	isDatabase := filesys.FolderByPath(filepath.Dir(staged)).ShowsDatabase(filepath.Base(staged))
	return f.displace(f.findOld(isDatabase, written), func() error { return atomicfile.Rename(staged, f.Path) })
}

// Check returns the error with which Vacate would refuse.
func (f File) Check() error {
	f, ok := f.behindLinks()
	if !ok {
		return nil
	}
	if err := f.checkUnused(); err != nil {
		return err
	}
	return f.checkAside(f.findOld(false, ""))
}

// Vacate is for a caller that writes the file bit by bit, and through links. Afterwards the path has nothing that must
// not be overwritten. The caller ends with Remember.
func (f File) Vacate() error {
	f, ok := f.behindLinks()
	if !ok {
		return nil
	}
	if err := f.checkUnused(); err != nil {
		return err
	}
	return f.displace(f.findOld(false, ""), func() error { return nil })
}

// Remember notes that the file is holdfast's own, as it is now.
func (f File) Remember() {
	f, ok := f.behindLinks()
	if !ok {
		return
	}
	if content, err := sumOfFile(f.Path); err == nil {
		f.remember(content)
	}
}

// behindLinks returns the regular file to which the path leads, if there is one.
func (f File) behindLinks() (File, bool) {
	info, err := os.Stat(f.Path)
	if err != nil || !info.Mode().IsRegular() || !mayBeFile(f.Path) {
		return f, false
	}
	if link, err := os.Lstat(f.Path); err == nil && link.Mode().IsRegular() {
		return f, true
	}
	f.Path, err = linkguard.EvalSymlinks(f.Path) // opening the file meets the same error
	return f, err == nil
}

// mayBeFile is false for a folder, a device, a pipe, and the name of an open descriptor.
func mayBeFile(path string) bool {
	link, _ := os.Readlink(path)
	if strings.HasPrefix(link, "/proc/") || strings.HasPrefix(path, "/dev/fd/") || strings.HasPrefix(path, "/proc/") {
		return false
	}
	info, err := os.Stat(path)
	return err != nil || info.Mode().IsRegular()
}

// stagedPath is the same in every run, so that the next one clears up after a kill.
func stagedPath(path string) string {
	return filepath.Join(filepath.Dir(path), ".holdfast-output-"+string(sumOfText(filepath.Base(path)))[:16])
}
