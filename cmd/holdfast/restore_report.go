package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/snapshot"
)

// Names of reports in the target. No host's folder begins with a dot, and --delete spares their prefix.
const (
	reportName  = ".holdfast-report.jsonl"
	missingName = ".holdfast-missing.jsonl"
)

// States of a file in a report.
const (
	stateRestored   = "restored"
	stateUnchanged  = "unchanged"
	stateKept       = "kept"
	stateDeleted    = "deleted"
	stateOutdated   = "outdated"
	stateLost       = "lost"
	stateOutOfReach = "out_of_reach"
	stateFailed     = "failed"
)

// restoreReport is a file with one JSON line for each item of a restore. Its last line is a summary, so
// a report that was cut short can be recognised.
type restoreReport struct {
	app         *app
	target      string
	path        string
	final       string // the name that --report has in the target; the file gets it after the restore
	inTarget    bool   // the name is ours, and what a snapshot may have put there is not followed
	onlyMissing bool   // the file is made when data is missing, and lists only that

	whole      bool     // it is a recovery, and names its snapshots
	unfiltered bool     // all sources are restored, so other snapshots in the target are of another time
	earlier    []string // see snapshots

	waiting bool // a file is at path, and stays until start

	file   *os.File
	out    *bufio.Writer
	err    error
	states map[string]int64
}

// newReport chooses the report of a restore: the file of --report, or one in the target.
func (a *app) newReport(f restoreFlags) *restoreReport {
	r := &restoreReport{app: a, target: f.options.Target, path: f.report, whole: f.reportAll, states: map[string]int64{}}
	r.unfiltered = f.reportAll || f.allHosts && len(slices.Concat(f.filter.Devices, f.filter.Hosts, f.filter.Paths, f.filter.Tags)) == 0
	switch {
	case f.options.DryRun:
		r.path = ""
	case f.report == "" && f.reportAll:
		r.path, r.inTarget = filepath.Join(f.options.Target, reportName), true
	case f.report == "":
		r.path, r.inTarget, r.onlyMissing = filepath.Join(f.options.Target, missingName), true, true
	}
	return r
}

// begin refuses a report that cannot be written. A file with content stays until start, so that a
// mistyped snapshot does not cost it.
func (r *restoreReport) begin() error {
	if r.unfiltered {
		r.earlier = reportedSnapshots(filepath.Join(r.target, reportName), r.target)
		r.earlier = slices.Compact(slices.Sorted(slices.Values(append(r.earlier, reportedSnapshots(r.path, r.target)...))))
	}
	if !r.inTarget && isSecretFile(r.path) {
		return usagef("--report: %s holds recovery words, a share or a key, and would be replaced; name another file", r.path)
	}
	r.waiting = true
	if info, err := os.Stat(r.path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || isDescriptor(r.path) {
		return r.start()
	}
	if err := r.checkReplaceable(); err != nil {
		return usagef("--report: %w", err)
	}
	return nil
}

// start replaces the report of an earlier run, once.
func (r *restoreReport) start() error {
	if !r.waiting {
		return nil
	}
	r.waiting = false
	err := r.replace()
	if err == nil && len(r.earlier) > 0 {
		r.nameSnapshots(r.earlier)
	}
	return err
}

func (r *restoreReport) replace() error {
	if r.inTarget {
		os.Remove(r.path) // if it stays, open fails
		return nil
	}
	if r.path == "" {
		return nil
	}
	if r.err = r.stepAside(); r.err != nil || r.open() != nil {
		return usagef("--report: %w", r.err)
	}
	return nil
}

// isDescriptor reports whether a path names an open descriptor, behind which may be a log that must not be emptied.
func isDescriptor(path string) bool {
	return path == "/dev/stdout" || path == "/dev/stderr" || strings.HasPrefix(path, "/dev/fd/") || strings.HasPrefix(path, "/proc/self/fd/")
}

func (r *restoreReport) open() error {
	flags := os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	if isDescriptor(r.path) {
		flags = os.O_WRONLY | os.O_APPEND
	}
	if r.inTarget {
		flags |= os.O_EXCL
		os.MkdirAll(filepath.Dir(r.path), 0o700) // if it fails, so does OpenFile
	}
	if r.file, r.err = os.OpenFile(r.path, flags, 0o600); r.err == nil {
		r.out = bufio.NewWriter(r.file)
	}
	return r.err
}

func (r *restoreReport) write(fields map[string]any) {
	if r.path == "" || r.start() != nil || r.err != nil || r.out == nil && r.open() != nil {
		return
	}
	r.err = r.app.line(r.out, fields)
}

// item notes what has become of a path of a snapshot that goes into target.
func (r *restoreReport) item(snap catalog.Snapshot, target string, e snapshot.Event) {
	if state := stateOf(e); state != "" {
		r.itemAs(state, snap, target, e)
	}
}

func (r *restoreReport) itemAs(state string, snap catalog.Snapshot, target string, e snapshot.Event) {
	r.states[state]++
	var damage *snapshot.Damage
	if damaged := errors.As(e.Err, &damage); r.onlyMissing && !damaged && state != stateLost && state != stateOutOfReach {
		return
	}
	fields := map[string]any{"message_type": "file", "state": state, "type": e.Type, "snapshot_id": snap.ID(), "target": target}
	pathField(fields, cmp.Or(e.Path, "/"))
	if e.Err != nil {
		fields["error"] = oneLine(e.Err.Error())
	} else if state != stateOutdated {
		fields["size"] = e.Size
	}
	damageFields(fields, e.Err)
	r.write(fields)
}

// stateOf returns nothing for an event that is not reported. A folder is reported only if it fails.
func stateOf(e snapshot.Event) string {
	switch {
	case e.Action == snapshot.Failed && isLost(e.Err):
		return stateLost
	case e.Action == snapshot.Failed && errors.Is(e.Err, object.ErrOutOfReach):
		return stateOutOfReach
	case e.Action == snapshot.Failed:
		return stateFailed
	case e.Action == snapshot.Deleted:
		return stateDeleted
	case e.Action == snapshot.Done && e.Type != snapshot.Dir:
		return stateRestored
	case e.Kept:
		return stateKept
	case e.Action == snapshot.Unchanged:
		return stateUnchanged
	}
	return ""
}

func isLost(err error) bool { return errors.Is(err, object.ErrLost) }

// damageFields adds the byte ranges that a file lacks, if err has them.
func damageFields(fields map[string]any, err error) {
	var damage *snapshot.Damage
	if !errors.As(err, &damage) {
		return
	}
	gaps := make([]map[string]any, len(damage.Gaps))
	for i, g := range damage.Gaps {
		gaps[i] = map[string]any{"offset": g.Offset, "length": g.Length, "lost": g.Lost}
	}
	fields["missing"], fields["written"] = gaps, damage.Unwritten == nil
}

// renames notes the items that did not get their own names.
func (r *restoreReport) renames(snap catalog.Snapshot, target string, sum snapshot.Summary) {
	if r.onlyMissing {
		return
	}
	for _, x := range sum.Renames {
		fields := map[string]any{"message_type": "renamed", "snapshot_id": snap.ID(), "target": target, "name": x.Name}
		pathField(fields, x.Path)
		r.write(fields)
	}
}

// unread notes the wanted items that the backup could not read.
func (r *restoreReport) unread(snap catalog.Snapshot, sub string, o snapshot.RestoreOptions) {
	if r.onlyMissing {
		return
	}
	for _, u := range snap.Info.UnreadWanted(sub, o) {
		fields := map[string]any{"message_type": "unread", "snapshot_id": snap.ID(), "target": o.Target, "error": u.Error}
		pathField(fields, string(u.Path))
		r.write(fields)
	}
}

// close ends the report with the restore's result, and reports whether a complete file was written.
func (r *restoreReport) close(end error) (written bool) {
	if r.out == nil {
		return false
	}
	code := exitDone.code
	if end != nil {
		code = explain(end).exit.code
	}
	r.write(map[string]any{"message_type": "summary", "states": r.states, "exit_code": code})
	r.err = cmp.Or(r.err, r.out.Flush())
	r.file.Sync() // it may be a pipe
	r.err = cmp.Or(r.err, r.checkReplaced(), r.file.Close())
	if r.err == nil && r.final != "" {
		r.err = r.takeName()
	}
	return r.err == nil
}

// finish closes the report, says where it is, and returns the command's result.
func (r *restoreReport) finish(end error) error {
	written := r.close(end)
	switch {
	case written && r.app.json:
		fields := map[string]any{"message_type": "report", "states": r.states}
		pathField(fields, r.path)
		r.app.emit(fields)
	case written && r.onlyMissing:
		r.app.warn("the list of what is missing is in %s", r.path)
	case written:
		r.app.say("the state of every file is in %s", fileName(r.path))
	case r.err != nil && end == nil:
		return withHint(fmt.Errorf("everything was restored, but the report failed: %w", r.err), exitUnread, "run the same command again with --report FILE in another place")
	case r.err != nil:
		r.app.warn("the report failed: %v; --report FILE writes it elsewhere", r.err)
	}
	return end
}
