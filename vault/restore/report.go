package restore

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/system/linkguard"
)

// Names of reports in the target. No host's folder begins with a dot, and Delete spares their prefix.
const (
	ReportName  = ".holdfast-report.jsonl"
	MissingName = ".holdfast-missing.jsonl"
)

// Report is the file for the lines of a restore's report. It replaces no restored file and no secret, and
// follows no link that a snapshot has put into the target.
type Report struct {
	Path string // where it is now; empty if nothing is written

	target      string
	final       string // the name that was chosen inside the target; the file gets it after the restore
	inTarget    bool   // the name is ours, and what a snapshot may have put there is not followed
	holdsSecret func([]byte) bool

	waiting bool // a file is at Path, and stays until Start
	file    *os.File
	out     *bufio.Writer
	err     error
}

// ReportAt is a report at a path that the user has chosen; with an empty one nothing is written. HoldsSecret
// tells whether a text is a kit, a share or a key.
func ReportAt(path, target string, holdsSecret func([]byte) bool) *Report {
	return &Report{Path: path, target: target, holdsSecret: holdsSecret}
}

// ReportIn is a report in the target, named ReportName or MissingName. Its first line makes the file.
func ReportIn(target, name string) *Report {
	return &Report{Path: filepath.Join(target, name), target: target, inTarget: true}
}

// Begin refuses a report that cannot be written. A file with content stays until Start, so that a
// mistyped snapshot does not cost it.
func (r *Report) Begin() error {
	if !r.inTarget && r.replacesSecret() {
		return fmt.Errorf("%s holds a recovery kit, a share or a key, and would be replaced; name another file", r.Path)
	}
	r.waiting = true
	if info, err := os.Stat(r.Path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || isDescriptor(r.Path) {
		return r.Start()
	}
	return r.checkReplaceable()
}

// Start replaces the report of an earlier run, once.
func (r *Report) Start() error {
	if !r.waiting || r.Path == "" {
		return nil
	}
	if r.waiting = false; r.inTarget {
		_ = linkguard.Remove(r.Path) // if it stays, open fails
		return nil
	}
	if r.err = r.stepAside(); r.err == nil {
		r.open()
	}
	return r.err
}

// isDescriptor reports whether a path names an open descriptor, behind which may be a log that must not be emptied.
func isDescriptor(path string) bool {
	return path == "/dev/stdout" || path == "/dev/stderr" || strings.HasPrefix(path, "/dev/fd/") || strings.HasPrefix(path, "/proc/self/fd/")
}

func (r *Report) open() {
	open, flags := linkguard.OpenFile, os.O_WRONLY|os.O_CREATE|os.O_TRUNC
	if isDescriptor(r.Path) {
		open, flags = os.OpenFile, os.O_WRONLY|os.O_APPEND
	}
	if r.inTarget {
		flags |= os.O_EXCL
		_ = linkguard.MkdirAll(filepath.Dir(r.Path), 0o700) // if it fails, so does OpenFile
	}
	if r.file, r.err = open(r.Path, flags, 0o600); r.err == nil {
		r.out = bufio.NewWriter(r.file)
	}
}

// Write adds lines. After an error nothing more is written, and Close returns it.
func (r *Report) Write(p []byte) (n int, err error) {
	if r.Path == "" {
		return len(p), nil
	}
	if r.Start() == nil && r.err == nil && r.out == nil {
		r.open()
	}
	if r.err == nil {
		n, r.err = r.out.Write(p)
	}
	return n, r.err
}

// Flush hands the lines so far to the system, so that they survive a kill.
func (r *Report) Flush() {
	if r.err == nil && r.out != nil {
		r.err = r.out.Flush()
	}
}

// Opened reports whether the file has been made.
func (r *Report) Opened() bool { return r.out != nil }

// Close completes the file, if it was opened, and returns the report's first error.
func (r *Report) Close() error {
	if r.out == nil {
		return r.err
	}
	r.Flush()
	r.file.Sync() // it may be a pipe
	r.err = cmp.Or(r.err, r.checkReplaced(), r.file.Close())
	if r.err == nil && r.final != "" {
		r.err = r.takeName()
	}
	return r.err
}
