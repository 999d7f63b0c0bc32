package restoring

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"path/filepath"
	"slices"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/outfile"
	"holdfast/internal/prose"
	"holdfast/snapshot"
	"holdfast/snapshot/filetarget"
	"holdfast/snapshot/restorer"
	"holdfast/vault/object"
	"holdfast/vault/restore"
)

// fileState is the state of an item in a report.
type fileState string

const (
	stateRestored   fileState = "restored"
	stateUnchanged  fileState = "unchanged"
	stateKept       fileState = "kept"
	stateDeleted    fileState = "deleted"
	stateOutdated   fileState = "outdated"
	stateLost       fileState = "lost"
	stateOutOfReach fileState = "out_of_reach"
	stateFailed     fileState = "failed"
)

// report writes one JSON line for each item of a restore. Its last line is a summary, so a report that
// was cut short can be recognised.
type report struct {
	app    *cli.App
	file   *restore.Report
	named  outfile.File // of --report
	target string       // as it was typed
	given  string       // see Flags.target

	onlyMissing bool     // the file is made when data is missing, and lists only that
	whole       bool     // it is a recovery, and names its snapshots
	earlier     []string // see restore.Config.Earlier

	started bool
	refused error // why it has not started
	states  map[fileState]int64
	written hash.Hash
}

// newReport chooses the report of a restore: the file of --report, or one in the target.
func newReport(a *cli.App, f Flags) *report {
	r := &report{app: a, named: f.ReportFile(a), target: f.Options.Target, given: f.target(), whole: f.ReportAll, states: map[fileState]int64{}, written: sha256.New()}
	switch {
	case f.Report != "" || f.Options.DryRun: // a dry run has no --report
		r.file = restore.ReportAt(f.Report, r.target, backupflags.HoldsSecret)
	case f.ReportAll:
		r.file = restore.ReportIn(r.target, restore.ReportName)
	default:
		r.file, r.onlyMissing = restore.ReportIn(r.target, restore.MissingName), true
	}
	// Only if all sources are restored are other snapshots in the target of another time.
	if f.ReportAll || f.AllHosts && len(slices.Concat(f.filter.Devices, f.filter.Hosts, f.filter.Paths, f.filter.Tags)) == 0 {
		r.earlier = r.file.Earlier()
	}
	return r
}

func (r *report) begin() error {
	if err := r.file.Begin(); err != nil {
		return exit.BadValue("report", err)
	}
	return r.named.Check()
}

// start replaces the report of an earlier run, once, and keeps the snapshots that it named.
func (r *report) start() error {
	if r.started {
		return r.refused
	}
	r.started = true
	r.refused = r.named.Vacate()
	if r.refused != nil {
		return r.refused
	}
	if err := r.file.Start(); err != nil {
		return exit.BadValue("report", err)
	}
	if len(r.earlier) > 0 {
		r.nameSnapshots(r.earlier)
	}
	return nil
}

func (r *report) write(m cli.Message) {
	if r.file.Path != "" && r.start() == nil {
		_ = cli.WriteMessage(io.MultiWriter(r.written, r.file), m) // finish gets the error
	}
}

// nameSnapshots writes the line that restore.Report.Earlier reads, at once: the run may be killed.
func (r *report) nameSnapshots(ids []string) {
	if !r.whole && (r.onlyMissing || len(r.earlier) == 0) {
		return
	}
	folder, _ := filepath.Abs(r.target)
	r.write(reportSnapshotsMessage{ids, folder})
	r.file.Flush()
}

// item notes what has become of a path, unless it has no state.
func (r *report) item(state fileState, e restore.Item) {
	if state == "" {
		return
	}
	r.states[state]++
	gaps := damageOf(e.Err)
	if r.onlyMissing && gaps == nil && state != stateLost && state != stateOutOfReach {
		return
	}
	if r.onlyMissing && filetarget.IsPathOf(r.given, e.Path) { // the list would need a folder in the file's place
		return
	}
	m := reportFileMessage{State: state, Path: cli.PathOf(cmp.Or(e.Path, "/")), Type: e.Type, SnapshotID: snapshotID(e.Snapshot), Target: r.asTyped(e.Target), damage: gaps}
	if e.Err != nil {
		text := prose.OneLine(e.Err.Error())
		m.Error = &text
	} else if size := e.Size; state != stateOutdated {
		m.Size = &size
	}
	r.write(m)
}

// asTyped returns the target of an event in the user's spelling.
func (r *report) asTyped(target string) string {
	if target == r.given {
		return r.target
	}
	return target
}

// stateOf returns nothing for an event that is not reported. A folder is reported only if it fails.
func stateOf(e snapshot.Event) fileState {
	switch {
	case e.Action == snapshot.Failed && exit.IsLost(e.Err):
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

// ended notes the items that did not get their own names, and the wanted ones that the backup could not read.
func (r *report) ended(e restore.Ended) {
	if r.onlyMissing {
		return
	}
	id, target := snapshotID(e.Snapshot), r.asTyped(e.Options.Target)
	for _, x := range e.Summary.Renames {
		r.write(reportRenamedMessage{cli.PathOf(x.Path), x.Name, id, target})
	}
	for _, u := range restorer.UnreadWanted(e.Snapshot.Info, e.Path, e.Options) {
		r.write(reportUnreadMessage{cli.PathOf(string(u.Path)), u.Error, id, target})
	}
}

// finish ends the report with the restore's result, says where it is, and returns the command's result.
func (r *report) finish(end error) error {
	last := reportEndMessage{ExitCode: exit.Done.Code, States: r.states}
	if end != nil {
		last.ExitCode = exit.Explain(end).Exit.Code
	}
	if r.file.Opened() {
		last.Checksum = hex.EncodeToString(r.written.Sum(nil))
		r.write(last)
	}
	err := r.file.Close()
	if r.file.Opened() {
		r.named.Remember()
	}
	switch {
	case err != nil && end == nil:
		return exit.WithHint(fmt.Errorf("everything was restored, but the report failed: %w", err), exit.Unread, "run the same command again with --report FILE in another place")
	case err != nil:
		r.app.Warn("the report failed: %v; --report FILE writes it elsewhere", err)
	case !r.file.Opened():
	default:
		r.app.Report(reportMessage{cli.PathOf(r.file.Path), r.states}, func() {
			if r.onlyMissing {
				r.app.Warn("the list of what is missing is in %s", r.file.Path)
			} else {
				r.app.Say("the state of every file is in %s", cli.FileName(r.file.Path))
			}
		})
	}
	return end
}
