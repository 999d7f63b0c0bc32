package health

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/p2p/poll"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/resume"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/drillbook"
	"holdfast/vault/follow"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/status"
	"holdfast/vault/visit"
)

// Gather asks the members and holders now. Standing is the result of the session's Sync. A part that fails is noted
// in Unchecked, and stops no other.
func Gather(ctx context.Context, s *vault.Session, standing poll.Standing) Facts {
	f := GatherEvents(ctx, s, standing)
	f.GatherData(ctx, s)
	f.gatherGateways(ctx, s)
	f.gatherDatabases(ctx, s)
	return f
}

// GatherEvents is the first half of Gather, which asks only the members.
func GatherEvents(ctx context.Context, s *vault.Session, standing poll.Standing) Facts {
	f := Facts{Name: s.Replica.Name(), Vault: s.Replica.Vault(), Charter: s.Replica.Charter(), Standing: standing, Now: s.Replica.Council().Now()}
	f.Store = situation.Of(s.Replica.Home.Dir, f.Charter).Heard(s.Replica.Voters(), standing)
	f.Note(PartRequests, f.addRequests(ctx, s))
	drills, unsure := drillbook.Look(ctx, s.Replica.Home, drillbook.MembersOf(s.Replica))
	f.Drills = drills
	f.Note(PartDrills, unsure)
	f.addLocal(s.Replica.Home, s.Replica.Options.Now())
	f.readTimers(ctx, s.Replica.Home)
	return f
}

func (f *Facts) addRequests(ctx context.Context, s *vault.Session) error {
	cases, heard, err := s.Requests.CasesHeard(ctx)
	if err != nil {
		return err
	}
	events, doubt := s.News.AllNews(ctx, cases)
	unread, err := s.News.Unseen(events)
	if err != nil { // the list is right all the same
		s.Replica.Warn("%v", err)
	}
	f.Cases, f.Events, f.Unread = cases, events, append([]news.News{}, unread...)
	f.own = local.LoadRecorded(s.Replica.Home.VaultDir(s.Replica.Name()))
	return cmp.Or(heard.Enough(), s.Replica.Releases.Explained(s.Replica.Council().Now()), doubt)
}

// GatherData is the second half of Gather, which asks the holders too.
func (f *Facts) GatherData(ctx context.Context, s *vault.Session) {
	behind := lookBehind(ctx, s)
	defer func() { f.noteBehind(behind()) }()
	glance := follow.Begin(ctx, s)
	defer glance.Stop()
	st, err := s.Inspector.Status(ctx, status.StatusSamples)
	f.Ends = s.Inspector.Ends(ctx)
	if f.Note(PartData, err); err != nil {
		return
	}
	st.OwnPart = true
	f.Status, f.Evidence = st, status.Evidence(ctx, s.Replica)
	f.Margin, f.Readiness = st.CountLosses(f.Ends), charters.ReadinessOf(s.Replica.Chain(), f.Now)
	f.Sources, err = s.Catalog.Sources(ctx)
	f.Note(PartSources, err)
	f.Due, f.Growth, f.Closed = glance.Open(st)
	f.Steps = f.askDueSteps(ctx, s)
	f.Handover = HandoverOf(s, st)
	f.Copies = CountCopies(s, &f.Status)
	f.KitHere, f.Unsaved = f.Status.OnlyHere.Kit, keptkit.UnsavedText(s.Replica)
	FindLeads(ctx, s, &f.Status)
	f.NotOnPaper = notOnPaper(s)
	f.Moves = f.movesOf(s)
	f.Entrances = keptkit.EntrancesOf(s.Replica)
	f.askSources(ctx, s)
}

// Visit finds what can be seen without a device, as on a guardian's machine: events, drills, and what runs out.
func Visit(ctx context.Context, h local.Home, v *visit.Visit, now time.Time) Facts {
	f := visitor(h, v.Charter().ID(), now)
	f.readTimers(ctx, h)
	events, doubt := v.News(ctx)
	drills, unsure := v.Drills(ctx, h)
	f.Charter, f.Events, f.Drills, f.Ends = v.Charter(), events, drills, slices.Concat(v.Ends(), v.Departures(ctx), v.Evictions(ctx))
	f.Margin = v.Margin(ctx)
	for i := range f.Ends {
		f.Ends[i].NoQuorum = f.Margin.LacksQuorum()
	}
	f.Note(PartRequests, doubt)
	f.Note(PartDrills, unsure)
	return f
}

// Unreached returns what this machine knows by itself of a vault that could not be reached, and why.
func Unreached(ctx context.Context, h local.Home, id ident.CID, now time.Time, why error) Facts {
	f := visitor(h, id, now)
	f.readTimers(ctx, h)
	f.Drills = drillbook.LookHere(ctx, h, id, now)
	f.Note(PartRequests, why)
	f.Note(PartDrills, why)
	return f
}

func visitor(h local.Home, id ident.CID, now time.Time) Facts {
	f := Facts{Name: append(Profiles(h, id), id.Hex()[:8])[0], Vault: id, Visitor: true, Now: now}
	f.Store = situation.OfProfile(h, f.Name)
	f.addLocal(h, now)
	return f
}

// addLocal adds what needs no network.
func (f *Facts) addLocal(h local.Home, now time.Time) {
	book := jobs.OpenBook(h.Dir)
	f.Jobs = slices.DeleteFunc(book.Look(now), func(s jobs.State) bool { return s.Vault != "" && s.Vault != f.Vault.String() })
	for _, s := range f.Jobs {
		if book.MayCatchUp(s) {
			f.CatchingUp = append(f.CatchingUp, s.Name)
		}
	}
	f.NotResumed, _ = resume.Book{Home: h, Vault: f.Name}.Pending() // the next setup mends a damaged record
	f.Idle, _ = resume.Book{Home: h, Vault: f.Name}.Idle()
	f.readDisks(h, now)
	f.readSources(h, now)
}
