package destination

import "time"

const (
	// A weekly job must not make a bucket overdue, nor must two disks that change places each week,
	// or a friend who is away for a fortnight.
	bucketPatience = 10 * Day
	folderPatience = 17 * Day

	// failingPatience is how long runs may fail for a cause that often passes by itself.
	failingPatience = 2 * Day

	// LockWarning is how long before the end of the earliest lock that end needs a person.
	LockWarning = 30 * Day
)

// Trouble is something about a destination that needs a person.
type Trouble string

// The troubles, the most urgent first.
const (
	Forked      Trouble = "forked"        // see Record.Fork
	Harmed      Trouble = "harmed"        // see Record.Harm
	KeyRefused  Trouble = "key-refused"   // see Record.Failure
	LockRunsOut Trouble = "lock-runs-out" // or has run out: see Record.LockedUntil
	Failing     Trouble = "failing"       // see Record.Failure
	Overdue     Trouble = "overdue"       // the copy is stale: see Record.Complete
	Unread      Trouble = "unread"        // see Record.Unread
)

// Troubles returns what needs a person, the most urgent first. A disk or a friend that is away is normal
// until the copy is overdue.
func (r Record) Troubles(now time.Time) (all []Trouble) {
	note := func(t Trouble, holds bool) {
		if holds {
			all = append(all, t)
		}
	}
	note(Forked, r.Fork.IsOpen())
	note(Harmed, r.Harm != Harm{})
	note(KeyRefused, r.Failure.Cause == Refused)
	note(LockRunsOut, r.Locked && r.IsComplete() && r.LockedUntil.Before(now.Add(LockWarning)))
	note(Failing, r.isFailing(now))
	note(Overdue, now.After(r.Due()))
	note(Unread, r.Unread && r.IsComplete() && len(all) == 0)
	return all
}

func (r Record) isFailing(now time.Time) bool {
	lasting := now.Sub(r.Failure.Since) > failingPatience
	if !r.Ends.IsZero() {
		return true
	}
	switch r.Failure.Cause {
	case Gone, OtherCause:
		return true
	case Away:
		return lasting && r.Address.IsBucket()
	case VaultAway:
		return lasting
	}
	return false
}

// Patience returns how old the copy may be.
func (s Settings) Patience() time.Duration {
	switch {
	case s.OverdueAfter > 0:
		return s.OverdueAfter
	case s.Address.IsBucket():
		return bucketPatience
	}
	return folderPatience
}

// Due returns when the copy becomes overdue: by its age, or sooner if a friend stays out of reach.
func (r Record) Due() time.Time {
	since := r.Complete
	if !r.IsComplete() {
		if since = r.Added; r.Begun.After(since) {
			since = r.Begun
		}
	}
	due := since.Add(r.Patience())
	if unreached := r.Failure.Since.Add(r.AwayPatience()); r.AwayAfter > 0 && r.Failure.Cause == Away && unreached.Before(due) {
		return unreached
	}
	return due
}
