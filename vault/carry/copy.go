package carry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
)

// ErrSameVault says that a copy's source and destination are one vault.
var ErrSameVault = errors.New("source and destination are the same vault")

// Copy is the plan for sending snapshots to a second vault.
type Copy struct {
	Todo    []catalog.Snapshot // oldest first
	Present int                // snapshots that were copied before
	Deleted int                // those of Present that the destination has deleted
	Skipped []Skipped
	Fetched object.Counters // what is read from the source
	Thin    bool            // after Run: a copy lacked a safe margin at its end
	Unsaved error           // why the destination's keep policies do not know the source's revocations

	// Join, if set before Run, says that this machine's snapshots in the destination continue those in the source.
	Join bool
	// NotStrict, if set before Run, are the snapshots whose strict holds stay behind.
	NotStrict map[ident.CID]bool
	// Before, if set before Run, is given the rest of Todo before each snapshot is copied. Its error ends the run.
	Before func(ctx context.Context, rest []catalog.Snapshot) error
	// Checkpoints counts the checkpoints that are left out.
	Checkpoints int
	// Lacks names what the copies of a move do not have, after Run. MoreLacks says that there is too much to name.
	Lacks     []Lack
	MoreLacks bool

	gaps     *snapshot.Gaps       // nil unless it is a move
	memory   *snapshot.CopyMemory // during Run
	from, to *vault.Session
	origins  lineage // as of the plan
	pairs    []pair
	present  []pair // of Present, unless the copy is deleted
	named    bool
	counted  []history.Link // the copies that the result rests on
	short    check.Shortfall
	series   map[[16]byte]series // by source
}

// pair is a snapshot and its copy.
type pair struct{ from, to catalog.Snapshot }

// PlanCopy finds what the destination lacks. Unless they are named it leaves out checkpoints, snapshots
// that have a replacement, and those whose copies were deleted: the destination has its own keep policy.
// That policy learns of the source's revocations here.
func PlanCopy(ctx context.Context, from, to *vault.Session, sel Selection) (*Copy, error) {
	if from.Replica.Vault() == to.Replica.Vault() {
		return nil, ErrSameVault
	}
	return planCopy(ctx, from, to, sel)
}

func planCopy(ctx context.Context, from, to *vault.Session, sel Selection) (*Copy, error) {
	named := len(sel.Refs) > 0
	there, err := byOriginal(ctx, to, !named)
	if err != nil {
		return nil, fmt.Errorf("list the destination: %w", err)
	}
	c := &Copy{from: from, to: to, named: named, gaps: sel.gaps(), Unsaved: passRevocations(from, to, there)}
	chosen, err := sel.list(ctx, from)
	if err != nil {
		return nil, err
	}
	all, err := from.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil {
		return nil, err
	}
	if named || slices.ContainsFunc(all, func(snap catalog.Snapshot) bool { return snap.Info.Carried != nil }) {
		from.Replica.FindForeign()
	}
	revoked := revokedIn(from, to)
	replaced := superseded(from, all, sel.asDeleted(ctx, from, chosen), revoked)
	c.findPairs(all, there)
	c.origins = newLineage(from, to)
	c.findSeries(ctx, all, there)
	wanted := sel.checkpoints(from, all)
	for _, snap := range chosen {
		whole, lacking := c.origins.copiesOf(ctx, snap, there[snap.Original()], named || revoked(snap) != nil)
		gapped, incomplete := c.onlyIncomplete(snap, whole)
		switch listed := slices.DeleteFunc(slices.Clone(lacking), c.origins.deleted); {
		case !snap.Open:
			c.Skipped = append(c.Skipped, Skipped{snap, snap.Closed})
		case !named && replaced[snap.Link.CID]:
			if sel.everything {
				from.Replica.Warn("snapshot %.8s stays behind, because another version of the same backup is carried", snap.ID())
			}
		case !named && snap.Info.Partial && !wanted[snap.Link.CID]:
			c.Checkpoints++
		case len(whole) == 0 && len(listed) > 0:
			c.Skipped = append(c.Skipped, Skipped{snap, onlyRewritten(listed[len(listed)-1])})
		case incomplete:
			c.planIncomplete(ctx, gapped, sel)
		case len(whole)+len(lacking) > 0:
			c.notePresent(snap, whole)
		case sel.distrust(from, snap) != nil:
			c.Skipped = append(c.Skipped, Skipped{snap, sel.distrust(from, snap)})
		case !sel.names(snap) && revoked(snap) != nil: // or it would return from an archive under this device's name
			c.Skipped = append(c.Skipped, Skipped{snap, revoked(snap)})
		default:
			c.Todo = append(c.Todo, snap)
		}
	}
	if named {
		return c, nil
	}
	return c, c.skipUndecided(sel, all, replaced)
}

// findPairs notes the earlier copies that were made of snapshots of the source.
func (c *Copy) findPairs(all []catalog.Snapshot, there map[string][]catalog.Snapshot) {
	for _, snap := range all {
		for _, made := range there[snap.Original()] {
			if made.Info.CarriedFrom() == snap.ID() && !c.to.Replica.Releases.IsForgotten(made.Link.CID) {
				c.pairs = append(c.pairs, pair{snap, made})
			}
		}
	}
}

// skipUndecided adds to Skipped what the filter could not judge, and might otherwise have been copied.
func (c *Copy) skipUndecided(sel Selection, all []catalog.Snapshot, replaced map[ident.CID]bool) error {
	undecided, err := c.from.Catalog.Undecided(all, sel.Filter)
	for _, snap := range undecided {
		copied := slices.ContainsFunc(c.pairs, func(p pair) bool { return p.from.Link.CID == snap.Link.CID })
		if !copied && !snap.Info.Partial && !replaced[snap.Link.CID] && sel.distrust(c.from, snap) == nil {
			c.Skipped = append(c.Skipped, Skipped{snap, fmt.Errorf("it may match the filter: %w", cmp.Or(snap.Closed, snap.TagDoubt))})
		}
	}
	return err
}

// byOriginal lists the ordinary snapshots of a vault, and those that this machine has carried. One whose
// deletion is requested counts as deleted.
func byOriginal(ctx context.Context, s *vault.Session, deletedToo bool) (map[string][]catalog.Snapshot, error) {
	vouched := Vouched(ctx, s, true)
	f := catalog.Filter{Objects: true, Brief: true, Also: map[ident.CID]bool{}}
	for _, l := range s.Replica.History.Lanes[s.Replica.Device()] {
		f.Also[l.CID] = deletedToo
	}
	all, err := Selection{Filter: f}.list(ctx, s)
	var asked map[ident.CID]ident.CID
	if err == nil && !deletedToo {
		asked, _, err = Deletions(ctx, s)
	}
	out := map[string][]catalog.Snapshot{}
	for _, snap := range all {
		if (snap.Info.Carried == nil || vouched(snap)) && !asked[snap.Link.CID].Defined() {
			out[snap.Original()] = append(out[snap.Original()], snap)
		}
	}
	return out, err
}

// standsFor reports whether a snapshot of the destination makes a copy of one with the same original needless.
func standsFor(made, snap catalog.Snapshot) bool {
	c := made.Info.Carried
	switch {
	case made.Rewrites() < snap.Rewrites():
		return false
	case c == nil || c.Height > 0: // the original is the destination's own
		return true
	case c.Why == snapshot.Copied && made.Rewrites() == snap.Rewrites() && snap.Info.Carried != nil && snap.Info.Carried.Why == snapshot.Rewritten:
		return c.From == snap.ID() // another rewrite may have left out other files
	}
	return c.SameDevice(snap.CarriedAs(snapshot.Copied).Carried) || c.SameDevice(carriedApart(snap).Carried)
}

// onlyRewritten says that the destination received a snapshot only without some of its files, as
// before a rewrite was undone. The files may be secrets, so they are not sent unasked.
func onlyRewritten(made catalog.Snapshot) error {
	return fmt.Errorf("the destination has only its rewritten version %.8s, which lacks files; to copy them, forget that one there and name this snapshot", made.ID())
}

// CheckPresent asks the destination's holders for the earlier copies. It moves those whose data is out of
// reach from Present to Skipped, and reports whether any lacks a safe margin. Run then stores lost chunks again.
func (c *Copy) CheckPresent(ctx context.Context) (anyThin bool, err error) {
	if len(c.present)+len(c.Todo) == 0 {
		return false, nil
	}
	if c.short, err = check.FindShortfall(ctx, c.to); err != nil {
		return false, err
	}
	for i, p := range c.present {
		if i+1 < len(c.present) && c.present[i+1].from.Link.CID == p.from.Link.CID {
			continue // a later version replaces this copy
		}
		thin, lost, err := c.short.Of(ctx, p.to.Link)
		if err != nil {
			return false, err
		}
		if anyThin = anyThin || thin; lost {
			c.Present--
			c.Skipped = append(c.Skipped, Skipped{p.from, fmt.Errorf("data of its copy %.8s is out of reach; if it stays so, forget that copy and name this snapshot", p.to.ID())})
		} else {
			c.counted = append(c.counted, p.to.Link)
		}
	}
	return anyThin, nil
}

// Run copies Todo with the settings of b, and tells done of each copy. Begin must have been called on the
// destination. A snapshot that cannot be read is added to Skipped; any other error ends the run.
// New and earlier copies get the holds of their originals.
func (c *Copy) Run(ctx context.Context, b backuprun.Backup, done func(catalog.Snapshot, backuprun.Result)) (err error) {
	defer c.from.Content.ShareSegments()()
	c.memory = snapshot.NewCopyMemory(snapshot.UsualRoom())
	before := len(c.pairs)
	defer func() {
		c.memory = nil
		if len(c.pairs) > before {
			c.warnUntagged(ctx, c.pairs[before:])
		}
	}()
	for i, snap := range c.Todo {
		if c.Before != nil {
			if err := c.Before(ctx, c.Todo[i:]); err != nil {
				return err
			}
		}
		r, err := c.one(ctx, b, snap)
		switch {
		case err == nil:
			c.pairs = append(c.pairs, pair{snap, catalog.Snapshot{Link: r.Final.Link, Open: true, Info: r.Snapshot}})
			c.counted = append(c.counted, r.Final.Link)
			done(snap, r)
		case ctx.Err() == nil && Unreadable(err):
			c.Skipped = append(c.Skipped, Skipped{snap, err})
		default:
			return fmt.Errorf("copy snapshot %.8s: %w", snap.ID(), err)
		}
	}
	if err := c.passHolds(ctx, slices.Concat(c.present, c.pairs[before:])); err != nil {
		return fmt.Errorf("pass holds on to the copies: %w", err)
	}
	if len(c.Todo) > 0 {
		c.Thin, err = check.Recheck(ctx, c.to, c.counted)
	}
	if err != nil || !c.named { // otherwise the destination's keep policy decides what stays
		return err
	}
	return CheckStaying(ctx, c.to, c.counted)
}

// Unreadable reports whether an error is about the data or description of one snapshot.
func Unreadable(err error) bool {
	kinds := []error{object.ErrUnreadable, object.ErrUnknownChunk, snapshot.ErrTree, snapshot.ErrContent, snapshot.ErrSnapshot}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

func (c *Copy) one(ctx context.Context, b backuprun.Backup, snap catalog.Snapshot) (backuprun.Result, error) {
	v, err := c.from.Catalog.Read(ctx, snap, &c.Fetched)
	if err != nil {
		return backuprun.Result{}, err
	}
	defer v.Close()
	earlier, end := c.earlier(ctx, snap)
	defer end()
	info, source := c.describe(snap)
	if c.gaps != nil && len(snap.Info.Losses) > 0 { // a move carries those that are open
		accepted, err := c.from.Catalog.Acceptance(ctx, snap.Link.Entry.Lane, snap.Link.Entry.Source)
		if err != nil {
			c.from.Replica.Warn("losses that were accepted may raise their alarm again: %v", err)
		}
		info.Losses = append(info.Losses, accepted.Open(snap.Info.Losses)...)
	}
	var lacks *lacking
	b.Carry = &backuprun.Carry{
		Info: info, List: source, KeepSource: true, Barred: c.short.Lost,
		Write: func(ctx context.Context, to snapshot.Store) (seal.ChunkID, snapshot.Stats, error) {
			lacks = c.watchGaps(snap)
			copier := snapshot.Copier{From: v, To: to, Earlier: earlier, Gaps: c.gaps, KeepPieces: c.gaps != nil, Memory: c.memory}
			root, stats, err := copier.Copy(ctx, snap.Info.Root)
			if err == nil {
				b.Carry.Info, err = lacks.mark(info)
			}
			return root, stats, err
		},
	}
	r, err := backuprun.Run(ctx, c.to, b)
	if err == nil {
		c.noteLacks(lacks)
	}
	return r, err
}

// earlier opens the last copy of the snapshot, or else of the same source; nil if there is none. One that another
// machine has made with this device's key could give any file any content.
func (c *Copy) earlier(ctx context.Context, snap catalog.Snapshot) (_ *snapshot.EarlierCopy, end func()) {
	c.to.Replica.FindForeign()
	isOwn := func(p pair) bool { return p.from.Link.CID == snap.Link.CID && p.incomplete() }
	again := slices.ContainsFunc(c.pairs, isOwn)
	for _, p := range slices.Backward(c.pairs) {
		if !p.from.SameSource(snap) || again && !isOwn(p) || c.to.Replica.IsForeign(p.to.Link.CID) {
			continue
		}
		from, err := c.from.Catalog.Read(ctx, p.from, &c.Fetched)
		if err != nil {
			break
		}
		to := c.to.Content.Reader(nil) // the commit loads the index of its lane
		return p.trees(from, to), func() { from.Close(); to.Close() }
	}
	return nil, func() {}
}

func (p pair) trees(from, to snapshot.Source) *snapshot.EarlierCopy {
	return &snapshot.EarlierCopy{From: from, To: to, FromRoot: p.from.Info.Root, ToRoot: p.to.Info.Root, Incomplete: p.incomplete()}
}
