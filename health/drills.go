package health

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/drillbook"
)

func (f Facts) ofDrills() (all []concern.Concern) {
	for _, e := range f.Drills.Alarms() {
		all = append(all, OfDrill(e, f.Drills.Now))
	}
	return all
}

// OfDrill words a drill that has failed or is overdue.
func OfDrill(e drillbook.Entry, now time.Time) concern.Concern {
	if e.Result.Failed() {
		flags := prose.Mark(e.Kind.Scope != 0, ", with the same sources or the same --offsite,") // the record does not say which
		return critical(DrillFailed, DrillKey(e), DrillText(e, now),
			remedy.Stepf("run the same %v on that device%s to see why; the alarm ends when it passes", remedy.Command{"drill"}, flags))
	}
	return critical(DrillOverdue, DrillKey(e), DrillText(e, now),
		remedy.Stepf("check that device's timer, or end the schedule there with %v", remedy.Command{"drill", "remove"}))
}

// DrillKey names a device's drill of one kind.
func DrillKey(e drillbook.Entry) string {
	return ident.SumRaw(fmt.Append(nil, e.By, e.Kind)).Hex()[:16]
}

func (f Facts) drill(key string) (drillbook.Entry, bool) {
	for _, e := range f.Drills.Entries {
		if DrillKey(e) == key {
			return e, true
		}
	}
	return drillbook.Entry{}, false
}

// The kinds of the messages for a drill without an alarm.
const (
	DrillPassed    = "drill_passed"
	DrillDismissed = "drill_dismissed"
)

// DrillResult returns the kind of the message for a drill that has run and is no alarm; otherwise none.
func DrillResult(e drillbook.Entry, now time.Time) string {
	switch {
	case e.Alarm(now):
	case e.Result == ledger.DrillPassed:
		return DrillPassed
	case e.Result == ledger.DrillDismissed:
		return DrillDismissed
	}
	return ""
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

// DrillFailure says why a drill failed.
func DrillFailure(r ledger.DrillResult) string {
	switch r {
	case ledger.DrillData:
		return "not all files could be restored"
	case ledger.DrillNetwork:
		return "the vault could not be reached"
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
