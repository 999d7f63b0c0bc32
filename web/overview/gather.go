package overview

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/app/messages"
	"holdfast/app/space"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
	"holdfast/vault/status"
)

const mostWarnings = 20

// gathering fills Facts from one session.
type gathering struct {
	Facts
	s       *vault.Session
	isAlone bool       // the vault has only this machine's store
	mu      sync.Mutex // of Warnings
}

// Gather asks the members and holders now, as holdfast status does, and keeps the result for Recall.
func (v Vault) Gather(ctx context.Context) (Facts, error) {
	g := &gathering{}
	g.isAlone = situation.OfProfile(v.Home, v.Name).Alone
	s, standing, err := v.synced(ctx, local.Options{Warn: g.warn, Terms: g.choose})
	if err != nil {
		return Facts{}, err
	}
	for _, doubt := range standing.Doubts() {
		g.warnAs(messages.WarnNewerBackups, g.choose(doubt, "too few disks have answered to be sure that no newer snapshot exists"))
	}
	g.s = s
	found := health.Gather(ctx, s, standing)
	if err = found.Unchecked[health.PartData]; err == nil {
		found.Note(health.PartSources, g.addSnapshots(ctx, found.Sources))
		found.Note(health.PartTrash, g.addTrash(ctx))
		g.addRequests(ctx, found)
		g.addPeople(found.Status)
		g.addData(found)
		g.Space = space.OfDisks(ctx, s.Replica.Home.Dir, found.Disks)
		g.addConcerns(found)
		g.addLosses(ctx, found)
		if v.News != nil {
			g.News = v.News(ctx, s)
		}
	}
	s.Close()
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		return Facts{}, err
	}
	_ = v.keep(s.Replica.Profile, g.Facts) // without it, the next start only shows nothing at first
	return g.Facts, nil
}

func (g *gathering) addData(found health.Facts) {
	st := found.Status
	g.At, g.Verdict, g.Next = time.Now().Round(0), found.Verdict(), st.Next(found.Standing)
	g.Withstands, g.Stored, g.Operators = st.Withstands, st.Report.Bytes, operatorsOf(st, found.Store)
	g.IsLost, g.HasStopped = found.IsLost(), found.HasStopped()
	g.IsRefusing = !st.AcceptsBackups()
	g.Places, g.Voters = st.Places, st.Voters
	g.OnlyHere, g.Plan = st.OnlyHere, found.Headline().Plan()
	for _, left := range oldvault.Behind(g.s.Replica) {
		g.OldVaults = append(g.OldVaults, left.Reader)
	}
	if found.ShowsMargin() {
		g.Margin = found.Margin
	}
	if found.ShowsRoom() {
		g.Room = st.Capacity
	}
	g.Handover, g.Copies = found.Handover, found.Copies
	g.Databases = found.Databases
	if b := st.Buckets; b != nil && !b.Deleted {
		g.Buckets = &Buckets{b.Writer, b.Commit.Time, !b.Blind && b.Err == nil, b.Running, b.Uncommitted, b.Alarm()}
	}
	for _, e := range found.Drills.Entries {
		g.Drills = append(g.Drills, Drill{
			Key: health.DrillKey(e), Device: cmp.Or(e.Device, e.By.Short()), Result: e.Result, Time: ledger.Time(e.Time),
			Estimate: time.Duration(e.Estimate) * time.Second, Overdue: e.Overdue(found.Drills.Now),
		})
	}
}

func (g *gathering) addConcerns(found health.Facts) {
	g.Concerns, g.LacksQuorum = found.Concerns(), found.LacksQuorum()
	g.ExplainedJobs = found.ExplainedJobs()
	g.NotOnPaper = found.NotOnPaper
	g.Relayed, g.Relays = found.Relayed()
	g.Entrance, g.Idle = found.Status.Reach.Entrance, found.Idle
	g.LostVotes = len(found.Status.Voters.Lost)
	for _, e := range found.Ends {
		names := &g.Ending
		switch e.Kind {
		case holders.EndDeparture:
			names = &g.Leaving
		case holders.EndEviction:
			names = &g.Evicting
		}
		if !slices.Contains(*names, e.Name) {
			*names = append(*names, e.Name)
		}
	}
	for _, item := range found.Due {
		g.Due = append(g.Due, Due{item.Kind, item.Name})
	}
	for _, p := range health.Parts() {
		if err := found.Unchecked[p]; err != nil {
			g.Unseen = append(g.Unseen, p)
			g.warnAs(messages.WarnUnchecked, err.Error())
		}
	}
}

// choose takes the wording for the owner of a store, or else that for a network.
func (g *gathering) choose(network, disks string) string {
	if g.isAlone {
		return disks
	}
	return network
}

func (g *gathering) warn(text string) { g.warnAs("", text) }

func (g *gathering) warnAs(kind messages.WarningKind, text string) {
	w := messages.Warning{Kind: kind, Message: text}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.Warnings) < mostWarnings && !slices.Contains(g.Warnings, w) {
		g.Warnings = append(g.Warnings, w)
	}
}

func (g *gathering) addSnapshots(ctx context.Context, sources []catalog.Source) error {
	all, err := g.s.Catalog.Snapshots(ctx, catalog.Filter{})
	if err != nil {
		return err
	}
	now, kept := g.s.Replica.Options.Now(), g.s.Replica.History.Kept()
	g.Snapshots, g.Sources, g.Growth = len(all), calendars(sources, all, now), growth(all)
	for _, snap := range slices.Backward(all) {
		if k := kept[snap.Link.CID]; ledger.Time(k.Until).After(now) {
			held := snapshotOf(snap, ledger.Time(k.Until))
			held.Strict = ledger.Time(k.StrictUntil).After(now)
			g.Holds = append(g.Holds, held)
		}
	}
	return nil
}

func (g *gathering) addPeople(st status.Status) {
	ch := g.s.Replica.Charter()
	g.Rights, g.Threshold, g.Terms = g.s.Replica.Rights(), int(ch.Threshold), ch.Terms()
	g.Unguarded = len(ch.Guardians) > 0 && !ch.GuardedMembers
	for _, d := range g.s.Replica.History.Devices() {
		g.Devices = append(g.Devices, Device{
			Name: d.Grant.Name, Key: d.Grant.Device.String(), Rights: d.Grant.Rights, Last: d.Last,
			Revoked: d.Revoked, This: d.Grant.Device == g.s.Replica.Device(),
		})
	}
	for _, earlier := range g.s.Replica.Chain().Since(g.s.Replica.Vault()) {
		for _, one := range earlier.Guardians {
			if key := one.Key.String(); !slices.Contains(g.Served, key) {
				g.Served = append(g.Served, key)
			}
		}
	}
	for _, one := range ch.Guardians {
		guardian := Guardian{Name: one.Name}
		for _, c := range st.Guardians {
			if c.Key == one.Key && c.Counts() {
				guardian.Confirmed = c.Time
			}
		}
		for _, told := range st.Told.Guardians {
			if told.Key == one.Key {
				guardian.ToldBy = told.Operators
			}
		}
		g.Guardians = append(g.Guardians, guardian)
	}
}
