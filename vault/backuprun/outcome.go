package backuprun

// Outcome is what has become of a backup that was acknowledged. It is decided here alone;
// the exit code follows it.
type Outcome string

// The outcomes. Of several the first counts: missing data comes before a thin margin.
const (
	OutcomeUnread  Outcome = "unread"  // some of what was to be backed up could not be read
	OutcomeEmptied Outcome = "emptied" // a source that held files before holds none
	OutcomeTorn    Outcome = "torn"    // a database may be torn, and no job dumps it
	OutcomeThin    Outcome = "thin"    // the margin is below the one that a status calls safe
	OutcomeAway    Outcome = "away"    // the margin is safe; the network brings what is missing to operators who are away
	OutcomeDone    Outcome = "done"
)

// Outcome judges a backup. A member that is late with the certificate gets it from the
// others, and is not worth a word.
func (r Result) Outcome() Outcome {
	switch {
	case r.Snapshot.Stats.Unread > 0:
		return OutcomeUnread
	case len(r.Snapshot.Emptied) > 0:
		return OutcomeEmptied
	case len(r.Notes.FailedDatabases()) > 0:
		return OutcomeTorn
	case r.Durability.MinShards < r.Durability.Safe:
		return OutcomeThin
	case r.Durability.Missing > 0:
		return OutcomeAway
	}
	return OutcomeDone
}

// Alarms reports whether a person has to do something.
func (o Outcome) Alarms() bool { return o != OutcomeDone && o != OutcomeAway }
