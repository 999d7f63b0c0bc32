package ownstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/system/stall"
	"holdfast/node"
	"holdfast/store/seats"
)

// This file holds how commands and the host go on beside a disk that hangs.
//
// A disk that gives no answer gets a minute, counted from the first request of any process, and is then left out.

const (
	tellAfter = 5 * time.Second  // a longer wait for a disk is announced
	stopAfter = 30 * time.Second // of silence a seat is stopped, so that no request waits for it once the minute is over
	wakeLimit = 10 * time.Second // for a seat to serve again once its disk has answered
)

// awaitDisks returns once every disk has answered or has had its minute, and reports whether it had to wait.
func (d *Demand) awaitDisks(ctx context.Context, l seats.Layout) (waited bool, _ error) {
	waits := fan.Map(l.Folders, fan.All, func(f seats.Folder) bool {
		answer, began := make(chan error, 1), time.Now()
		go func() { answer <- CheckFolder(l, f) }() // it ends within that minute
		for tell := time.After(tellAfter); ; {
			select {
			case <-ctx.Done():
				return false
			case err := <-answer:
				return err == nil && time.Since(began) > lookEvery
			case <-tell:
				d.warn(fmt.Errorf("waiting up to a minute for the disk with %s", f.Path))
			}
		}
	})
	return slices.Contains(waits, true), ctx.Err()
}

func isHung(l seats.Layout, f seats.Folder, patience time.Duration) bool {
	return errors.Is(checkFolderWithin(l, f, patience), stall.ErrHung)
}

// placeOf returns a folder's path without links, or as it is named if its disk is silent.
func placeOf(l seats.Layout, f seats.Folder) string {
	if plain, err := seats.Ask(l, f, stall.Glance, func() (string, error) { return resolved(f.Path), nil }); err == nil {
		return plain
	}
	return f.Path
}

// worker follows the layout for one seat in one folder, in a goroutine of its own.
type worker struct {
	layout seats.Layout // at its start
	folder seats.Folder
	next   chan seats.Layout // the newest that it has not seen
	cancel func()
	ended  chan struct{}
	node   *atomic.Pointer[node.Node] // of its runner
}

// work starts a worker, which waits for the seat's earlier one if there is any.
func (r *runner) work(ctx context.Context, l seats.Layout, earlier *worker) *worker {
	ctx, cancel := context.WithCancel(ctx)
	w := &worker{l, l.FolderOf(l.Seats[r.index]), make(chan seats.Layout, 1), cancel, make(chan struct{}), &r.node}
	go func() {
		defer close(w.ended)
		defer r.stop()
		earlier.stop()
		for ctx.Err() == nil {
			select {
			case l := <-w.next:
				r.follow(ctx, l)
			case <-ctx.Done():
			}
		}
	}()
	return w
}

// isIn reports whether a layout has the worker's seat where it was. A nil worker is nowhere.
func (w *worker) isIn(l seats.Layout, seat seats.Seat) bool {
	return w != nil && w.folder.ID == seat.Folder && w.folder.Path == l.FolderOf(seat).Path
}

// offer never waits. Only one goroutine may call it.
func (w *worker) offer(l seats.Layout) {
	select {
	case <-w.next:
	default:
	}
	w.next <- l
}

// stop ends a worker, which may be nil, and its node. It leaves one behind that hangs in its disk: the node's own lock
// then keeps a second one out of that folder.
func (w *worker) stop() {
	if w == nil {
		return
	}
	w.cancel()
	for limit := time.After(patience); ; {
		select {
		case <-w.ended:
			return
		case <-limit:
			return
		case <-time.After(lookEvery):
			if isHung(w.layout, w.folder, wakeLimit) {
				return
			}
		}
	}
}
