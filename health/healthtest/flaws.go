package healthtest

import (
	"errors"
	"slices"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/poll"
	"holdfast/placement/margin"
	"holdfast/recovery/resume"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// Flaw spoils healthy facts so that they have a concern of one kind.
type Flaw struct {
	Kind  concern.Kind
	Text  string // a part of what a terminal shows of it
	Spoil func(*health.Facts)
}

// Facts returns healthy facts with this flaw.
func (flaw Flaw) Facts() health.Facts {
	f := Healthy()
	flaw.Spoil(&f)
	return f
}

// Flaws has one for each kind that package health finds, and one that another package reports.
func Flaws() []Flaw {
	return slices.Concat(ofData(), ofRequests(), ofWork(), ofOperators(), ofStore(), ofSites(), Notes())
}

// Silence makes an operator fail to answer.
func Silence(f *health.Facts, operator int) {
	h := &f.Status.Holders[operator]
	h.Err, h.Missing = p2p.ErrUnreachable, h.Shards
	f.Standing.Silent, f.Standing.Answers = append(f.Standing.Silent, h.Name), f.Standing.Answers-1
	f.Status.Report.Live--
	f.Status.Voters.Able--
}

func ofData() []Flaw {
	return []Flaw{
		{health.DataLost, "is lost: it is gone from the disks of op-7 next: no repair can", func(f *health.Facts) {
			st := &f.Status
			st.Holders[7].Missing, st.Report.Live, st.Report.LostCount, st.Gone, st.Withstands = 1, 19, 1, 1, -1
		}},
		{health.DataOutOfReach, "next: bring back op-1 (op-3 can be reached only through the relay of op-1)", func(f *health.Facts) {
			Silence(f, 1)
			Silence(f, 3)
			f.Status.Report.LostCount, f.Status.Reach.Stranded, f.Status.Withstands = 1, f.Status.Reach.Relayed, -1
		}},
		{health.DataDamaged, "may be damaged", func(f *health.Facts) { f.Status.Doubtful = 1 }},
		{health.DataAtRisk, "too much spare data is missing", func(f *health.Facts) {
			f.Status.Holders[7].Missing, f.Status.Report.Live, f.Status.Withstands, f.Status.Depleted = 1, 19, 0, true
		}},
		{health.AllDeleted, "holdfast trash undo", func(f *health.Facts) {
			f.Status.Deleted = []requests.Deletion{{Request: f.Vault, Snapshots: 3, Until: Now().Add(time.Hour)}}
		}},
		{health.NoBackups, "no space left", func(f *health.Facts) { f.Status.Room.Needed = 14 }},
		{health.HistoryMissing, "show less of vault shop", func(f *health.Facts) {
			f.Standing.Older, f.Standing.Freshness = []string{"till"}, ledger.FreshUnknown
		}},
		{health.BucketsHidden, "new key", func(f *health.Facts) { f.Status.Buckets = &bucketview.State{Blind: true, LacksKey: true} }},
		{health.BucketsAlarm, "waited for a commit", func(f *health.Facts) {
			f.Status.Buckets = &bucketview.State{Asked: Now(), Report: tablestore.Report{Restartable: true, Uncommitted: 100}}
		}},
		{health.Blind, "cannot check the drills", func(f *health.Facts) { f.Note(health.PartDrills, poll.ErrNetwork) }},
		{bucketview.GatewayFull, "refuses uploads", func(f *health.Facts) {
			f.Reported = []concern.Concern{{Kind: bucketview.GatewayFull, Severity: concern.Critical, Subject: "it refuses uploads",
				Next: "delete some"}}
		}},
	}
}

func ofRequests() []Flaw {
	open := requests.Case{State: ledger.StateRequested, Asker: "till", Request: ledger.Request{Kind: ledger.RequestRelease}}
	done, routine := open, open
	done.State, routine.Request.Kind = ledger.StateCertified, ledger.RequestExpiry
	unread := func(kind news.NewsKind) func(*health.Facts) {
		return func(f *health.Facts) {
			f.Cases = append(f.Cases, done)
			f.Unread = append(f.Unread, news.News{Kind: kind, Open: true, Case: &done, Charter: f.Charter, Until: Now()})
		}
	}
	return []Flaw{
		{health.RequestOpen, "holdfast guardian veto " + open.ID()[:8], func(f *health.Facts) { f.Cases = append(f.Cases, open) }},
		{health.ExpiryOpen, "request " + routine.ID()[:8], func(f *health.Facts) { f.Cases = append(f.Cases, routine) }},
		{health.DeletionUnread, "was carried out", unread(news.NewsRelease)},
		{health.DeadlineNear, "LAST LOOK", unread(news.NewsLastLook)},
	}
}

func ofWork() []Flaw {
	late := jobs.Timer{Schedule: jobs.Hourly(0), Scheduler: "cron", Since: Now().AddDate(0, 0, -2)}
	job := func(s jobs.State) func(*health.Facts) {
		s.Now = Now()
		return func(f *health.Facts) { f.Jobs = append(f.Jobs, s) }
	}
	return []Flaw{
		{health.DrillFailed, "not all files could be restored", func(f *health.Facts) { f.Drills.Entries[0].Result = ledger.DrillData }},
		{health.DrillOverdue, "drill of all files on device office", func(f *health.Facts) { f.Drills.Entries[0].Every = 86400 }},
		{health.JobFailed, "holdfast run db", job(jobs.State{Name: "db", Runs: jobs.Runs{Started: Now(), Ended: Now(), Error: "no disk"}})},
		{health.JobMissed, "job mail MISSED", job(jobs.State{Name: "mail", Timer: late})},
		{health.JobUnknown, "job web cannot be checked", job(jobs.State{Name: "web", Unread: errors.New("bad file")})},
		{health.KeepRulesStuck, "holdfast forget 09b722fc --apply", func(f *health.Facts) { f.Jobs[0].Stranded = []string{"09b722fc55"} }},
		{health.SourceOverdue, "overdue", func(f *health.Facts) {
			f.Sources[1].Every, f.Sources[1].Due, f.Sources[1].Ended = 24*time.Hour, Now().Add(-time.Hour), Now().Add(time.Hour)
		}},
		{health.SourceEmpty, "it was empty", func(f *health.Facts) { f.Sources[0].Empty = true }},
	}
}

func ofOperators() []Flaw {
	end := func(e holders.End) func(*health.Facts) { return func(f *health.Facts) { f.Ends = append(f.Ends, e) } }
	accused := func(a status.Accusation) func(*health.Facts) {
		return func(f *health.Facts) { f.Evidence = append(f.Evidence, a) }
	}
	return []Flaw{
		{health.VotesLost, "op-2 has lost its votes", func(f *health.Facts) {
			f.Status.Voters.Lost = []replica.LostMember{{Name: "op-2", Why: "has lost its votes"}}
		}},
		{health.MarginLow, "backups stop after 1 more loss, and the data is gone after 7", func(f *health.Facts) {
			f.Margin = margin.Report{Margin: margin.Margin{BackupsStopAfter: 1, DataGoneAfter: 7}, Level: margin.Critical}
		}},
		{health.ReplacementsSpent, "have a spare operator invited", func(f *health.Facts) { f.Closed, f.Readiness = true, charters.NeedsSpare }},
		{health.RunsOut, "operator certify", end(holders.End{Kind: holders.EndCertificate, Name: "op-2", At: Now()})},
		{health.OperatorLeaving, "op-2 is leaving", end(holders.End{Kind: holders.EndDeparture, Name: "op-2", Remedy: &holders.Remedy{}})},
		{health.Eviction, "op-2 has given notice", end(holders.End{Kind: holders.EndEviction, Name: "op-2", At: Now()})},
		{health.OperatorAway, "no answer from ", func(f *health.Facts) { Silence(f, 9) }},
		{health.OperatorTrouble, "not all is well with ", func(f *health.Facts) { f.Status.Holders[6].Skipped = 1 }},
		{health.HistoryWithheld, "withheld by op-5", func(f *health.Facts) { f.Standing.Unproved = []string{"op-5"} }},
		{health.ChangeUrgent, "is gone", func(f *health.Facts) {
			f.Closed, f.Due = true, []follow.Item{{Operator: follow.Operator{Name: "books"}, Kind: follow.Gone, Urgent: true}}
		}},
		{health.VotedTwice, "op-4 have voted for two", accused(status.Accusation{Device: "till", Members: []string{"op-4"}})},
		{health.SignedTwice, "till has signed two", accused(status.Accusation{Device: "till"})},
	}
}

// Notes returns the flaws that a sound vault can have for months.
func Notes() []Flaw {
	return []Flaw{
		{health.KeysUnconfirmed, "Anna-Katharina must check", func(f *health.Facts) { f.Status.Guardians[0].Time = Now().AddDate(-2, 0, 0) }},
		{health.GuardiansUntold, "no mail would warn Anna-Katharina", func(f *health.Facts) {
			f.Status.Told.Guardians[0].Operators, f.Status.Told.Offering = nil, 1
		}},
		{health.SoleEntrance, "node hostname", func(f *health.Facts) { f.Status.Reach.Entrance = "bakery" }},
		{health.WeakRelays, "relay = true", func(f *health.Facts) { f.Status.Reach.Cost = 1 }},
		{health.DumpMissing, "running in /srv/db without a dump", func(f *health.Facts) {
			f.Jobs[0].Undumped = []jobs.Server{{Product: "MySQL", Dir: "/srv/db", SetupPath: "/srv"}}
		}},
		{health.NotResumed, "not resumed from web1: job orders", func(f *health.Facts) {
			f.NotResumed = []resume.Pending{{Machine: "web1", Items: []resume.Item{{ID: "job:orders", Title: "job orders"}}}}
		}},
		{health.NotScheduled, "nothing starts job orders", func(f *health.Facts) {
			f.Idle = []resume.Idle{{Job: "orders", Machine: "web1", Before: jobs.Hourly(30)}}
		}},
		{health.NarrowSpread, "spread too narrowly", func(f *health.Facts) { f.Status.LawCount = 1 }},
		{health.ChangeDue, health.HintFollow().String(), func(f *health.Facts) {
			f.Closed, f.Due = true, append(f.Due, follow.Item{Operator: follow.Operator{Name: "books"}, Kind: follow.Arrives})
		}},
		{health.UnreadEvents, "2 unread events about machines, rules", func(f *health.Facts) {
			f.Unread = append(f.Unread, news.News{Kind: news.NewsEnrolled}, news.News{Kind: news.NewsCharter})
		}},
	}
}

// ofSites returns the notes of a vault that a loss of some nodes would hit harder than its margin says.
func ofSites() []Flaw {
	return []Flaw{
		{health.ZoneNeeded, "outside site east", func(f *health.Facts) {
			f.Status.Sites.Zones, f.Status.Sites.Needed = []string{"east", "west"}, []string{"east"}
		}},
		{health.KitOutdated, "no address in the paper kit", func(f *health.Facts) { f.Entrances.Better = []string{"address"} }},
	}
}
