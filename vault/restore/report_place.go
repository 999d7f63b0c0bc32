package restore

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/snapshot/restorer"
)

// stepAside gives a report inside the target a temporary name that Delete spares, and removes the
// report of an earlier run. It does nothing for a report outside the target.
func (r *Report) stepAside() error {
	final, err := r.placeInTarget()
	if err != nil || final == "" {
		return err
	}
	if err := linkguard.Remove(final); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	dir, name := filepath.Split(final)
	r.final, r.Path, r.inTarget = final, dir+restorer.ReportPrefix+name, true
	_ = linkguard.Remove(r.Path) // if it stays, open fails
	return nil
}

// checkReplaceable refuses an existing file that the report may not replace. It changes nothing.
func (r *Report) checkReplaceable() error {
	if r.inTarget {
		return nil
	}
	if final, err := r.placeInTarget(); err != nil || final != "" {
		return err
	}
	f, err := linkguard.OpenFile(r.Path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return f.Close()
}

// placeInTarget returns the real path of a report inside the target, and nothing for one outside.
func (r *Report) placeInTarget() (string, error) {
	path, err := filepath.Abs(r.Path)
	if err != nil {
		return "", err
	}
	dir, name := filepath.Dir(path), filepath.Base(path)
	if dir == "/dev" || dir == "/dev/fd" { // streams, although the target may be /
		return "", nil
	}
	real, err := filepath.EvalSymlinks(dir)
	if errors.Is(err, fs.ErrNotExist) { // not made here: only a new target gets the metadata of PATH
		return "", fmt.Errorf("the folder %s does not exist yet; name a file in an existing folder", dir)
	}
	if err == nil {
		err = checkWay(dir, real)
	}
	if err != nil {
		return "", err
	}
	if !liesIn(real, r.target) {
		if liesIn(dir, r.target) {
			return "", fmt.Errorf("%s leads through a link in the target; name a file outside the target", r.Path)
		}
		return "", nil
	}
	final := filepath.Join(real, name)
	return final, checkIsReport(final)
}

// checkWay judges the links that have led from a folder's path to its real one, in which no later step can see them.
func checkWay(dir, real string) error {
	return linkguard.PinFolder(dir, func(judged string) error {
		opened, err := os.Stat(judged)
		if err != nil {
			return err
		}
		if found, err := os.Stat(real); err != nil || !os.SameFile(opened, found) {
			return fmt.Errorf("the folder %s was replaced while it was opened", dir)
		}
		return nil
	})
}

// liesIn reports whether an absolute path is a folder or passes through it.
func liesIn(path, folder string) bool {
	want, err := os.Stat(folder)
	for last := ""; err == nil && path != last; last, path = path, filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && os.SameFile(info, want) {
			return true
		}
	}
	return false
}

// checkIsReport accepts a report, an empty file or none, and refuses anything else.
func checkIsReport(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case !info.Mode().IsRegular() || info.Size() > 0 && !isReport(path):
		return fmt.Errorf("%s is in the target and is not a report; name another file", path)
	}
	return nil
}

func isReport(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	p := make([]byte, 16<<10)
	n, _ := f.Read(p) // an unreadable file is no report
	return bytes.HasPrefix(p, []byte("{")) && bytes.Contains(p[:n], []byte(`"message_type":"`))
}

// replacesSecret reports whether the file holds a kit, a share or a key, as text or as a page. It opens no pipe.
func (r *Report) replacesSecret() bool {
	path := r.Path
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	text, err := typed.ReadOrPage(f, 64<<10)
	if isReport(path) { // or other output of --json
		return bytes.Contains(text, []byte(`"share":"`))
	}
	return err == nil && r.holdsSecret(text)
}

// checkReplaced fails if a restored file has taken the place of the open report.
func (r *Report) checkReplaced() error {
	if !r.inTarget {
		return nil
	}
	ours, err := r.file.Stat()
	if err != nil {
		return err
	}
	if there, err := os.Lstat(r.Path); err != nil || !os.SameFile(ours, there) {
		return fmt.Errorf("%s was replaced during the restore", r.Path)
	}
	return nil
}

// takeName gives the complete report its name, unless a restored file has it.
func (r *Report) takeName() error {
	if _, err := os.Lstat(r.final); err == nil {
		return fmt.Errorf("%s is a restored file, so the report stays in %s", r.final, r.Path)
	}
	if err := linkguard.Rename(r.Path, r.final); err != nil {
		return err
	}
	r.Path = r.final
	return nil
}
