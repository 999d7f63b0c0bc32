//go:build slow

package volume

import (
	"context"
	"math"
	"time"

	"holdfast/internal/ident"
	"holdfast/store/disk"
	"holdfast/store/probe"
)

// Reopen opens the stores as a running node does when its volume is paused.
func (v *Volume) Reopen(ctx context.Context) (*Stores, error) { return v.openStores(ctx, false) }

func (s *Scrubber) RunOnce(ctx context.Context) error      { return s.runOnce(ctx) }
func (s *Scrubber) Recall(ctx context.Context) error       { return s.recall(ctx) }
func (s *Scrubber) Begin() bool                            { return s.begin() }
func (s *Scrubber) Page(ctx context.Context) (bool, error) { return s.page(ctx) }

// WaitClosed waits until the stores of a paused volume are closed.
func (v *Volume) WaitClosed() { v.closing.Wait() }

// Report passes on an event as the shelf does.
func (v *Volume) Report(e disk.Event) { v.losses.report(e) }

// Stall begins a write to the disk of dir that hangs until ends is closed.
func (v *Probes) Stall(dir string, ends <-chan struct{}) {
	v.probes[dir] = probe.NewProbe(func() error { <-ends; return nil })
	_ = v.try(dir, time.Second)
}

const LeastScrub = leastScrub
const ScrubName = scrubName
const ScrubPage = scrubPage

var FreeSpace = freeSpace
var ScrubRate = scrubRate

// SetListsAny says whether the operator has listed any vault.
func (p *Stores) SetListsAny(lists bool) { p.room.listsAny = func() bool { return lists } }

// SetDisk says how much of the main volume's disk is free, and whether all vaults are listed or none.
func (p *Stores) SetDisk(free int64, listed bool) {
	p.room.free = func() int64 { return free }
	p.room.allowed = func(ident.CID) (int64, bool) { return math.MaxInt64, listed }
}

// EmptyOffline is what a removal asks while the node is stopped.
var EmptyOffline = emptyOffline
