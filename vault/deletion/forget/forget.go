package forget

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica"
)

// Planner works out which snapshots a forget command asks to release.
type Planner struct {
	*replica.Replica
	catalog  *catalog.Catalog
	requests *requests.Desk
}

// New returns the Planner of an open vault.
func New(rep *replica.Replica, c *catalog.Catalog, r *requests.Desk) *Planner {
	return &Planner{Replica: rep, catalog: c, requests: r}
}

// Forget says which snapshots are no longer wanted: those that are named, or all that
// a policy does not keep.
type Forget struct {
	Refs   []string // beginnings of IDs; the rest counts only without
	Filter catalog.Filter
	Policy retention.Policy
	Early  bool // a policy asks also for what automatic expiry would let go of later
	AtOnce bool // the owner will end the waits: only holds postpone anything, and what is asked for already counts as unasked
}

// Choice is what a Forget means for the vault as it is.
type Choice struct {
	Groups []retention.Group           // what the policy says; none if snapshots were named
	Judged map[string]catalog.Snapshot // the snapshots of Groups, by ID
	Leave  []catalog.Snapshot          // what is no longer wanted, oldest first
	Asked  map[ident.CID]ident.CID     // of these, what an open request names already -> the request

	// Refused is what was asked for before and vetoed, or taken back -> that request. A
	// policy does not ask for it again: a job that runs every night would tire those out
	// who say no. Whoever names the snapshot asks again.
	Refused map[ident.CID]ident.CID

	// Later is what a policy lets go of and does not ask for yet. Named snapshots are asked
	// for at once.
	Later map[ident.CID]Wait

	// AllWaits has the same snapshots, with all that has to pass before they can be deleted.
	AllWaits map[ident.CID]Wait

	// Stranded are the IDs of those of Later that no later run will ask for. They are the last from before a key
	// rotation or a change of members, so automatic expiry never counts enough newer ones. They are listed once the
	// policy has let go of all that will share their fate, so that one request deletes them.
	Stranded []string

	// Contested are the open requests that name snapshots which the policy keeps. Those that would
	// replace them are in Later.
	Contested []requests.Case

	// Closed is what this machine cannot open: no policy is applied to it, and it is
	// forgotten by name only.
	Closed []catalog.Snapshot

	// beyond are the snapshots of the vault that were not named, or that the policy was not to look
	// at, or could not.
	beyond map[ident.CID]bool

	listed []retention.Snapshot    // what the policy was applied to
	open   map[ident.CID]ident.CID // Asked, also with Forget.AtOnce
}

// Unasked returns what is no longer wanted and is to be asked for now.
func (c Choice) Unasked() []catalog.Snapshot {
	var out []catalog.Snapshot
	for _, snap := range c.Leave {
		_, asked := c.Asked[snap.Link.CID]
		_, refused := c.Refused[snap.Link.CID]
		_, later := c.Later[snap.Link.CID]
		if !asked && !refused && !later {
			out = append(out, snap)
		}
	}
	return out
}

// LeaveByGroup returns the part of Leave that belongs to each of Groups, oldest first.
func (c Choice) LeaveByGroup() [][]catalog.Snapshot {
	groupOf := map[string]int{}
	for i, g := range c.Groups {
		for _, d := range g.Decisions {
			groupOf[d.ID] = i
		}
	}
	out := make([][]catalog.Snapshot, len(c.Groups))
	for _, snap := range c.Leave {
		if i, ok := groupOf[snap.ID()]; ok {
			out[i] = append(out[i], snap)
		}
	}
	return out
}

// Concerns reports whether a request names one of the snapshots that are no longer wanted.
func (c Choice) Concerns(k requests.Case) bool {
	return slices.ContainsFunc(c.Leave, func(snap catalog.Snapshot) bool { return slices.Contains(k.Request.Targets, snap.Link.CID) })
}

// Spares returns the snapshots that the policy keeps and a request names: it may have been
// made under another policy.
func (c Choice) Spares(k requests.Case) (kept []string) {
	named := map[string]bool{}
	for _, t := range k.Request.Targets {
		named[t.Hex()] = true
	}
	for _, g := range c.Groups {
		for _, d := range g.Decisions {
			if d.Stays() && named[d.ID] {
				kept = append(kept, d.ID)
			}
		}
	}
	return kept
}

// Covers reports whether all that a request names, and that is still there, is no longer wanted. A
// request may have been made for more than is named, or than the filter lets through, now.
func (c Choice) Covers(k requests.Case) bool {
	return c.Concerns(k) && len(c.Spares(k)) == 0 && !slices.ContainsFunc(k.Request.Targets, func(t ident.CID) bool { return c.beyond[t] })
}

// Choose finds what a Forget means, as of the last Sync. Nothing is changed.
func (pl *Planner) Choose(ctx context.Context, f Forget) (Choice, error) {
	c := Choice{Asked: map[ident.CID]ident.CID{}, Refused: map[ident.CID]ident.CID{}, Later: map[ident.CID]Wait{}}
	var err error
	if len(f.Refs) > 0 {
		c.Leave, err = pl.resolveAll(ctx, f.Refs)
		c.beyond = pl.besides(c.Leave)
	} else {
		err = pl.applyPolicy(ctx, f, &c)
	}
	if err != nil {
		return Choice{}, err
	}
	cases, err := pl.requests.CurrentCases(ctx)
	if err != nil {
		return Choice{}, err
	}
	kept := pl.History.Kept()
	for _, k := range cases {
		if k.State.Open() && !pl.stoppedByHold(k, kept) {
			for _, t := range k.Request.Targets {
				c.Asked[t] = k.Request.CID()
			}
			if len(c.Spares(k)) > 0 {
				c.Contested = append(c.Contested, k)
			}
		}
	}
	c.open = maps.Clone(c.Asked)
	if f.AtOnce {
		clear(c.Asked)
	}
	if len(f.Refs) > 0 {
		return c, nil
	}
	if c.Refused, err = pl.Vetoed(cases); err != nil {
		return Choice{}, err
	}
	if err := pl.inheritVetoes(ctx, c.Refused, c.Leave); err != nil {
		return Choice{}, err
	}
	if err := pl.spareUnheld(ctx, &c); err != nil {
		return Choice{}, err
	}
	c.spareSubstitutes(f.Policy)
	if pl.spareHeld(&c); f.AtOnce {
		c.AllWaits = maps.Clone(c.Later)
		return c, nil
	}
	if err := pl.postpone(ctx, cases, f.Early, &c); err != nil {
		return c, err
	}
	return c, pl.countAllWaits(ctx, f.Early, &c)
}

// stoppedByHold reports whether a hold keeps a request from passing. Its other targets are asked for again.
func (pl *Planner) stoppedByHold(k requests.Case, kept map[ident.CID]ledger.Kept) bool {
	return slices.ContainsFunc(k.Request.Targets, func(t ident.CID) bool { return pl.Options.Now().Before(kept[t].Against(k.Request.Kind)) })
}

// resolveAll finds named snapshots, each once. One whose release is half taken back can be
// named, too.
func (pl *Planner) resolveAll(ctx context.Context, refs []string) ([]catalog.Snapshot, error) {
	var out []catalog.Snapshot
	seen := map[ident.CID]bool{}
	for _, ref := range refs {
		snap, err := pl.catalog.Resolve(ctx, ref, catalog.Filter{TagRecords: typed.Ref(ref) != catalog.Latest})
		if errors.Is(err, catalog.ErrNoSnapshot) {
			if half, ok := pl.halfReleased(ctx, ref); ok {
				snap, err = half, nil
			}
		}
		if err != nil {
			return nil, err
		}
		if !seen[snap.Link.CID] {
			seen[snap.Link.CID] = true
			out = append(out, snap)
		}
	}
	return out, nil
}

// besides returns the other snapshots that the vault holds.
func (pl *Planner) besides(these []catalog.Snapshot) map[ident.CID]bool {
	out := map[ident.CID]bool{}
	for _, lane := range pl.DeviceLanes() {
		for _, l := range pl.History.Lanes[lane] {
			out[l.CID] = l.Entry.Kind == ledger.KindSnapshot && !pl.Releases.IsForgotten(l.CID)
		}
	}
	for _, snap := range these {
		delete(out, snap.Link.CID)
	}
	return out
}

// applyPolicy lets the policy choose. Who cannot read does not see host, paths and
// tags, and cannot choose by them. What `put` has stored is forgotten by name only.
func (pl *Planner) applyPolicy(ctx context.Context, f Forget, c *Choice) error {
	if err := pl.CheckRead(); err != nil {
		return err
	}
	f.Filter.MakersOnly = true
	all, err := pl.catalog.Snapshots(ctx, f.Filter)
	if err != nil {
		return err
	}
	if err := pl.checkTags(f, all); err != nil {
		return err
	}
	revoked, err := pl.Revocations()
	if err != nil {
		return err
	}
	doubt, err := pl.doubts(ctx)
	if err != nil {
		return err
	}
	var reading lastView
	defer reading.close()
	var list []retention.Snapshot
	var judged []catalog.Snapshot
	byID := map[string]catalog.Snapshot{}
	devices := map[ident.PublicKey]string{}
	for _, lane := range pl.DeviceLanes() {
		devices[lane] = pl.History.DeviceRef(lane)
	}
	for i, snap := range catalog.InOrder(all) {
		if !snap.Open {
			c.Closed = append(c.Closed, snap)
			continue
		}
		byID[snap.ID()], judged = snap, append(judged, snap)
		lacks, more := snap.Info.Missing()
		torn, tornFailed := snap.Info.TornPaths()
		list = append(list, doubt(snap, retention.Snapshot{
			ID: snap.ID(), Original: snap.Original(), Number: int64(i + 1), Time: snap.When(), Began: began(snap), Device: devices[snap.Maker()], Origin: snap.OriginID(), Host: snap.Info.Host, Paths: snap.Names(), List: snap.ListID(), Tags: snap.Info.Tags, Partial: snap.Info.Partial,
			Empty: len(snap.Info.Emptied) > 0, Rest: snap.Info.Stats.Bytes > 0, Blank: snap.Info.Stats.Bytes == 0, Revoked: revoked(snap),
			Imported: snap.Info.Carried != nil && snap.Info.Carried.Height == 0,
			Torn:     torn, TornFailed: tornFailed,
			Lacks: lacks, LacksMore: more, Uncounted: snap.Info.EmptiedMore(), Unread: snap.Info.Stats.Unread - snap.Info.Stats.Attributes, Content: pl.contentOf(ctx, snap, &reading),
		}))
	}
	c.beyond = pl.besides(judged)
	c.listed = list
	c.Groups, c.Judged = f.Policy.Groups(list), byID
	c.addLeaving(all)
	return nil
}

// addLeaving adds the snapshots that no rule keeps, in their order.
func (c *Choice) addLeaving(all []catalog.Snapshot) {
	leaving := map[ident.CID]bool{}
	for _, g := range c.Groups {
		for _, d := range g.Decisions {
			if !d.Stays() {
				leaving[c.Judged[d.ID].Link.CID] = true
			}
		}
	}
	for _, snap := range all {
		if leaving[snap.Link.CID] {
			c.Leave = append(c.Leave, snap)
		}
	}
}

// checkTags refuses a policy that depends on tags which are in doubt. Those of a revoked device's snapshots
// do not matter, since all of these stay.
func (pl *Planner) checkTags(f Forget, all []catalog.Snapshot) error {
	if !f.Policy.UsesTags() && len(f.Filter.Tags) == 0 {
		return nil
	}
	for _, snap := range all {
		if snap.TagDoubt != nil && !pl.History.Revoked[snap.Maker()] {
			return fmt.Errorf("the policy depends on tags, and was not applied: %w", snap.TagDoubt)
		}
	}
	return nil
}

// content is a retention.Content.
type content struct {
	scope func() snapshot.Scope
	find  func(path string) error
}

func (c content) Covers(path string) bool { return c.scope().Covers(path) }
func (c content) Has(path string) bool    { return !errors.Is(c.find(path), snapshot.ErrNotFound) }

// contentOf reads nothing until the policy asks, which it does only if a newer snapshot lacks a path.
func (pl *Planner) contentOf(ctx context.Context, snap catalog.Snapshot, last *lastView) content {
	return content{sync.OnceValue(snap.Info.Scope), func(path string) error {
		if last.entry != snap.Link.CID {
			last.close()
			last.entry = snap.Link.CID
			last.view, last.err = pl.catalog.Read(ctx, snap, nil)
		}
		if last.err != nil {
			return last.err
		}
		_, err := snap.Info.Locate(ctx, last.view, path)
		return err
	}}
}

// lastView keeps one snapshot open at a time.
type lastView struct {
	entry ident.CID
	view  *catalog.View
	err   error
}

func (l *lastView) close() {
	if l.view != nil {
		l.view.Close()
	}
}

// This file holds the rule of when a snapshot that was released can be asked for again.
//
// SPEC: If neither happens, the release is stuck. Once more than q-f-1 members report state 3, a client may
// request its snapshots again.
// Holders cannot follow such a release, and no quorum has taken it back.

// halfReleased returns a snapshot that is in no list because of releases which are all half
// taken back, by the beginning of its ID; false if there is no such one, or several.
func (pl *Planner) halfReleased(ctx context.Context, ref string) (snap catalog.Snapshot, found bool) {
	if len(ref) < catalog.MinPrefix {
		return catalog.Snapshot{}, false
	}
	for lane, links := range pl.History.Lanes {
		for _, l := range links {
			if !pl.Releases.IsForgotten(l.CID) || !strings.HasPrefix(l.CID.Hex(), strings.ToLower(ref)) {
				continue
			}
			if found {
				return catalog.Snapshot{}, false
			}
			snap, found = catalog.Snapshot{Link: l, Device: pl.History.Grants[lane].Name}, true
		}
	}
	return snap, found && requests.HalfTakenBack(ctx, pl.Council(), pl.Releases.Of(snap.Link.CID))
}
