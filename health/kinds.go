package health

import "holdfast/internal/concern"

// The kinds that word a verdict which is not safe. At most one of them stands at a time.
const (
	DataLost       concern.Kind = "data_lost"         // holders that answer have lost it
	DataOutOfReach concern.Kind = "data_out_of_reach" // it can be read again if absent holders come back
	DataDamaged    concern.Kind = "data_damaged"      // some of it fails verification, or may
	DataAtRisk     concern.Kind = "data_at_risk"      // it can be read, but the margin is not safe
	AllDeleted     concern.Kind = "all_deleted"
	NoBackups      concern.Kind = "no_backups"
	HistoryMissing concern.Kind = "history_missing" // the members show less than this machine has seen
	BucketsHidden  concern.Kind = "buckets_hidden"  // this device lacks the key to check the newest writes to the buckets
)

// The other kinds that need a person.
const (
	Blind           concern.Kind = "blind" // something could not be checked
	RequestOpen     concern.Kind = "request_open"
	DeletionUnread  concern.Kind = "deletion_unread" // it can be undone, and is not acknowledged on this machine
	DeadlineNear    concern.Kind = "deadline_near"   // of a veto or an undo
	BucketsAlarm    concern.Kind = "buckets_alarm"
	DrillFailed     concern.Kind = "drill_failed"
	DrillOverdue    concern.Kind = "drill_overdue"
	JobFailed       concern.Kind = "job_failed"
	JobMissed       concern.Kind = "job_missed"
	JobUnknown      concern.Kind = "job_unknown"
	KeepRulesStuck  concern.Kind = "keep_rules_stuck" // a job's can never delete some snapshots
	SourceOverdue   concern.Kind = "source_overdue"
	SourceEmpty     concern.Kind = "source_empty"
	VotesLost       concern.Kind = "votes_lost"
	MarginLow       concern.Kind = "margin_low" // backups or data survive fewer losses, and have for longer than the grace
	RunsOut         concern.Kind = "runs_out"   // a certificate, an allowance or a grant
	OperatorLeaving concern.Kind = "operator_leaving"
	Eviction        concern.Kind = "eviction" // an operator has given notice of evicting the vault, or has evicted it
	OperatorAway    concern.Kind = "operator_away"
	OperatorTrouble concern.Kind = "operator_trouble" // it answers, and has not proved all that it holds
	HistoryWithheld concern.Kind = "history_withheld"
	ChangeUrgent    concern.Kind = "change_urgent"
	VotedTwice      concern.Kind = "voted_twice"  // members have voted for two entries at one place
	SignedTwice     concern.Kind = "signed_twice" // a device has signed two

	OldVaultEviction concern.Kind = "old_vault_eviction" // Eviction, of an old vault with history that this one lacks
	OldVaultMargin   concern.Kind = "old_vault_margin"   // such a vault has lost margin since the move
)

// The kinds of notes.
const (
	WeakRelays      concern.Kind = "weak_relays"
	SoleEntrance    concern.Kind = "sole_entrance" // the only open node has no host name
	ExpiryOpen      concern.Kind = "expiry_open"   // a request for automatic expiry
	KeysUnconfirmed concern.Kind = "keys_unconfirmed"
	GuardiansUntold concern.Kind = "guardians_untold"
	ZoneNeeded      concern.Kind = "zone_needed"
	KitOutdated     concern.Kind = "kit_outdated"
	NarrowSpread    concern.Kind = "narrow_spread"
	ChangeDue       concern.Kind = "change_due"
	UnreadEvents    concern.Kind = "unread_events"
	DumpMissing     concern.Kind = "dump_missing"  // a job stores the files of a running database server
	NotResumed      concern.Kind = "not_resumed"   // a lost machine did something that this one has neither resumed nor declined
	NotScheduled    concern.Kind = "not_scheduled" // nothing starts a job that had a schedule on a lost machine

	ReplacementsSpent concern.Kind = "replacements_spent" // the words alone can replace no further member

	KitHere       concern.Kind = "kit_here"        // the kit is still where this machine has written it
	KitWithText   concern.Kind = "kit_with_text"   // a file is left out for the kit's words, and has other text
	KitLacksPlace concern.Kind = "kit_lacks_place" // the paper does not name a disk of the store, or an off-site copy
	OneMachine    concern.Kind = "one_machine"     // the data would be lost with the store's machine, or with this one
	GrowthWaits   concern.Kind = "growth_waits"    // more seats for others need guardians and time
	SeatMoving    concern.Kind = "seat_moving"
	SeatSpare     concern.Kind = "seat_spare"
	OldVault      concern.Kind = "old_vault" // a move has left one, which takes space until it is ended
	MovedOut      concern.Kind = "moved_out" // this is such a vault

	MoveUnfinished concern.Kind = "move_unfinished" // jobs may write to its new vault
)

// VerdictKinds lists the kinds that word the verdict.
func VerdictKinds() []concern.Kind {
	return []concern.Kind{DataLost, DataOutOfReach, DataDamaged, DataAtRisk, AllDeleted, NoBackups, HistoryMissing, BucketsHidden}
}

// JobKinds lists the kinds of a job's alarms.
func JobKinds() []concern.Kind { return []concern.Kind{JobFailed, JobMissed, JobUnknown} }
