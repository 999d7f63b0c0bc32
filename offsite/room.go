package offsite

import (
	"context"
	"fmt"
	"math"
	"slices"
	"syscall"

	"holdfast/erasure/parity"
	"holdfast/internal/prose"
	"holdfast/internal/system/diskspace"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/p2p/friendrpc"
	"holdfast/store"
)

// This file holds the rule of what fits into a copy.
//
// SPEC: Where the room is known, a run starts no snapshot that cannot fit.

// The sizes that a plan does not have are taken a little too large.
const (
	shardHeader   = 1 << 10
	ledgerFile    = 8 << 10
	ledgerPerRow  = 512     // of a segment that an entry introduces
	diskOverhead  = 8 << 10 // a file's last block, and the folder that it may need
	unlimitedRoom = math.MaxInt64
)

// room is what a destination can still take.
type room struct {
	free     int64 // bytes, or unlimitedRoom if that is not known
	overhead int64 // what each object takes beyond its size
	full     error // what the destination would answer
}

// Shortfall says that a copy has no room for the newest snapshot. IsFull reports true for it.
type Shortfall struct {
	Needed, Free int64              // bytes
	Record       destination.Record // at that time

	cause error
}

func (s *Shortfall) Error() string {
	return fmt.Sprintf("%v: the copy needs about %s more to reach the newest snapshot, and %s are free",
		s.cause, prose.FormatSize(s.Needed), prose.FormatSize(s.Free))
}

func (s *Shortfall) Unwrap() error { return s.cause }

// measureDisk is replaced by tests.
var measureDisk = diskspace.Measure

// measure asks a disk or a friend. A provider does not tell its quota.
func (m *mirror) measure(ctx context.Context) (room, error) {
	if m.record.Address.IsFolder() {
		if disk := measureDisk(m.record.Address.Folder()); disk.Size > 0 {
			return room{disk.Free, diskOverhead, syscall.ENOSPC}, nil
		}
	}
	space, err := remote.StateOf(ctx, m.store)
	if err != nil || space.Offer == 0 {
		return room{free: unlimitedRoom}, err
	}
	noteSpace(&m.record, space)
	return room{max(0, m.record.Space.Limit-space.Used), friendrpc.Overhead, space.Refusal()}, nil
}

// costOf returns the room that segments and ledger files take with their spares. What only has to be compared,
// as after an interrupted run or on a carried disk, takes none.
func (inv *inventory) costOf(segments []segment, files []layout.Object, overhead int64) (bytes int64) {
	add := func(o layout.Object, size int64) {
		if inv.get(o).condition() < waiting {
			bytes += size + overhead
		}
	}
	for _, s := range segments {
		size := shardHeader + s.RowSize + store.OutboardSize(s.RowSize)
		for _, o := range s.shards() {
			add(o, size+ledgerPerRow)
			add(o.AsSpare(), parity.Length(size, s.parityWidth(size))+ledgerPerRow)
		}
	}
	for _, o := range files {
		add(o, ledgerFile)
		add(o.AsSpare(), ledgerFile)
	}
	return bytes
}

// choose returns what a run sends of the plan. The Shortfall is nil if that is all which the copy lacks.
// Repairs, releases and spares are tried whatever the room, and have the first claim on it.
func (m *mirror) choose(p, lacking *plan, r room) (delivery, *Shortfall) {
	narrowed := *p
	narrowed.Segments = lacking.Segments // the stager needs no others, and a large vault has many
	stager := newStager(&narrowed, m.lacks)
	d := delivery{founding: lacking.Founding, repairs: stager.repairs(), chains: stager.outdated.deletions(p, lacking)}
	files := slices.Concat(d.founding, slices.Concat(lacking.Deletions...), slices.Concat(narrowed.only(m.lacksOnlySpare).chains()...))
	left := max(0, r.free-m.inv.costOf(d.repairs, files, r.overhead))
	stages, isAll := stager.stages(func(s stage) bool {
		cost := m.inv.costOf(s.segments, s.entries, r.overhead)
		if cost > left {
			return false
		}
		left -= cost
		return true
	})
	d.stages = stages
	if isAll {
		return d, nil
	}
	if len(stages) == 0 && len(lacking.Founding) == len(p.Founding) { // a charter alone would pass for a newer vault's copy
		d = delivery{}
	}
	needed := m.inv.costOf(lacking.Segments, slices.Concat(p.chains()...), r.overhead)
	if m.record.Space.Offer > 0 {
		used := m.record.Space.Used
		m.record.Space.Wants = used + min(needed, math.MaxInt64-used)
	}
	m.summarize()
	return d, &Shortfall{Needed: needed, Free: r.free, Record: m.record, cause: r.full}
}

// uploadWhatFits stores the whole snapshots for which the copy has room. Since their sizes are estimates, it measures
// again after them. Lost is that of deliver.
func (m *mirror) uploadWhatFits(ctx context.Context, p *plan) (lost, err error) {
	for {
		m.record.Space.Wants = 0
		lacking := p.only(m.lacks)
		if len(lacking.Segments)+len(slices.Concat(lacking.chains()...)) == 0 {
			return nil, nil
		}
		r, err := m.measure(ctx)
		if err != nil {
			return nil, err
		}
		d, short := m.choose(p, lacking, r)
		if short != nil && len(d.stages) > 0 && m.progress.FallsShort != nil {
			m.progress.FallsShort(short)
		}
		if len(d.stages) > 0 {
			if err := m.noteFirstUpload(ctx, p); err != nil {
				return nil, err
			}
		}
		lost, err := m.deliver(ctx, d)
		switch {
		case err != nil || short == nil:
			return lost, err
		case len(d.stages) == 0 || slices.ContainsFunc(d.stages[0].entries, m.lacks):
			return lost, short
		}
	}
}
