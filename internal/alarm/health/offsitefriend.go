package health

import (
	"cmp"
	"fmt"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/format/prose"
	"holdfast/internal/system/shell"
	"holdfast/internal/vault/offsite/destination"
	"holdfast/internal/vault/offsite/remote"
)

// This file words the concerns about a copy at a friend, where they differ from a bucket's. Most steps are his.

// The next steps for a copy at a friend.
const (
	HintFriendLine  = "ask your friend for the line of holdfast offsite keep --new-line, which cuts off any machine that used his last line; then: holdfast offsite add LINE"
	HintFriendClock = "find out whose clock is wrong, and set it; then: " + hintCopyNow
)

// HintFriendAway is the step for a friend who has not been reached for long.
func HintFriendAway(at remote.Address) string {
	const first = "ask your friend to switch the machine on; "
	if _, isCalled := at.Calls(); isCalled {
		return first + "if this machine's address has changed, this prints a new line for his calls: holdfast offsite add " +
			shell.Quote(at.String()) + " --router " + routerOf(at)
	}
	return first + "if its address has changed, ask for the line of holdfast offsite keep --address-line, and run: holdfast offsite add LINE"
}

func routerOf(at remote.Address) string {
	calls, _ := at.Calls()
	return shell.Quote(cmp.Or(calls.Router, "off"))
}

func hintFriendFull(at remote.Address) string {
	return "ask your friend for more room: holdfast offsite keep DIR --offer SIZE; after a break-in he can drop the junk: " +
		"holdfast offsite keep --drop-after TIME; to see what the copy can give up, such as a former vault whose locks have ended: " +
		hintCopyNow + " " + shell.Quote(at.String()) + " --free-now --phrase-file KIT"
}

// HintFriendGone is the step for a copy that a friend no longer keeps, or soon will not.
func HintFriendGone(r destination.Record) string {
	return fmt.Sprintf("ask your friend about it; if he keeps this space after all: %s; otherwise add another copy, "+
		"and then: holdfast offsite remove %.8s", hintCopyNow, r.ID)
}

// PlaceOf names a copy's address in a sentence. A friend's key is left out, since only commands need it.
func PlaceOf(address string) string {
	at, err := remote.ParseAddress(address)
	if err != nil || !at.IsFriend() {
		return address
	}
	return "your friend" + prose.Mark(at.Host() != "", " ("+at.Host()+")")
}

// ofFriend reports whether a trouble has words of its own at a friend.
func ofFriend(r destination.Record, t destination.Trouble, now time.Time) (_ concern.Concern, differs bool) {
	subject, isAway := "the off-site copy at "+PlaceOf(r.Address.String()), r.Failure.Cause == destination.Away
	switch {
	case !r.Address.IsFriend():
	case t == destination.KeyRefused:
		return critical(OffsiteRefused, r.ID, subject+" gets no new data and no new locks: "+r.Failure.Text, HintFriendLine), true
	case t == destination.Failing && (r.IsGone() || r.HasEnded(now)):
		why := r.Failure.Text
		if !r.IsGone() {
			why = "your friend's notice has run out"
		}
		return critical(OffsiteFailing, r.ID, subject+" cannot be relied on: "+why, HintFriendGone(r)), true
	case t == destination.Failing && !r.Ends.IsZero():
		return warning(OffsiteFailing, r.ID, "your friend has given notice: "+subject+" gets no new data, and is deleted on "+Date(r.Ends, now),
			HintFriendGone(r)), true
	case t == destination.Overdue && isAway:
		return absence(warning(OffsiteStale, r.ID, subject+staleText(r, now)+", and your friend's machine does not answer", HintFriendAway(r.Address))), true
	}
	return concern.Concern{}, false
}

func staleText(r destination.Record, now time.Time) string {
	if r.IsComplete() {
		return " is " + prose.Age(r.Complete, now) + " old"
	}
	return " is still not complete"
}
