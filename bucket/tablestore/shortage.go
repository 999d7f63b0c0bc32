package tablestore

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/bg"
)

// This file holds what the writer tries before it refuses an upload for lack of room.

const (
	searchValid = 5 * time.Second  // a refusal may rest on a search for so long
	roomWait    = 20 * time.Second // for one chunk
	roomPoll    = 100 * time.Millisecond
)

var errMoving = fmt.Errorf("%w: the gateway is moving to nodes that have free space", table.ErrUnavailable)

// shortage is what is known while a seat is full. It is safe for concurrent use.
type shortage struct {
	inVain  atomic.Pointer[time.Time] // when a search found no better seats; nil if there may be some
	refused atomic.Bool               // an upload waits for the next search
	closed  atomic.Pointer[time.Time] // when a commit last closed logs; may be nil
	failed  atomic.Pointer[time.Time] // when an upload was last refused after its wait; may be nil
}

func isWithin(t *time.Time, d time.Duration) bool { return t != nil && time.Since(*t) < d }

// seekRoom looks for other seats when one becomes full, and then every minute or when an upload asks for it.
func (e *epoch) seekRoom(ctx context.Context) {
	s := &e.shortage
	var proposed *time.Time // nodes that lie about their room must not cause a move each second
	for bg.Sleep(ctx, time.Second) {
		every, rest := syncEvery, followSync
		if s.refused.Swap(false) {
			every, rest = searchValid, 0
		}
		switch {
		case !e.journal.HasFullSeat():
			s.inVain.Store(nil)
		case e.isMoving(), isWithin(s.inVain.Load(), every), isWithin(proposed, rest):
		case e.proposeMove(ctx, false):
			proposed = new(time.Now())
			s.inVain.Store(nil)
		default:
			s.inVain.Store(new(time.Now()))
		}
	}
}

// mayFindSeats reports whether a lack of room may end with a move, and so is no reason for an alarm yet.
func (e *epoch) mayFindSeats() bool {
	return e.store.roomFinder() != nil && e.store.trouble() == nil && e.shortage.inVain.Load() == nil
}

// expectsRoom reports whether a move or a commit may soon make room for content.
func (e *epoch) expectsRoom() bool {
	if e.store.roomFinder() == nil || e.store.trouble() != nil {
		return false
	}
	if !isWithin(e.shortage.inVain.Load(), searchValid) {
		e.shortage.refused.Store(true)
		return e.journal.Refusal() == nil
	}
	return e.commitMayMakeRoom()
}

// refusesUploads reports whether a lack of room is more than a wait for a move or a commit.
func (e *epoch) refusesUploads() bool {
	if e.mayFindSeats() {
		return false
	}
	waits := e.store.roomFinder() != nil && e.store.trouble() == nil && e.commitMayMakeRoom()
	return !waits || isWithin(e.shortage.failed.Load(), roomWait)
}

// commitMayMakeRoom reports whether logs are about to be closed, or have just been. Holders report the room that
// this frees in their next answer.
func (e *epoch) commitMayMakeRoom() bool {
	closesLogs := e.journal.Status().Uncommitted >= commitWhenTight || isWithin(e.shortage.closed.Load(), journal.Ping+time.Second)
	return closesLogs && e.journal.Refusal() == nil
}

// addOrWait is add, and lets a client's upload wait for room. The writer's own uploads may hold up the commit that makes it.
//
// SPEC: Before content is refused, it waits up to 20 seconds for a search, a move or a commit that may make room.
func (u *upload) addOrWait(ctx context.Context, plain []byte) error {
	for began := time.Now(); ; {
		err := u.add(ctx, plain)
		if !u.ofClient || !errors.Is(err, table.ErrFull) || u.epoch == nil {
			return err
		}
		if u.epoch.awaitRoom(ctx, began.Add(roomWait)) {
			continue
		}
		if u.epoch.isMoving() {
			return errMoving
		}
		u.epoch.shortage.failed.Store(new(time.Now()))
		return err
	}
}

// awaitRoom reports whether content has found room before a deadline.
func (e *epoch) awaitRoom(ctx context.Context, deadline time.Time) bool {
	for time.Now().Before(deadline) && e.expectsRoom() && bg.Sleep(ctx, roomPoll) {
		if !e.journal.Status().Tight {
			return true
		}
	}
	return false
}
