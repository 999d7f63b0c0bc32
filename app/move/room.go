package move

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/app/setup"
	"holdfast/erasure"
	"holdfast/gateway/bucketcopy"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/placement"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
)

// This file holds the rule of what a move carries when room is short.

// neighbours is how many vaults are expected to fill the same nodes at once. So the room is counted again whenever this
// move has taken such a part of it.
const neighbours = 8

// errRecount ends a turn of carrying, because others have taken the room that it had counted on.
var errRecount = errors.New("the free space has shrunk")

// Room is what the new vault's nodes can take. Its sizes are after compression and before redundancy.
type Room struct {
	Known      bool
	Free, Used int64
	LimitedBy  []string // the operators at which more space would help
	Code       erasure.Code

	buckets *bucketview.State // of the new vault; nil if it has none
}

// Lacks returns how much room is missing for some history.
//
// SPEC: A move carries the history only if a tenth of the new vault's room stays free.
func (r Room) Lacks(history int64) int64 {
	if !r.Known || history <= 0 {
		return 0
	}
	return max(0, history+(r.Used+history)/9-r.Free)
}

// ToOffer returns how much more each limiting node must offer so that the room grows by so much data. In a vault with
// buckets, a node also keeps a reserve for the gateway. That grows with the data, and the node may lack all of it now.
func (r Room) ToOffer(data int64) int64 {
	k := max(r.Code.K, 1)
	atEach := data/int64(k) + 1
	if r.buckets == nil {
		return atEach
	}
	return atEach + r.buckets.FreeAtRefusal(k, r.Used+r.Free+data)
}

func roomOf(ctx context.Context, to *vault.Session) (Room, error) {
	st, err := to.Inspector.Status(ctx, 0)
	c := st.Capacity
	return Room{c.Known, c.Bytes, c.Used, c.LimitedBy, to.Replica.Charter().Coded(), st.Buckets}, err
}

// NoRoomTodayError ends a move before its first backup, for which the new vault has no room.
type NoRoomTodayError struct {
	Room
	Needs int64
}

func (e NoRoomTodayError) Error() string {
	return fmt.Sprintf("today's files need about %s, and there is space for %s", prose.FormatSize(e.Needs), prose.FormatSize(e.Free))
}

// checkToday asks the new vault's nodes. Unlike RoomAt, their answers leave out quotas and the room that is kept for others.
// A room that cannot be counted stops no backup.
func (m *Move) checkToday(ctx context.Context, from *source) error {
	savesTodayFirst := from.Stopped && !m.backedUp && m.Stage != Moved
	if !savesTodayFirst || from.Today == 0 {
		return nil
	}
	to, err := vault.Open(ctx, m.Home, m.Target(), m.Options)
	if err != nil {
		return ctx.Err()
	}
	defer to.Close()
	if _, err := to.Replica.Sync(ctx); err != nil {
		return ctx.Err()
	}
	room, err := roomOf(ctx, to)
	if needs := from.Today - room.Used; err == nil && room.Known && needs > room.Free { // an earlier run may have sent some
		return NoRoomTodayError{room, needs}
	}
	return ctx.Err()
}

// Shortage is what would stay in the old vault for lack of room.
type Shortage struct {
	Room
	Needs     int64 // for all that the new vault lacks
	Snapshots []Unfit
	States    []HeldState
	Buckets   *bucketcopy.Contents // nil if they are carried
}

// HasBuckets reports whether some of what would stay behind must be written to buckets.
func (s Shortage) HasBuckets() bool { return s.Buckets != nil || len(s.States) > 0 }

// Unfit is a snapshot that stays behind. Its times are zero if it has no such hold.
type Unfit struct {
	catalog.Snapshot
	HeldUntil, StrictUntil time.Time
}

// isWithin reports whether an earlier shortage has listed all of this one.
func (s *Shortage) isWithin(earlier *Shortage) bool {
	if earlier == nil || len(s.States) > len(earlier.States) {
		return false
	}
	listed := map[ident.CID]bool{}
	for _, u := range earlier.Snapshots {
		listed[u.Link.CID] = true
	}
	hasMoreBuckets := s.Buckets != nil && earlier.Buckets == nil
	return !hasMoreBuckets && !slices.ContainsFunc(s.Snapshots, func(u Unfit) bool { return !listed[u.Link.CID] })
}

// estimate says how much the new vault still needs.
type estimate struct {
	from            *source
	carried         segmentSet // of the old vault
	shared          int64      // with backups that have gone to the new vault first
	buckets, states int64
	unsaved         int64 // kept free for a backup that has failed
}

// of returns what some snapshots would add.
func (e estimate) of(snaps ...catalog.Snapshot) int64 {
	z := e.from.sizes
	after := maps.Clone(e.carried)
	adds := z.add(after, snaps...)
	// The shared bytes are somewhere in the last backups. They save room only as far as these snapshots must have them.
	elsewhere := z.beyond(segmentSet{}, e.from.last...) - z.beyond(e.carried, e.from.last...) + z.beyond(after, e.from.last...)
	return max(0, adds-max(0, e.shared-elsewhere))
}

func (e estimate) total(todo []catalog.Snapshot) int64 {
	return e.of(todo...) + e.buckets + e.states + e.unsaved
}

func (p *pass) estimate(ctx context.Context, plan *carry.Copy, to *vault.Session) (estimate, error) {
	e := estimate{from: p.from, carried: segmentSet{}}
	for original := range plan.Copies() {
		p.from.sizes.add(e.carried, original)
	}
	there, err := sizesOf(ctx, to)
	present, all := p.from.bucketNeeds()
	e.buckets = max(0, present-there.buckets)
	e.states = max(0, all-there.buckets-e.buckets)
	if p.Stage == Moved && p.from.buckets != nil && p.from.buckets.Number == p.Number {
		e.buckets, e.states = 0, 0
	}
	if p.unsaved {
		e.unsaved = p.from.Today
	}
	return e, err
}

// bucketNeeds returns the size of the buckets, without and with their held states.
func (s *source) bucketNeeds() (present, all int64) {
	for _, b := range s.Buckets.Buckets {
		present += b.Bytes + b.OldBytes
	}
	present = min(present, s.sizes.buckets)
	if len(s.statesToCarry()) == 0 {
		return present, present
	}
	return present, s.sizes.buckets
}

// fitToRoom takes out of a plan what does not fit, once the owner has accepted that. It sets p.short.
func (p *pass) fitToRoom(ctx context.Context, plan *carry.Copy, to *vault.Session) error {
	p.short = nil
	if !p.from.counted || len(plan.Todo)+len(p.from.Buckets.Buckets) == 0 {
		return nil
	}
	room, err := roomOf(ctx, to)
	if err != nil {
		return err
	}
	e, err := p.estimate(ctx, plan, to)
	if err != nil {
		return err
	}
	if p.from.Stopped || room.Lacks(e.total(plan.Todo)) > 0 {
		e.shared = int64(unchangedShare(ctx, p.from, to) * float64(p.from.Today))
	}
	if room.Lacks(e.total(plan.Todo)) == 0 {
		plan.Before = watchRoom(to, room, e)
		return nil
	}
	p.short = p.shorten(plan, room, e, ledger.Time(to.Replica.Charter().Created))
	if p.short == nil || p.short.isWithin(p.accepted) {
		return nil
	}
	if err := p.Short(ctx, *p.short); err != nil {
		return err
	}
	p.accepted = p.short
	return nil
}

// watchRoom returns a carry.Copy.Before that ends the run when the rest no longer fits.
func watchRoom(to *vault.Session, room Room, e estimate) func(context.Context, []catalog.Snapshot) error {
	var taken int64
	return func(ctx context.Context, rest []catalog.Snapshot) (err error) {
		next := e.from.sizes.beyond(e.carried, rest[0])
		if taken > 0 && taken+next > room.Free/neighbours {
			if room, err = roomOf(ctx, to); err != nil {
				return err
			}
			if room.Lacks(e.total(rest)) > 0 {
				return errRecount
			}
			taken = 0
		}
		taken += e.from.sizes.add(e.carried, rest[0])
		return nil
	}
}

// shorten leaves in a plan only what is no history, as far as that fits. It returns nil if nothing stays behind.
//
// SPEC: Otherwise it carries only the buckets, the objects, the newest snapshot of each source and the backups since the
// move began, as far as they fit.
func (p *pass) shorten(plan *carry.Copy, room Room, e estimate, began time.Time) *Shortage {
	room.buckets = cmp.Or(room.buckets, p.from.bucketState) // the new vault gets the reserve with the buckets
	short := &Shortage{Room: room, Needs: e.total(plan.Todo)}
	taken := e.unsaved + e.buckets
	if e.buckets > 0 && room.Lacks(taken) > 0 {
		short.Buckets, taken = &p.from.Buckets, e.unsaved
	}
	if e.states > 0 || short.Buckets != nil {
		short.States = slices.DeleteFunc(slices.Clone(p.from.States), func(h HeldState) bool { return h.Left })
	}
	var fitting []catalog.Snapshot
	holds := p.from.Replica.History.Kept()
	for _, snap := range slices.Backward(plan.Todo) {
		id := snap.Link.CID
		isCurrent := p.from.newest[id] || snap.Kind() == datakind.Objects || snap.When().After(began)
		if isCurrent && room.Lacks(taken+e.of(append(fitting, snap)...)) == 0 {
			fitting = append(fitting, snap)
		} else {
			short.Snapshots = append(short.Snapshots, Unfit{snap, p.from.ifAhead(holds[id].Until), p.from.ifAhead(holds[id].StrictUntil)})
		}
	}
	slices.Reverse(fitting)
	plan.Todo = fitting
	if len(short.Snapshots)+len(short.States) == 0 && short.Buckets == nil {
		return nil
	}
	return short
}

// ifAhead returns the end of a hold, or zero if that is over.
func (s *source) ifAhead(until int64) time.Time {
	if end := ledger.Time(until); s.Now.Before(end) {
		return end
	}
	return time.Time{}
}

// surveySizes sets Today and Everything. A vault whose sizes cannot be read is moved all the same: the move may be its rescue.
func (m *Move) surveySizes(ctx context.Context, s *source, all []catalog.Snapshot) error {
	s.last, s.newest = m.lastBackups(all), map[ident.CID]bool{}
	if m.Copy != nil || m.NoRoomCheck {
		return nil
	}
	z, err := sizesOf(ctx, s.Session)
	if err == nil {
		err = z.readSets(ctx, s.Session)
	}
	if err != nil {
		s.Replica.Warn("the move goes on, but may fill the nodes: %v", err)
		return ctx.Err()
	}
	s.sizes, s.counted = z, true
	for _, snap := range newestOfSources(all) {
		s.newest[snap.Link.CID] = true
	}
	var plain int64
	for _, snap := range s.last {
		plain += snap.Info.Stats.Bytes
	}
	_, buckets := s.bucketNeeds()
	carried := slices.DeleteFunc(slices.Clone(all), func(snap catalog.Snapshot) bool { return s.skip[snap.Link.CID] })
	s.Today, s.Everything = min(plain, z.add(segmentSet{}, s.last...)), z.add(segmentSet{}, carried...)+buckets
	return nil
}

// noteShortage enters in the result what has stayed behind.
func (p *pass) noteShortage() {
	const why = "there is no space for them"
	if p.short == nil {
		return
	}
	b := &p.result.Behind
	b.NoRoom = len(p.short.Snapshots) + len(p.short.States)
	for _, u := range p.short.Snapshots {
		p.result.Kinds.Leave(why, u.Kind())
	}
	if b.Buckets = p.short.Buckets != nil; b.Buckets {
		p.result.Kinds.Leave(why, datakind.InBuckets()...)
	}
}

// RoomAt returns the room of a vault that is yet to be made with some operators, by what their nodes announce.
func RoomAt(operators []setup.Operator) Room {
	code, err := erasure.ForOperators(len(operators))
	if err != nil {
		return Room{}
	}
	var nodes []placement.Candidate
	for _, op := range operators {
		nodes = append(nodes, placement.Candidate{Node: op.Key, Operator: op.Key, Space: op.Space, Weight: placement.Full})
	}
	filled := placement.Fill(code, nodes, placement.Placeable(code, nodes), func(int64) int64 { return 0 })
	r := Room{Known: true, Free: filled.Bytes, Code: code}
	for _, i := range filled.Limits {
		r.LimitedBy = append(r.LimitedBy, operators[i].Name)
	}
	return r
}
