package statustext

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/internal/format/prose"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/drillbook"
)

// Drills enters what this device has not reported yet, and returns the vault's drills. The error
// says that there may be newer ones.
func Drills(ctx context.Context, a *cli.App, s *vault.Session) (drillbook.Standing, error) {
	members := drillbook.MembersOf(s.Replica)
	if err := drillbook.Forward(ctx, s.Home, s.Profile, members); err != nil {
		a.Warn("this machine's drill report is not in the ledger: %v", err)
	}
	return drillbook.Look(ctx, s.Home, members)
}

// DrillText says in one sentence how a drill ended, and when.
func DrillText(e drillbook.Entry, now time.Time) string {
	text := fmt.Sprintf("drill of %s on device %s", drillKindText(e.Kind), cmp.Or(e.Device, e.By.Short()))
	ago := prose.Age(ledger.Time(e.Time), now) + " ago"
	switch e.Result {
	case ledger.DrillPassed:
		text += " passed " + ago
		if e.Estimate > 0 {
			text += ", with an estimate of " + prose.SpanOfSeconds(e.Estimate) + " for a full restore"
		}
	case ledger.DrillPlanned:
		text += " has not run yet"
	case ledger.DrillDismissed:
		text += " failed " + ago + ", and was dismissed"
	default:
		text += " FAILED " + ago + ": " + DrillFailure(e.Result)
	}
	switch {
	case e.Overdue(now) && !e.Result.Failed():
		text = "OVERDUE: " + text + "; it should run every " + prose.SpanOfSeconds(e.Every)
	case e.Every > 0:
		text += "; it runs every " + prose.SpanOfSeconds(e.Every)
	}
	return text
}

func drillKindText(k ledger.DrillKind) string {
	text := "all files"
	if k.Sample > 0 {
		text = prose.Plural(int(k.Sample), "file")
	}
	var with []string
	for _, one := range []struct {
		set  bool
		text string
	}{{k.Scope != 0, "chosen sources"}, {k.Scratch && !k.Command, "--scratch"}, {k.Command, "--exec"}, {k.Guardians, "--as-guardians"}} {
		if one.set {
			with = append(with, one.text)
		}
	}
	if len(with) > 0 {
		text += " (" + strings.Join(with, ", ") + ")"
	}
	return text
}

// DrillNext says what ends an alarm.
func DrillNext(e drillbook.Entry) string {
	if e.Result.Failed() {
		return "run the same holdfast drill on that device to see why; the alarm ends when it passes"
	}
	return "check that device's timer, or end the schedule there with holdfast drill remove"
}

// DrillFailure says why a drill failed.
func DrillFailure(r ledger.DrillResult) string {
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
