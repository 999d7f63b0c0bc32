package health

import (
	"slices"

	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/vault/buckets/bucketview"
)

// Outlet is a way in which concerns reach a person. The terminal, JSON, the metrics and the library have every
// concern. These others leave out some kinds on purpose.
type Outlet string

// The outlets that select.
const (
	ExitCode Outlet = "exit code" // of status --exit-code
	Page     Outlet = "page"
	Doctor   Outlet = "doctor"
	Route    Outlet = "route"
)

// omission is a deliberate one.
type omission struct {
	outlet Outlet
	why    string
	kinds  []concern.Kind
}

// omissions is the one table of what an outlet leaves out. A kind that is not named here reaches every outlet.
func omissions() []omission {
	return []omission{
		{ExitCode, "backups go on, and the data is safe", []concern.Kind{
			VotesLost, RunsOut, OperatorAway, OperatorTrouble, HistoryWithheld, VotedTwice, SignedTwice, KeepRulesStuck, RoomLow,
		}},
		{ExitCode, "a large disk can stay so for years, and one that fills has a kind of its own", []concern.Kind{DiskLow}},
		{ExitCode, "that backup has ended with a code of its own", []concern.Kind{SourceEmpty}},
		{ExitCode, "the request or deletion itself counts until it is over or acknowledged", []concern.Kind{DeadlineNear}},
		{Page, "the page of deletions shows it", []concern.Kind{ExpiryOpen, DeadlineNear}},
		{Page, "the page of people shows it", []concern.Kind{KeysUnconfirmed, GuardiansUntold}},
		{Page, "the page lists the events themselves", []concern.Kind{UnreadEvents}},
		{Route, "it is sent as an event, with reminders before its deadline", []concern.Kind{
			RequestOpen, DeletionUnread, DeadlineNear, RunsOut, OperatorLeaving, Eviction, UnreadEvents,
		}},
		{Route, "the end of its alarm was sent", []concern.Kind{lossalarm.DropAccepted}},
		{Route, "the vault's rules have agreed to it", []concern.Kind{ExpiryOpen}},
		{Route, "the backup that finds it fails, and is a sudden loss", []concern.Kind{SourceEmpty}},
		{Route, "the command that has caused it has said so", []concern.Kind{KitHere, KitWithText, KitLacksPlace, OneMachine, GrowthWaits, SeatMoving, SeatSpare, OldVault, MoveUnfinished, MovedOut, NotResumed, NotScheduled, ReplacementsSpent}},
		{Route, "the owner may have chosen it", []concern.Kind{LongPastOff, bucketview.GatewayUnlimited}},
		{Route, "an interrupted backup can cause it", []concern.Kind{SignedTwice}},
		{Route, "a sound vault can have it for months", []concern.Kind{KeysUnconfirmed, GuardiansUntold, NarrowSpread, ZoneNeeded, KitOutdated, ChangeDue, SoleEntrance}},
	}
}

// Omits returns why an outlet leaves out a concern; empty if it does not.
func (o Outlet) Omits(c concern.Concern) (why string) {
	if !c.NeedsPerson() && (o == ExitCode || o == Doctor) {
		return "a note needs no person now"
	}
	if o == ExitCode && c.Kind == MarginLow && !c.IsCritical() {
		return "backups and data survive another loss"
	}
	for _, one := range omissions() {
		if one.outlet == o && slices.Contains(one.kinds, c.Kind) {
			return one.why
		}
	}
	return ""
}

// Select returns the concerns that an outlet has.
func (o Outlet) Select(all []concern.Concern) []concern.Concern {
	return slices.DeleteFunc(slices.Clone(all), func(c concern.Concern) bool { return o.Omits(c) != "" })
}
