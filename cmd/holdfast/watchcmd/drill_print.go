package watchcmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/recovery/drill"
	"holdfast/snapshot"
	"holdfast/vault/datakind"
)

// mostDrillFailures is how many paths a person is shown; --json has more.
const mostDrillFailures = 20

func PrintDrill(a *cli.App, plan drill.Plan, out drill.Outcome) {
	if out.Standing.Members > 0 {
		a.WarnStanding(out.Standing)
	}
	if store := a.Situation(); len(out.Failing) > 0 && store.Alone {
		a.Warn("some spare data could not be read from %s; %v shows the margin", prose.Some(store.Holding(out.Failing...).Paths()), remedy.Command{"status"})
	} else if len(out.Failing) > 0 {
		a.Warn("shards were not sent by %s; %v shows the margin", strings.Join(out.Failing, ", "), remedy.Command{"status"})
	}
	if out.NotEntered != nil {
		a.Warn("the report is not in the vault: %v", out.NotEntered)
	}
	a.Report(drillMessageOf(plan, out), func() {
		for _, f := range out.Failures[:min(len(out.Failures), mostDrillFailures)] {
			a.Warn("not restored: %s: %v", failedPath(f), f.Err)
		}
		if more := out.Failed - mostDrillFailures; more > 0 {
			a.Warn("not restored: %d more", more)
		}
		if out.Result != ledger.DrillPassed {
			a.Printf("drill FAILED after %s: %s\n", prose.FormatSpan(out.Took), health.DrillFailure(out.Result))
			return
		}
		a.Printf("drill passed: %d of %s (%s of %s) from %s restored and verified in %s\n", out.Files, prose.Plural(int(out.TotalFiles), "file"),
			prose.FormatSize(out.Bytes), prose.FormatSize(out.TotalBytes), drilled(out), prose.FormatSpan(out.Took))
		a.PrintKinds("chosen from", out.Kinds)
		for _, l := range out.Logs {
			a.Printf("the log of %s is unbroken from its base to %s (%s); no server was started\n", l.Database, typed.FormatTime(l.Second), prose.FormatSize(l.Bytes))
		}
		if plan.Guardians != nil {
			a.Printf("the guardians' shares gave the key; it was neither shown nor saved\n")
		}
		sources := cmp.Or(prose.Mark(len(out.Buckets) > 0 || hasObjects(out), "sources"), "snapshots")
		a.Printf("estimate for restoring all files of these %s on a new machine: %s\n", sources, prose.FormatSpan(out.Estimate))
		if out.NotEntered == nil {
			a.Say("the signed report is in the vault")
		}
	})
}

func failedPath(f drill.Failure) string {
	switch f.Bucket {
	case "":
		return fmt.Sprintf("%s of snapshot %.8s, device %s", cli.FileName(f.Path), f.Snapshot, f.Device)
	case drill.AllBuckets:
		return "the buckets"
	}
	return fmt.Sprintf("%s of bucket %s", cli.FileName(f.Path), f.Bucket)
}

// drilled counts the snapshots, objects from put and buckets of a drill.
func drilled(out drill.Outcome) string {
	var all []string
	if len(out.Snapshots) > 0 {
		all = append(all, prose.Plural(len(out.Snapshots), "snapshot"))
	}
	if hasObjects(out) {
		all = append(all, datakind.Objects.Plural())
	}
	if len(out.Buckets) > 0 {
		all = append(all, prose.Plural(len(out.Buckets), "bucket"))
	}
	return strings.Join(all, " and ")
}

func hasObjects(out drill.Outcome) bool {
	return slices.ContainsFunc(out.Kinds, func(c datakind.Coverage) bool {
		return c.Kind == datakind.Objects && c.Count != nil && *c.Count > 0
	})
}

// drillMessage is printed by drill at its end.
type drillMessage struct {
	Passed           bool               `json:"passed"`                     // the drill has found no fault
	Result           ledger.DrillResult `json:"result"`                     // of the drill
	Entered          bool               `json:"entered"`                    // the report is in the ledger
	All              bool               `json:"all"`                        // it restores all files, not a sample
	Sample           int                `json:"sample"`                     // 0 for all files
	AsGuardians      bool               `json:"as_guardians"`               // the key came from guardians' shares
	Snapshots        []string           `json:"snapshots"`                  // the IDs of those that it has tested
	Buckets          []string           `json:"buckets,omitempty"`          // the names of those that it has tested
	Databases        []string           `json:"databases,omitempty"`        // the names of those whose logs it has verified
	Kinds            datakind.Report    `json:"kinds,omitempty"`            // what the files were chosen from
	FilesRestored    int64              `json:"files_restored"`             // and verified
	BytesRestored    int64              `json:"bytes_restored"`             // their size
	TotalFiles       int64              `json:"total_files"`                // from which they were chosen
	TotalBytes       int64              `json:"total_bytes"`                // their size
	Failed           int64              `json:"failed"`                     // files that could not be restored
	Failures         []drillFailure     `json:"failures"`                   // may be fewer than failed
	FailingOperators []string           `json:"failing_operators"`          // that did not send their shards
	Seconds          float64            `json:"seconds"`                    // that it took
	Estimate         *float64           `json:"estimate_seconds,omitempty"` // for a full restore; only if the drill passed
}

func (drillMessage) MessageType() string { return "drill" }

type drillFailure struct {
	cli.Path
	Snapshot string `json:"snapshot"`         // its ID
	Device   string `json:"device"`           // the name of the device that made it
	Error    string `json:"error"`            // what went wrong
	Bucket   string `json:"bucket,omitempty"` // in place of snapshot; * for all of them
}

func drillMessageOf(plan drill.Plan, out drill.Outcome) drillMessage {
	m := drillMessage{
		Passed: out.Result == ledger.DrillPassed, Result: out.Result, Entered: out.NotEntered == nil,
		All: plan.Sample == 0, Sample: plan.Sample, AsGuardians: plan.Guardians != nil, Snapshots: []string{}, Buckets: out.Buckets,
		Kinds: out.Kinds, FilesRestored: out.Files, BytesRestored: out.Bytes, TotalFiles: out.TotalFiles, TotalBytes: out.TotalBytes,
		Failed: out.Failed, Failures: []drillFailure{}, FailingOperators: append([]string{}, out.Failing...), Seconds: out.Took.Seconds(),
	}
	for _, snap := range out.Snapshots {
		m.Snapshots = append(m.Snapshots, snap.ID())
	}
	for _, l := range out.Logs {
		m.Databases = append(m.Databases, l.Database)
	}
	for _, f := range out.Failures {
		m.Failures = append(m.Failures, drillFailure{cli.PathOf(f.Path), f.Snapshot, f.Device, f.Err.Error(), f.Bucket})
	}
	if m.Passed {
		m.Estimate = new(out.Estimate.Seconds())
	}
	return m
}

func damagedDatabaseHint(e *drill.DatabaseError) remedy.Remedy {
	const cause = "the database was damaged when it was backed up; "
	if e.Sound == "" {
		return remedy.Stepf("%sno sound one was found in an earlier snapshot, so repair it; its versions: %v", cause, remedy.Command{"history", e.Path})
	}
	return remedy.Stepf("%sto get it from an earlier snapshot: %v", cause, remedy.Command{"restore", e.Sound[:8] + ":" + e.Path, "--target", "restored"})
}

// drillError gives a failed drill its exit code and hint, where those of a restore do not fit.
func drillError(out drill.Outcome, err error) error {
	if err == nil {
		return nil
	}
	err = fmt.Errorf("the drill failed: %w", err)
	var damaged *drill.DatabaseError
	switch {
	case errors.As(err, &damaged):
		return exit.WithRemedy(err, exit.Integrity, damagedDatabaseHint(damaged))
	case errors.Is(err, snapshot.ErrFull):
		return exit.WithHint(err, exit.Full, "choose a --scratch folder with more free space, and run the drill again")
	case out.Result == ledger.DrillScratch:
		return exit.WithHint(err, exit.Failed, "choose a --scratch folder that this user can write, and run the drill again")
	case errors.Is(err, errExecTimeout):
		return exit.WithHint(err, exit.Failed, "find out why the command hangs, or give it more time with --exec-timeout")
	case out.Result == ledger.DrillCommand:
		return exit.WithHint(err, exit.Failed, "the files were restored, and the command rejected them; see its output above")
	case out.Result == ledger.DrillData && exit.Explain(err).Exit == exit.Failed:
		return exit.WithRemedy(err, exit.Integrity, remedy.Stepf("run %v", remedy.Command{"check", "--read-data"}))
	}
	return err
}
