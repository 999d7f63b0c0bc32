package health

import (
	"cmp"
	"fmt"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// This file words the concerns about a copy at a friend, where they differ from a bucket's. Most steps are his.

// The remedies for a copy at a friend.
const (
	AskForNewLine     remedy.Kind = "ask_for_new_line"
	AskForAddressLine remedy.Kind = "ask_for_address_line"
	SendNewLine       remedy.Kind = "send_new_line" // for a friend whose machine calls this one
	SetClock          remedy.Kind = "set_clock"
	SwitchOn          remedy.Kind = "switch_on"
	AllowLongerAway   remedy.Kind = "allow_longer_away"
	AskToKeep         remedy.Kind = "ask_to_keep"
	ReplaceCopy       remedy.Kind = "replace_copy"
)

// NextForFriendLine is the step for a line that opens the space no more.
func NextForFriendLine() remedy.Remedy {
	return remedy.Remedy{
		Kind: AskForNewLine, Command: remedy.Command{"offsite", "add", "LINE"},
		Text: "ask your friend for the line of holdfast offsite keep --new-line, which cuts off any machine that used his last line; then",
	}
}

// NextForFriendClock is the step for clocks that differ too much.
func NextForFriendClock() remedy.Remedy {
	return remedy.Remedy{Kind: SetClock, Text: "find out whose clock is wrong, and set it; then", Command: copyNow()}
}

// NextForFriendAway is the step for a friend who has not been reached for long. The argument names him in a command.
func NextForFriendAway(at remote.Address, argument string) remedy.Plan {
	first := remedy.Remedy{Kind: SwitchOn, Text: "ask your friend to switch the machine on"}
	if calls, isCalled := at.Calls(); isCalled {
		return remedy.Plan{first, {
			Kind: SendNewLine, Text: "if this machine's address has changed, this prints a new line for his calls",
			Command: remedy.Command{"offsite", "add", argument, "--router", cmp.Or(calls.Router, "off")},
		}}
	}
	return remedy.Plan{first, {
		Kind: AskForAddressLine, Text: "if its address has changed, ask for the line of holdfast offsite keep --address-line, and run",
		Command: remedy.Command{"offsite", "add", "LINE"},
	}}
}

// HintFriendHostName is the step that keeps a friend's address valid.
func HintFriendHostName() remedy.Remedy {
	return remedy.Stepf("a dynamic DNS name lasts: ask your friend for the line of %v, and add that", remedy.Command{"offsite", "keep", "--host-name", "NAME"})
}

// OffsiteMoved is the note about a friend who is no longer at the address that the kit has. Its key is the copy's ID.
const OffsiteMoved concern.Kind = "offsite_moved"

// TakeAddress is the remedy that makes an announced address the typed one.
const TakeAddress remedy.Kind = "take_address"

// OfSpace returns the concerns about a friend's space that stop no run yet.
func OfSpace(r destination.Record) []concern.Concern {
	if r.IsGone() || !r.Ends.IsZero() {
		return nil
	}
	all := ofRoom(r)
	if found := r.Space.FoundAt; found.IsFriend() {
		take := remedy.Remedy{Kind: TakeAddress, Text: "get the new lines for the kit", Command: remedy.Command{"offsite", "add", found.String()}}
		c := note(OffsiteMoved, "the kit's address of "+r.Place()+" no longer works; backups reach him at "+found.Host(),
			remedy.Stepf("%v; %v", take, HintFriendHostName()))
		c.Key = r.ID
		all = append(all, c)
	}
	return all
}

// ofUnreached tells the routes at once if runs have tried for a day, and after the copy became overdue.
func ofUnreached(r destination.Record, subject string, now time.Time) concern.Concern {
	whose := "its"
	if _, isCalled := r.Address.Calls(); isCalled {
		whose = "this machine's"
	}
	c := warning(OffsiteStale, r.ID, subject+staleText(r, now)+", and your friend's machine does not answer: it is off, or "+whose+" address has changed").With(NextForFriendAway(r.Address, r.Address.String())...)
	if r.AwayPatience() == destination.FriendPatience {
		c = c.With(append(c.Plan(), remedy.Remedy{
			Kind: AllowLongerAway, Text: "if it is often off", Command: remedy.Command{"offsite", "add", r.Address.String(), "--overdue-after", "17d", "--no-copy"},
		})...)
	}
	if r.Attempt.Before(r.Due()) || now.Sub(r.Failure.Since) < concern.Patience {
		return absence(c)
	}
	return c
}

// NextForFriendGone is the step for a copy that a friend no longer keeps, or soon will not.
func NextForFriendGone(r destination.Record) remedy.Plan {
	return remedy.Plan{
		{Kind: AskToKeep, Text: "ask your friend about it; if he keeps this space after all", Command: copyNow()},
		{Kind: ReplaceCopy, Text: "otherwise add another copy, and then", Command: remedy.Command{"offsite", "remove", fmt.Sprintf("%.8s", r.ID)}},
	}
}

// ofFriend reports whether a trouble has words of its own at a friend.
func ofFriend(r destination.Record, t destination.Trouble, now time.Time) (_ concern.Concern, differs bool) {
	subject, isAway := "the off-site copy at "+r.Place(), r.Failure.Cause == destination.Away
	switch {
	case !r.Address.IsFriend():
	case t == destination.KeyRefused:
		return critical(OffsiteRefused, r.ID, subject+" gets no new data and no new locks: "+r.Failure.Text, NextForFriendLine()), true
	case t == destination.Failing && (r.IsGone() || r.HasEnded(now)):
		why := r.Failure.Text
		if !r.IsGone() {
			why = "your friend's notice has run out"
		}
		return critical(OffsiteFailing, r.ID, subject+" cannot be relied on: "+why, NextForFriendGone(r)...), true
	case t == destination.Failing && !r.Ends.IsZero():
		return warning(OffsiteFailing, r.ID, "your friend has given notice: "+subject+" gets no new data, and is deleted on "+Date(r.Ends, now)).With(NextForFriendGone(r)...), true
	case t == destination.Overdue && isAway:
		return ofUnreached(r, subject, now), true
	}
	return concern.Concern{}, false
}

func staleText(r destination.Record, now time.Time) string {
	if r.IsComplete() {
		return " is " + prose.Age(r.Complete, now) + " old"
	}
	return " is still not complete"
}
