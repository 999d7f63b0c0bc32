package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"holdfast/ledger"
	"holdfast/vault/drill"
	"holdfast/vault/snapshot"
)

// mostDrillFailures is how many paths a person is shown; --json has more.
const mostDrillFailures = 20

func (a *app) printDrill(plan drill.Plan, out drill.Outcome) {
	if out.Standing.Members > 0 {
		a.warnStanding(out.Standing)
	}
	if len(out.Failing) > 0 {
		a.warn("shards were not sent by %s; holdfast status shows the margin", strings.Join(out.Failing, ", "))
	}
	if out.NotEntered != nil {
		a.warn("the report is not in the ledger: %v", out.NotEntered)
	}
	if a.json {
		a.emit(drillOutcomeJSON(plan, out))
		return
	}
	for _, f := range out.Failures[:min(len(out.Failures), mostDrillFailures)] {
		a.warn("not restored: %s of snapshot %.8s, device %s: %v", fileName(f.Path), f.Snapshot, f.Device, f.Err)
	}
	if more := out.Failed - mostDrillFailures; more > 0 {
		a.warn("not restored: %d more", more)
	}
	if out.Result != ledger.DrillPassed {
		a.printf("drill FAILED after %s: %s\n", formatSpan(out.Took), drillFailure(out.Result))
		return
	}
	a.printf("drill passed: %d of %s (%s of %s) from %s restored and verified in %s\n", out.Files, plural(int(out.TotalFiles), "file"),
		formatSize(out.Bytes), formatSize(out.TotalBytes), plural(len(out.Snapshots), "snapshot"), formatSpan(out.Took))
	if plan.Guardians != nil {
		a.printf("the guardians' shares gave the key; it was neither shown nor saved\n")
	}
	a.printf("estimate for restoring all files of these snapshots on a new machine: %s\n", formatSpan(out.Estimate))
	if out.NotEntered == nil {
		a.say("the signed report is in the ledger")
	}
}

func drillOutcomeJSON(plan drill.Plan, out drill.Outcome) map[string]any {
	snapshots, failures := []string{}, []map[string]any{}
	for _, snap := range out.Snapshots {
		snapshots = append(snapshots, snap.ID())
	}
	for _, f := range out.Failures {
		fields := map[string]any{"snapshot": f.Snapshot, "device": f.Device, "error": f.Err.Error()}
		pathField(fields, f.Path)
		failures = append(failures, fields)
	}
	fields := map[string]any{
		"message_type": "drill", "passed": out.Result == ledger.DrillPassed, "result": out.Result, "entered": out.NotEntered == nil,
		"all": plan.Sample == 0, "sample": plan.Sample, "as_guardians": plan.Guardians != nil, "snapshots": snapshots,
		"files_restored": out.Files, "bytes_restored": out.Bytes, "total_files": out.TotalFiles, "total_bytes": out.TotalBytes,
		"failed": out.Failed, "failures": failures, "failing_operators": append([]string{}, out.Failing...), "seconds": out.Took.Seconds(),
	}
	if out.Result == ledger.DrillPassed {
		fields["estimate_seconds"] = out.Estimate.Seconds()
	}
	return fields
}

// drillError gives a failed drill its exit code and hint, where those of a restore do not fit.
func drillError(out drill.Outcome, err error) error {
	if err == nil {
		return nil
	}
	err = fmt.Errorf("the drill failed: %w", err)
	switch {
	case errors.Is(err, snapshot.ErrFull):
		return withHint(err, exitFull, "choose a --scratch folder with more room, and run the drill again")
	case out.Result == ledger.DrillScratch:
		return withHint(err, exitFailed, "choose a --scratch folder that this user can write, and run the drill again")
	case errors.Is(err, errExecTimeout):
		return withHint(err, exitFailed, "find out why the command hangs, or give it more time with --exec-timeout")
	case out.Result == ledger.DrillCommand:
		return withHint(err, exitFailed, "the files were restored, and the command rejected them; see its output above")
	case out.Result == ledger.DrillData && explain(err).exit == exitFailed:
		return withHint(err, exitIntegrity, "run holdfast check --read-data")
	}
	return err
}

// drillFailure says why a drill failed.
func drillFailure(r ledger.DrillResult) string {
	switch r {
	case ledger.DrillData:
		return "not all files could be restored"
	case ledger.DrillNetwork:
		return "the vault's members were out of reach"
	case ledger.DrillScratch:
		return "the scratch folder could not be written"
	case ledger.DrillCommand:
		return "the command that checks the restored files failed"
	case ledger.DrillShares:
		return "the guardians' shares did not give the key"
	case ledger.DrillUnfinished:
		return "it was killed before it ended"
	}
	return "an error stopped it"
}

func spanOfSeconds(n int64) string { return formatSpan(time.Duration(n) * time.Second) }
