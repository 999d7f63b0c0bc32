package status

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p"
	"holdfast/placement/holdings"
	"holdfast/placement/relays"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/holders"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// What can be wrong with the name of a party.
var (
	ErrNoParty     = errors.New("nothing that stores this vault has that name")
	ErrManyParties = errors.New("the name is ambiguous")
)

// Party is somebody whose loss is imagined: all nodes of an operator, all in a zone, or
// one node.
type Party struct {
	Kind custody.Domain
	Name string // of an operator also the beginning of the key; of a node that, or a node's key
}

// ParseParty reads "operator=NAME", "zone=NAME" or "node=KEY", and for a person's own store "disk=FOLDER" or "machine=this".
func ParseParty(text string) (Party, error) {
	kind, name, ok := strings.Cut(text, "=")
	p := Party{custody.Domain(kind), name}
	if !ok || name == "" {
		return p, fmt.Errorf("%q is not operator=NAME, zone=NAME or node=KEY", text)
	}
	switch p.Kind {
	case custody.Node, custody.Operator, custody.Zone, diskParty, machineParty:
		return p, nil
	}
	return p, fmt.Errorf("%q: use operator, zone or node, not %q; a store also has disk and machine", text, kind)
}

// String is the form that ParseParty reads.
func (p Party) String() string { return string(p.Kind) + "=" + p.Name }

// Loss is what would become of a vault.
type Loss struct {
	After     Status // with what holders do not show now, and the votes of those that would be lost
	Nodes     int    // that hold shards, or may, and would be gone
	Snapshots int    // that there are
	Broken    []catalog.Snapshot
	Buckets   bool // objects of the buckets, as they are now, would be lost
	Holds     int  // holds of locked versions that would lose data
	Kinds     datakind.Report
	Disks     []int // the numbers of the lost disks, if nothing else is lost
}

// Survives reports whether the vault has a snapshot or buckets, and every byte could be read with what was shown.
// Whether the members have shown everything is for the Doubt of the Findings to say.
func (l Loss) Survives() bool {
	b := l.After.Buckets
	return (l.Snapshots > 0 || b != nil && !b.Deleted) && b.Doubt() == nil && !l.Harms()
}

// Harms reports whether some data would be lost, in doubt, or out of reach.
func (l Loss) Harms() bool {
	return l.Buckets || l.After.Report.LostCount+l.After.Doubtful+l.After.Reach.Segments > 0
}

// WhatIf says what would be lost with some parties, besides what holders do not show now.
// They are asked as for a Status; Sync has to be called before.
func (insp *Inspector) WhatIf(ctx context.Context, parties []Party) (Loss, error) {
	if err := insp.CheckGrant(); err != nil {
		return Loss{}, fmt.Errorf("what if: %w", err)
	}
	m, err := segments.Custody(ctx, insp.Replica)
	if err != nil {
		return Loss{}, fmt.Errorf("what if: %w", err)
	}
	st, err := insp.askHolders(ctx, m, insp.rollCall(StatusSamples))
	if err != nil {
		return Loss{}, fmt.Errorf("what if: %w", err)
	}
	onlyDisks := st.store.disksOf(parties)
	if parties, err = st.store.expand(m, parties); err != nil {
		return Loss{}, err
	}
	gone, err := insp.holdersOf(m, st.relayed, parties)
	if err != nil {
		return Loss{}, err
	}
	st.gone = map[ident.PublicKey]bool{}
	for i := range gone {
		st.gone[m.Holders()[i].Node] = true
	}
	insp.weighWithout(ctx, &st, parties)
	out := Loss{After: st, Nodes: len(gone)}
	out.Disks = onlyDisks
	all, err := insp.catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil {
		return out, fmt.Errorf("what if: %w", err)
	}
	out.Snapshots = len(all)
	var lost map[ident.CID]bool
	if st.Report.LostCount > 0 {
		lost = m.Lost(st.held.Missing(holdings.Unknown))
		if out.Broken, err = insp.brokenBy(ctx, all, lost); err != nil {
			return out, err
		}
	}
	if out.Buckets, err = insp.breaksBuckets(ctx, st, lost); err != nil {
		return out, err
	}
	out.Holds, err = insp.brokenHolds(ctx, lost)
	out.Kinds = out.kinds(all)
	return out, err
}

// kinds says what was judged. The kinds in the buckets share their segments, so they are neither counted nor told apart.
func (l Loss) kinds(all []catalog.Snapshot) datakind.Report {
	r := l.After.Kinds()
	snapshots, objects := catalog.CountKinds(all)
	r.Handle(datakind.Snapshots, snapshots)
	r.Handle(datakind.Objects, objects)
	for _, snap := range l.Broken {
		r.Of(snap.Kind()).Damaged = true
	}
	for _, k := range datakind.InBuckets() {
		r.Of(k).Damaged = l.Buckets || k == datakind.LockedVersions && l.Holds > 0
	}
	return r
}

// weighWithout weighs a status without some parties, and without the nodes that have no other relay.
func (insp *Inspector) weighWithout(ctx context.Context, st *Status, parties []Party) {
	gone := func(n p2p.Node) bool {
		return slices.ContainsFunc(parties, func(p Party) bool { return insp.nodeBelongs(n, p) })
	}
	for _, n := range insp.Host.Known() { // relays, and nodes that hold nothing yet, are not in the map
		if gone(n) {
			st.gone[n.Certificate.Node] = true
		}
	}
	destroyed := maps.Clone(st.gone)
	st.relayed = st.relayed.Without(func(n p2p.Node) bool { return st.gone[n.Certificate.Node] })
	cut := st.relayed.CutOff()
	for _, d := range cut {
		st.gone[d.Certificate.Node] = true
	}
	st.held = st.held.After(slices.Collect(maps.Keys(destroyed))...)
	insp.weigh(st)
	st.weighLogs(destroyed)
	insp.countVoters(st, st.gone)
	st.Room = insp.holders.Room(st.up, st.gone)
	if len(cut) > 0 {
		ctx, cancel := pace.Within(ctx, sparesLimit)
		defer cancel()
		_, _ = insp.Host.Nodes(ctx) // the nodes that answer in time are known afterwards
	}
	insp.describeRelays(st, gone)
}

// holdersOf returns the holders, by number, that belong to some parties. A party without any must have a relay.
func (insp *Inspector) holdersOf(m *custody.Map, r relays.Map, parties []Party) (map[int]bool, error) {
	all := map[int]bool{}
	for _, p := range parties {
		numbers, err := insp.partyHolders(m, p)
		relaying := slices.ContainsFunc(r, func(d relays.Dependent) bool {
			return slices.ContainsFunc(d.Through, func(n p2p.Node) bool { return insp.nodeBelongs(n, p) })
		})
		if err != nil && (!relaying || !errors.Is(err, ErrNoParty)) {
			return nil, fmt.Errorf("%s: %w; there are %s", p, err, insp.partiesOf(m, p.Kind))
		}
		for _, i := range numbers {
			all[i] = true
		}
	}
	return all, nil
}

// nodeBelongs is belongs for a node that the ledger need not know.
func (insp *Inspector) nodeBelongs(n p2p.Node, p Party) bool {
	return insp.belongs(holderOf(n), p) || p.Kind == custody.Operator && insp.nameOf(n) == p.Name
}

// partyHolders returns the holders, by number, that belong to a party.
func (insp *Inspector) partyHolders(m *custody.Map, p Party) (out []int, err error) {
	parties := map[string]bool{}
	for i, h := range m.Holders() {
		if !insp.belongs(h, p) {
			continue
		}
		out = append(out, i)
		switch p.Kind {
		case custody.Operator:
			parties[h.Operator.String()] = true
		case custody.Node:
			parties[h.Node.String()] = true
		}
	}
	switch {
	case len(out) == 0:
		return nil, ErrNoParty
	case len(parties) > 1:
		return nil, ErrManyParties
	}
	return out, nil
}

func (insp *Inspector) belongs(h custody.Holder, p Party) bool {
	switch p.Kind {
	case custody.Operator:
		return holders.OperatorName(insp.Replica, h.Operator) == p.Name || history.BeginsKey(p.Name, h.Operator)
	case custody.Zone:
		return h.InZone(p.Name)
	}
	return history.BeginsKey(p.Name, h.Node)
}

// partiesOf lists who there is of a kind.
func (insp *Inspector) partiesOf(m *custody.Map, kind custody.Domain) string {
	var names []string
	for _, h := range m.Holders() {
		names = append(names, insp.partyName(kind, h))
	}
	slices.Sort(names)
	names = slices.Compact(names)
	const most = 20
	if len(names) > most {
		names = append(names[:most], fmt.Sprintf("%d more", len(names)-most))
	}
	return strings.Join(names, ", ")
}

// brokenBy returns the snapshots that need one of the lost segments.
func (insp *Inspector) brokenBy(ctx context.Context, all []catalog.Snapshot, lost map[ident.CID]bool) ([]catalog.Snapshot, error) {
	numbers := insp.numbersOf(lost)
	resolved := map[ident.CID]ledger.Set{} // the newest of each lane that others may stand on
	var out []catalog.Snapshot
	for _, lane := range insp.DeviceLanes() {
		clear(resolved)
		for _, snap := range all {
			if snap.Link.Entry.Lane != lane {
				continue
			}
			set, err := insp.setOf(ctx, snap.Link, resolved)
			if err != nil {
				return nil, fmt.Errorf("what snapshot %.8s needs: %w", snap.ID(), err)
			}
			if touches(set, numbers) {
				out = append(out, snap)
			}
		}
	}
	slices.SortFunc(out, func(a, b catalog.Snapshot) int { return a.When().Compare(b.When()) })
	return out, nil
}

// numbersOf returns the numbers of segments in their lanes.
func (insp *Inspector) numbersOf(segments map[ident.CID]bool) map[ident.PublicKey]ledger.Spans {
	out := map[ident.PublicKey]ledger.Spans{}
	for _, lane := range insp.DeviceLanes() {
		var numbers []int64
		for _, l := range insp.History.Lanes[lane] {
			in := insp.History.Introduced.Entries[l.CID]
			n := in.First
			for rows := in.Rows; len(rows) > 0; n++ {
				var row history.PlacedRow
				if row, rows = history.NextRow(rows); segments[row.Segment] {
					numbers = append(numbers, n)
				}
			}
		}
		out[lane] = ledger.NewSpans(numbers...)
	}
	return out
}

// setOf resolves a snapshot's reference set on those that were resolved before.
func (insp *Inspector) setOf(ctx context.Context, l history.Link, resolved map[ident.CID]ledger.Set) (ledger.Set, error) {
	b, err := segments.SnapshotBody(ctx, insp.Replica, l)
	if err != nil {
		return ledger.Set{}, err
	}
	r, err := ledger.ParseRefSet(b.Refs)
	if err != nil {
		return ledger.Set{}, err
	}
	if len(resolved) > 4*ledger.MaxDeltas {
		clear(resolved)
	}
	base, known := resolved[r.Base]
	if !r.IsFull() && !known {
		set, err := segments.ReferenceSet(ctx, insp.Replica, l, 0)
		resolved[l.CID] = set
		return set, err
	}
	set, err := r.Resolve(l.Entry.Lane, l.CID, base)
	resolved[l.CID] = set
	return set, err
}

func touches(set ledger.Set, numbers map[ident.PublicKey]ledger.Spans) bool {
	for lane, lost := range numbers {
		if len(set.Numbers(lane).Common(lost)) > 0 {
			return true
		}
	}
	return false
}
