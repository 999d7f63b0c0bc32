package backuprun

import (
	"context"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/store/seats"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/segments"
)

// Members that are new, or have lost their stores, vote before they have heard of the releases of earlier
// charters. They would certify a snapshot whose segments are in the trash, or erased. Holders follow
// such a release no further until these members confirm it, so one confirmation lasts for the charter.
// Only confirmations are relied on: silence, or a cache that is lost, has the holders asked again.
//
// SPEC: A writer relies on a segment of an earlier charter only once its holders have confirmed k shards by `has`

// dropCheck applies that rule to the segments that a run could reuse.
type dropCheck struct {
	dropSession
	before segments.Numbered
}

// dropSession is what the dropCheck uses of a Session.
type dropSession interface {
	Vault() ident.CID
	Charter() ledger.Charter
	Chain() ledger.Chain
	Avoid(segments []ident.CID)
	AvoidFromNow(segments []ident.CID)
	index() *index.Index
	dataRows(seg index.Segment) int
	shardsByOperator(seg index.Segment) map[ident.PublicKey]int
	askHolders(ctx context.Context, asked []index.Segment) []holdersSay
	readConfirmed() ledger.Numbers
	writeConfirmed(all ledger.Numbers)
}

// leaveDropped has nothing built on segments that holders may have dropped under an earlier charter.
func (d dropCheck) leaveDropped(ctx context.Context) {
	confirmed := d.readConfirmed()
	asked := d.segmentsToConfirm(confirmed)
	if len(asked) == 0 {
		return
	}
	said := d.askHolders(ctx, asked)
	rescued, lost := d.rescuedEntries()
	held := map[ident.PublicKey][]int64{}
	var dropped, unsure []ident.CID
	for i, seg := range asked {
		shards := d.shardsByOperator(seg)
		liars, spare := min(d.Charter().Faults(), countNodes(seg)/2), 0
		// Liars and a holder that has missed the release must not add up to k.
		if !rescued[seg.Entry] || !said[i].confirmsAllBut(shards, lost) {
			spare = min(d.Charter().Faults(), len(shards)/2)
		}
		switch {
		case said[i].confirms(d.dataRows(seg), spare) && said[i].confirmers > liars:
			held[seg.Lane] = append(held[seg.Lane], seg.Number)
		case said[i].deniers > liars:
			dropped = append(dropped, seg.CID)
		default:
			unsure = append(unsure, seg.CID)
		}
	}
	d.Avoid(unsure)
	if len(dropped) > 0 {
		d.AvoidFromNow(dropped)
	}
	for lane, numbers := range held {
		confirmed.Add(lane, ledger.NewSpans(numbers...))
	}
	d.writeConfirmed(confirmed)
}

// segmentsToConfirm returns the lane's segments of earlier charters that are neither confirmed nor avoided.
func (d dropCheck) segmentsToConfirm(confirmed ledger.Numbers) (out []index.Segment) {
	inForce, current := d.Charter().CID(), map[ident.CID]bool{}
	for _, l := range d.before.Entries {
		if l.Entry.Charter == inForce {
			current[l.CID] = true
		}
	}
	for _, seg := range d.before.Segments {
		if !current[seg.Entry] && !confirmed[seg.Lane].Contains(seg.Number) && !d.index().IsReleased(seg.CID) {
			out = append(out, seg)
		}
	}
	return out
}

// rescuedEntries returns, if the charter in force came by a rescue, the lane's entries whose charter has all
// its members, and the operators that lost their votes. So many disks may be lost with them that no
// confirmation is to spare, and everything would be sent again. Any other shard that is missing may be released.
func (d dropCheck) rescuedEntries() (entries map[ident.CID]bool, lost []ident.PublicKey) {
	if lost = lostInRescue(d.Chain()); len(lost) == 0 {
		return nil, nil
	}
	lacks, entries := map[ident.CID]bool{}, map[ident.CID]bool{}
	for _, ch := range d.Chain().Since(d.Vault()) {
		lacks[ch.CID()] = slices.ContainsFunc(d.Charter().Members, func(m ledger.Member) bool {
			_, was := ch.MemberByNode(m.Node)
			return !was
		})
	}
	for _, l := range d.before.Entries {
		entries[l.CID] = !lacks[l.Entry.Charter]
	}
	return entries, lost
}

// lostInRescue returns the operators that had lost their votes, if the charter in force came by a rescue. Where all
// members are seats of a store, the newest rescue counts: the next charter names the new disk before that is filled.
func lostInRescue(chain ledger.Chain) []ident.PublicKey {
	hasOthers := slices.ContainsFunc(chain.Current().Members, func(m ledger.Member) bool {
		_, isSeat := seats.ParseZone(m.Zone)
		return !isSeat
	})
	for _, link := range slices.Backward(chain.Successions()) {
		if e, err := ledger.ReadEntry(link.Entry); err == nil && e.Kind == ledger.KindRescue {
			return e.Lost
		}
		if hasOthers {
			break
		}
	}
	return nil
}

// confirmedFile is the file in the cache with the segments of this lane that holders have confirmed.
type confirmedFile struct {
	Charter ident.CID `cbor:"charter"` // in force then
	Numbers []int64   `cbor:"numbers"` // as spans

	Lent []ledger.LaneRefs `cbor:"lent,omitempty"` // the same of other lanes
}

const (
	confirmedName    = "confirmed"
	confirmedContext = "holdfast 2026-12 confirmed segments of a lane in the cache v1"
	confirmedLimit   = 2 << 20
)

func (s session) confirmedPath() string { return filepath.Join(s.Replica.History.Dir, confirmedName) }

// readConfirmed returns the numbers of the segments that were confirmed under the charter in force.
func (s session) readConfirmed() ledger.Numbers {
	var f confirmedFile
	p, ok := local.ReadTagged(s.confirmedPath(), s.Replica.CacheKey(confirmedContext), confirmedLimit)
	if !ok || wire.Decode(p, &f) != nil || f.Charter != s.Charter().CID() {
		return ledger.Numbers{}
	}
	all := ledger.Numbers{}
	for _, l := range append(f.Lent, ledger.LaneRefs{Lane: s.Device(), Spans: f.Numbers}) {
		all[l.Lane], _ = ledger.ParseSpans(l.Spans) // none if they are not valid
	}
	return all
}

func (s session) writeConfirmed(all ledger.Numbers) {
	f := confirmedFile{Charter: s.Charter().CID(), Numbers: []int64{}}
	for lane, numbers := range all {
		if pairs := numbers[max(0, len(numbers)-ledger.MaxSpans):].Pairs(); lane == s.Device() {
			f.Numbers = pairs
		} else {
			f.Lent = append(f.Lent, ledger.LaneRefs{Lane: lane, Spans: pairs})
		}
	}
	if p, err := wire.Encode(f); err == nil {
		local.WriteTagged(s.confirmedPath(), s.Replica.CacheKey(confirmedContext), p)
	}
}

// countNodes returns how many nodes hold shards of a segment.
func countNodes(seg index.Segment) int {
	nodes := map[ident.PublicKey]bool{}
	for _, node := range seg.Nodes {
		nodes[node] = true
	}
	delete(nodes, ident.PublicKey{})
	return len(nodes)
}

// shardsByOperator returns how many shards of a segment were placed with each operator.
func (s session) shardsByOperator(seg index.Segment) map[ident.PublicKey]int {
	shards := map[ident.PublicKey]int{}
	for _, node := range seg.Nodes {
		if !node.IsZero() {
			shards[segments.OperatorOf(s.Replica, node)]++
		}
	}
	return shards
}

// holdersSay is what the holders of one segment answer.
type holdersSay struct {
	confirmed  map[ident.PublicKey]int // shards, by operator
	confirmers int                     // nodes that confirm one
	deniers    int                     // nodes that lack one
}

// askHolders returns an answer for each segment.
func (s session) askHolders(ctx context.Context, asked []index.Segment) []holdersSay {
	placed := map[ident.PublicKey][]shardrpc.Ref{}
	for _, seg := range asked {
		for i, node := range seg.Nodes {
			if !node.IsZero() {
				placed[node] = append(placed[node], shardrpc.Ref{Segment: seg.CID, Index: i})
			}
		}
	}
	// A long list on a slow line must not have everything sent again.
	ctx, cancel := context.WithTimeout(ctx, poll.WriteLimit+poll.AskLimit*time.Duration(len(asked)/shardrpc.MaxHas))
	defer cancel()
	said := make([]holdersSay, len(asked))
	var mu sync.Mutex
	var group sync.WaitGroup
	for node, refs := range placed {
		holder, operator := s.Holder(node), segments.OperatorOf(s.Replica, node)
		group.Go(func() {
			has, err := holder.Has(ctx, refs)
			if err != nil || len(has) != len(refs) {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			for i, seg := range asked {
				n := count(seg.Nodes, node)
				said[i].add(operator, has[:n])
				has = has[n:]
			}
		})
	}
	group.Wait()
	return said
}

// add takes in what one node says of its shards of the segment.
func (h *holdersSay) add(operator ident.PublicKey, has []bool) {
	if n := count(has, true); n > 0 {
		if h.confirmed == nil {
			h.confirmed = map[ident.PublicKey]int{}
		}
		h.confirmed[operator] += n
		h.confirmers++
	}
	if slices.Contains(has, false) {
		h.deniers++
	}
}

// confirms reports whether k shards are confirmed without the word of any so many operators.
func (h holdersSay) confirms(k, spare int) bool { return ledger.Left(h.confirmed, spare) >= k }

// confirmsAllBut reports whether every operator confirms all its shards, except the excused ones.
func (h holdersSay) confirmsAllBut(shards map[ident.PublicKey]int, excused []ident.PublicKey) bool {
	for operator, n := range shards {
		if h.confirmed[operator] < n && !slices.Contains(excused, operator) {
			return false
		}
	}
	return true
}

// count returns how often a value is in a list.
func count[T comparable](list []T, value T) (n int) {
	for _, v := range list {
		if v == value {
			n++
		}
	}
	return n
}
