package health

import (
	"fmt"
	"slices"
	"time"

	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/follow"
	"holdfast/vault/jobs"
	"holdfast/vault/status"
)

// Look returns what a route is to be told of the facts: one concern for each cause. Began is when the check began.
func (f Facts) Look(began time.Time) concern.Look {
	all := append(Route.Select(f.Concerns()), lossalarm.OfNews(f.news)...)
	var told, covered []concern.Concern
	for _, c := range all {
		if c.Kind == BucketsHidden || c.Kind == VotedTwice { // no step ends these, so a reminder would not help
			c.Severity = concern.Note
		}
		if c.Kind == DiskLow { // it may stay so for years; DiskFilling has the reminders
			c.Severity = concern.Note
		}
		if f.covered(c, all) {
			covered = append(covered, c)
		} else {
			told = append(told, c)
		}
	}
	return concern.Look{Time: began, Concerns: told, Judged: func(kind concern.Kind) bool {
		return !Has(covered, kind) && f.judges(kind,
			all)
	}}
}

// covered reports whether another message has the same cause as a concern, and says at least as much.
func (f Facts) covered(c concern.Concern, all []concern.Concern) bool {
	unsafe := Has(all, DataLost, DataOutOfReach, DataDamaged, DataAtRisk, NoBackups)
	blind := slices.ContainsFunc(all, func(b concern.Concern) bool { return b.Kind == Blind && b.Severity == concern.Critical })
	switch c.Kind {
	case OperatorAway, OperatorTrouble, HistoryWithheld:
		return unsafe || blind
	case BucketsAlarm:
		return c.Wait > 0 && blind || !f.Status.Whole() && f.Status.Buckets.Alarm() == bucketview.Thin && Has(all, DataLost, DataOutOfReach)
	case DataOutOfReach, DataAtRisk, DataDamaged:
		return c.Wait > 0 && blind || f.Status.Whole() && Has(all, BucketsAlarm)
	case NoBackups:
		return c.Wait > 0 && blind || Has(all, bucketview.GatewayFull) && f.Status.Next(f.Standing).Kind == status.StepMoreSpace
	case DiskLow, RoomLow:
		return Has(all, NoBackups, bucketview.GatewayFull) || Has(all, DataAtRisk) && f.lacksRoom()
	case VotesLost:
		return f.Status.Voters.MayLose() < 0 && Has(all, NoBackups, DataAtRisk)
	case ChangeUrgent: // the departure and the lost votes have messages of their own
		return !slices.ContainsFunc(f.Due, func(i follow.Item) bool { return i.Urgent && i.Kind != follow.Leaves && i.Kind != follow.Renew })
	}
	return false
}

// judges reports whether a concern of a kind would be in the list if it stood.
func (f Facts) judges(kind concern.Kind, all []concern.Concern) bool {
	fresh := f.hasData() && f.Standing.Enough() == nil
	if slices.Contains(VerdictKinds(), kind) { // one unsafe verdict that gives way to another has not ended
		return fresh && (f.Verdict().Safe() || Has(all, BucketsHidden))
	}
	switch kind {
	case bucketview.GatewayLost: // it lapses, and nothing has come back
		return false
	case Blind, DumpMissing, NotResumed, NotScheduled, KeepRulesStuck:
		return true
	case JobFailed, JobMissed, JobUnknown, LogNoBase, LogInterrupted: // a run that has only begun may yet fail
		return !slices.ContainsFunc(f.Jobs, func(s jobs.State) bool { return s.Open })
	case DrillFailed, DrillOverdue:
		return f.Unchecked[PartDrills] == nil
	case SourceOverdue:
		return fresh && f.Unchecked[PartSources] == nil
	case VotesLost, OperatorTrouble, HistoryWithheld: // an operator that is silent shows none of these
		return fresh && len(f.Silent()) == 0
	case DiskLow, DiskFilling: // a disk that is away is no emptier, and one kind may give way to the other
		return len(f.Disks) > 0 && !f.Store.HasFault() && !Has(all, DiskLow, DiskFilling)
	case RoomLow: // a full node that is silent limits nothing
		return fresh && f.Status.Room.Enough() && len(f.Silent()) == 0
	case MarginLow: // a verdict that is not safe takes its place, and members that are silent confirm no loss
		isConfirmed := f.Verdict().Safe() && f.Standing.Enough() == nil
		isJudged := f.Visitor || isConfirmed
		return isJudged && f.Margin.Level != ""
	case ChangeUrgent:
		return fresh && f.Closed
	case BucketsAlarm, OperatorAway, VotedTwice, WeakRelays:
		return fresh
	}
	return slices.Contains(f.Asked, kind)
}

// Message returns the kind and the text of a notice on a route. The kind is empty if a concern has only
// given way to another.
func (f Facts) Message(n concern.Notice) (kind, text string) {
	if !n.Over {
		return string(n.Kind), n.Text()
	}
	switch n.Kind {
	case DataLost, AllDeleted: // the data may not have come back
		return string(n.Kind) + "_recovered", fmt.Sprintf("all that vault %s keeps now can be read, so the alarm of %s ends; it was: %s",
			f.Name, typed.FormatTime(n.Since), n.Subject)
	case Blind:
		return "blind_recovered", "RECOVERED: vault " + f.Name + " can be checked again"
	case DrillFailed, DrillOverdue:
		if e, ok := f.drill(n.Key); ok && (e.Alarm(f.Drills.Now) || e.Result != ledger.DrillPlanned) {
			return DrillResult(e, f.Drills.Now), DrillText(e, f.Drills.Now)
		}
		return "drill_removed", "a drill is no longer recorded, so its alarm ends: " + n.Subject
	case JobFailed, JobMissed, JobUnknown:
		if slices.ContainsFunc(OfJobs(f.Jobs), func(c concern.Concern) bool { return c.Key == n.Key }) {
			return "", ""
		}
		return "job_recovered", n.Text()
	case SourceOverdue:
		if slices.ContainsFunc(f.Sources, func(src catalog.Source) bool { return src.Device == n.Key && givenUp(src, n.Since, f.Status.Asked) }) {
			return "source_given_up", "a source of machine " + n.Key + " is still not backed up, and is no longer reported: " + n.Subject
		}
	}
	return string(n.Kind) + "_recovered", n.Text()
}

// givenUp reports whether a source has stopped being overdue, between two times, without a backup.
func givenUp(src catalog.Source, since, now time.Time) bool {
	return !src.Due.IsZero() && src.Ended.After(since) && !now.Before(src.Ended)
}

// Who names the device that a concern is about, if it is about one.
func (f Facts) Who(c concern.Concern) string {
	switch c.Kind {
	case DrillFailed, DrillOverdue:
		e, _ := f.drill(c.Key)
		return e.Device
	case SourceOverdue:
		return c.Key
	case BucketsAlarm:
		if b := f.Status.Buckets; b != nil {
			return b.Writer
		}
	}
	return ""
}
