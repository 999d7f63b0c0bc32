package outfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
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
const Help = "write to this `file` once all is there; one with other work needs --overwrite"

// File is a named output.
type File struct {
	App        *cli.App
	Path       string
	Overwrite  bool
	SharesFlag bool        // --overwrite decides about other files too
	IsSaved    func() bool // reports whether a backup has the old file's content; may be nil
	IsSealed   bool        // the content ends with a Seal
}

// AddOverwrite adds the flag for File.Overwrite.
func AddOverwrite(c *cobra.Command, overwrite *bool) {
	c.Flags().BoolVar(overwrite, "overwrite", false, "replace an existing file, whatever it holds")
}

// Write makes what fill writes, about size bytes, the content of the file. If it fails, the old file is as it was.
func (f File) Write(size int64, fill func(io.Writer) error) error {
	if !mayBeFile(f.Path) {
		return atomicfile.WriteStream(f.Path, size, fill) // it words the refusal
	}
	if _, err := linkguard.EvalSymlinks(filepath.Dir(f.Path)); errors.Is(err, linkguard.ErrForeignLink) { // no flag helps
		return fmt.Errorf("write %s: %w", f.Path, err)
	}
	if err := f.checkJournals(false); err != nil {
		return err
	}
	before, _ := os.Lstat(f.Path) // nil if nothing is there
	if !f.mayReplace() {
		return f.refuseUnlessEqual(before, fill)
	}
	staged, hash := stagedPath(f.Path), newHash()
	err := atomicfile.WriteStream(staged, size, func(w io.Writer) error {
		if f.IsSealed {
			return writeSealed(io.MultiWriter(w, hash), hash, fill)
		}
		return fill(io.MultiWriter(w, hash))
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", f.Path, err)
	}
	if err := f.replaceBy(staged, before); err != nil {
		return errors.Join(err, linkguard.Remove(staged))
	}
	f.remember(sumOf(hash))
	return atomicfile.SyncDirIfAble(filepath.Dir(f.Path))
}

// refuseUnlessEqual writes nothing. It reads the new content only as far as the old file has it too.
func (f File) refuseUnlessEqual(info fs.FileInfo, fill func(io.Writer) error) error {
	if info == nil || !info.Mode().IsRegular() {
		return f.refuse(f.Path)
	}
	file, err := os.Open(f.Path)
	if err != nil {
		return f.refuse(f.Path)
	}
	defer file.Close()
	old := &comparer{old: file}
	err = fill(old)
	if err != nil && !old.differs {
		return err
	}
	if old.differs || old.at != info.Size() {
		return f.refuse(f.Path)
	}
	f.Remember()
	return nil
}

// comparer fails at the first write that differs from a file.
type comparer struct {
	old     io.ReaderAt
	at      int64
	differs bool
}

func (c *comparer) Write(p []byte) (int, error) {
	old := make([]byte, len(p))
	n, _ := c.old.ReadAt(old, c.at) // what cannot be read differs
	c.at += int64(n)
	if !bytes.Equal(old[:n], p) {
		c.differs = true
		return 0, fs.ErrExist
	}
	return n, nil
}

// replaceBy looks again at what was judged before the download.
func (f File) replaceBy(staged string, before fs.FileInfo) error {
	isDatabase := filesys.FolderByPath(filepath.Dir(staged)).ShowsDatabase(filepath.Base(staged))
	if err := f.checkJournals(isDatabase); err != nil {
		return err
	}
	now, err := os.Lstat(f.Path)
	isAsBefore := err == nil && before != nil && now.Size() == before.Size() && now.ModTime().Equal(before.ModTime())
	if !isAsBefore && !f.mayReplace() {
		return f.refuse(f.Path)
	}
	return f.dropJournals(isDatabase, func() error { return atomicfile.Rename(staged, f.Path) })
}

// Check returns the error with which Vacate would refuse.
func (f File) Check() error {
	f, ok := f.behindLinks()
	if !ok {
		return nil
	}
	if !f.mayReplace() {
		return f.refuse(f.Path)
	}
	return f.checkJournals(false)
}

// Vacate is for a caller that writes the file bit by bit, and through links. Afterwards the path has nothing that must
// not be overwritten. The caller ends with Remember.
func (f File) Vacate() error {
	f, ok := f.behindLinks()
	if !ok {
		return nil
	}
	if err := f.Check(); err != nil {
		return err
	}
	return f.dropJournals(false, func() error { return nil })
}

// Remember notes that the file is holdfast's own, as it is now.
func (f File) Remember() {
	f, ok := f.behindLinks()
	if !ok {
		return
	}
	if content, _, err := sumOfFile(f.Path); err == nil {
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
