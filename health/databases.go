package health

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/recovery/dbrestore"
	"holdfast/snapshot/dblog"
	"holdfast/vault"
	"holdfast/vault/jobs"
)

// This file holds what is said of the databases that have a log.

// Why a database's newest seconds cannot be restored.
const (
	LogNoBase      concern.Kind = "log_no_base"
	LogInterrupted concern.Kind = "log_interrupted" // its service fails, and has not for long enough to fail its job
)

// Database is what one machine has sent of a database's log.
type Database struct {
	Name string
	// Host is set only for a machine that another one has replaced, or that sends beside it.
	Host string

	From, To time.Time    // the first and the last second that can be restored; zero if there is none
	Gaps     []dblog.Span // the seconds between those that cannot, the oldest first
	IsListed bool         // the vault was read for this; otherwise it is what this machine's service says
	IsEnded  bool         // no further second is expected
}

// gatherDatabases follows GatherData. A watch does without it, since the gateways raise the alarm for silence.
func (f *Facts) gatherDatabases(ctx context.Context, s *vault.Session) {
	if f.hasData() && s.Replica.CheckRead() == nil {
		src := dbrestore.AtNodes(s.Catalog, f.Standing)
		defer src.Close()
		listed, err := src.ListCached(ctx, s.Replica, f.Now)
		f.Note(PartDatabases, err)
		f.isLogInDoubt = err != nil || src.Doubt() != nil
		for _, d := range listed {
			f.addListed(d)
		}
	}
	for _, job := range f.Jobs {
		if job.Log != nil && !slices.ContainsFunc(f.Databases, func(d Database) bool { return d.Name == job.Log.Database }) {
			f.Databases = append(f.Databases, ofService(*job.Log, f.Charter.Terms(), f.Now))
		}
	}
	for _, name := range Profiles(s.Replica.Home, f.Vault) {
		silences, _ := lossalarm.ReadSilences(s.Replica.Home, name) // readSources has reported the damage
		for i, d := range f.Databases {
			f.Databases[i].IsEnded = d.IsEnded || silences.IsAccepted(d.Name, d.To)
		}
	}
}

// addListed is called for the machine with a database's newest seconds first.
func (f *Facts) addListed(listed dbrestore.Database) {
	d := Database{Name: listed.Name, IsListed: true, IsEnded: f.Moves.Folder != ""}
	if slices.ContainsFunc(f.Databases, func(newer Database) bool { return newer.Name == d.Name }) {
		d.Host, d.IsEnded = listed.Host, true
	}
	for i, span := range listed.Spans {
		if i == 0 {
			d.From = span.From
		} else {
			d.Gaps = append(d.Gaps, dblog.Span{From: d.To.Add(time.Second), To: span.From.Add(-time.Second)})
		}
		d.To = span.To
	}
	f.Databases = append(f.Databases, d)
}

// ofService promises only the present span, and of that only what follows a base whose log cannot have expired.
func ofService(s dblog.Status, t ledger.Terms, now time.Time) Database {
	d := Database{Name: s.Database, IsEnded: s.Standby, Gaps: s.Gaps}
	if s.Since.IsZero() || s.LastMark.Before(s.Since) {
		return d
	}
	d.From, d.To = s.Since, s.LastMark
	if t.Expiry == (ledger.Expiry{}) {
		return d
	}
	const betweenBases = 24 * time.Hour
	window := max(t.Retention, time.Duration(t.Expiry.After)*time.Second)
	oldest := now.Add(-max(window-betweenBases, window/2)).Truncate(time.Second)
	d.Gaps = slices.DeleteFunc(slices.Clone(d.Gaps), func(gap dblog.Span) bool { return gap.To.Before(oldest) })
	if oldest.After(d.To) {
		d.From, d.To = time.Time{}, time.Time{}
	} else if oldest.After(d.From) {
		d.From = oldest
	}
	return d
}

// Text says which seconds can be restored, without the gaps.
func (d Database) Text() string {
	if d.To.IsZero() {
		return "no second can be restored yet"
	}
	host := prose.Mark(d.Host != "", ", as sent by "+visible.Text(d.Host))
	return fmt.Sprintf("any second from %s to %s%s", typed.FormatTime(d.From), typed.FormatTime(d.To), host)
}

// GapText names seconds that cannot be restored.
func GapText(gap dblog.Span) string {
	return fmt.Sprintf("not from %s to %s", typed.FormatTime(gap.From), typed.FormatTime(gap.To))
}

func (f Facts) ofDatabases() (all []concern.Concern) {
	for _, job := range f.Jobs {
		if job.Log != nil && job.Alarm() == "" {
			all = append(all, ofLogOf(job)...)
		}
	}
	for _, d := range f.Databases {
		isSentHere := slices.ContainsFunc(f.Jobs, func(job jobs.State) bool { return job.Log != nil && job.Log.Database == d.Name && !job.Log.Standby })
		isReported := slices.ContainsFunc(f.Reported, func(c concern.Concern) bool { return c.Kind == lossalarm.LogSilent && c.Key == d.Name })
		switch {
		case !d.IsListed, d.IsEnded:
		case isSentHere, isReported: // these know more
		case f.isLogInDoubt: // the newest seconds may only be out of reach
		case d.To.IsZero():
			subject := fmt.Sprintf("database %s has no second that can be restored, since no record of its log names a base in this vault", d.Name)
			all = append(all, warning(LogNoBase, d.Name, subject, lossalarm.ForSilentLog(d.Name)...))
		case f.Now.Sub(d.To) >= dblog.Silence:
			all = append(all, lossalarm.Silent(d.Name, lossalarm.LastWrite{Time: d.To}))
		}
	}
	return all
}

// ofLogOf is for a job without an alarm of its own. A route is spared both concerns, which the service mends or soon reports itself.
func ofLogOf(job jobs.State) []concern.Concern {
	name := job.Log.Database
	var c concern.Concern
	switch {
	case !job.LogRuns:
		c = warning(LogInterrupted, name, "the log of database "+name+" is not sent: "+LogTrouble(job), JobNext(job))
	case job.Log.Error != "":
		c = warning(LogInterrupted, name, "the log of database "+name+" is not sent: "+LogTrouble(job), logNext(job))
	case job.Log.Standby, job.Open, !job.Log.Since.IsZero():
		return nil
	default:
		subject := "the log of database " + name + " has no base, so its newest seconds cannot be restored"
		c = warning(LogNoBase, name, subject, remedy.Stepf("make one now: %v", JobNext(job)))
	}
	c.Wait = concern.Patience
	return []concern.Concern{c}
}
