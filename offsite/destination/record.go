package destination

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/remote"
)

// Day is the unit of the times below.
const Day = 24 * time.Hour

// The times of the promise.
const (
	// Promise is how long a run's locks last at least, and how long finally released data stays.
	Promise = 60 * Day
	// HeldPromise is how long the locks of a held state last at least, unless its hold ends sooner.
	HeldPromise = 365 * Day
	// Slack is what a lock gets beyond the promise, so that it is renewed once a month and not by every run.
	Slack = 30 * Day
)

// Record is one destination with what the last runs have found. Times are zero where nothing is known.
type Record struct {
	Settings
	Copy

	Attempt time.Time `json:"attempt,omitzero"` // when the last run began
	Failure Failure   `json:"failure,omitzero"` // of that run; zero if it succeeded, or has not ended

	// FileSystem identifies the one on which a folder was last found. It is empty if that has no lasting identity.
	FileSystem string `json:"file_system,omitzero"`

	Healing Healing `json:"healing,omitzero"` // of the last run that could look at the vault

	// Former is the copy of the vault that had this name before a move. Its locks are no longer renewed.
	Former Copy `json:"former,omitzero"`

	// Ends is when a friend who has given notice deletes the copy, whatever its locks say.
	Ends time.Time `json:"ends,omitzero"`

	Space Space `json:"space,omitzero"` // of a friend
}

// Settings are what `offsite add` fixes.
type Settings struct {
	ID      string         `json:"id"`      // 32 hexadecimal digits; a folder has them in its marker
	Address remote.Address `json:"address"` // for a disk, where it was last seen
	Locked  bool           `json:"locked"`  // the provider's locks were proved; otherwise root can destroy the copy
	Added   time.Time      `json:"added"`
	// Name is what the owner calls a friend; empty for the default. See FriendName.
	Name string `json:"name,omitzero"`
	// Line is the hash of the friend's line that has given the key.
	Line string `json:"line,omitzero"`
	// SameDisk says that the folder was on the disk of this machine's keys when it was added.
	SameDisk bool `json:"same_disk,omitzero"`

	Upload       int64         `json:"upload,omitzero"`        // limit in bytes per second
	OverdueAfter time.Duration `json:"overdue_after,omitzero"` // 0 for the default: see Patience
	AwayAfter    time.Duration `json:"away_after,omitzero"`    // of a friend: see AwayPatience
}

// Copy is the state of one vault's copy at a destination.
type Copy struct {
	Vault ident.CID `json:"vault,omitzero"`
	Begun time.Time `json:"begun,omitzero"` // when the first run for this vault began

	// Complete is the time up to which the copy has every commit.
	Complete time.Time `json:"complete,omitzero"`
	// Uncommitted is what it lacks all the same.
	Uncommitted Uncommitted `json:"uncommitted,omitzero"`
	// LockedUntil is the earliest end of a lock on what was complete then. LongestLock is the latest end of any.
	LockedUntil time.Time `json:"locked_until,omitzero"`
	LongestLock time.Time `json:"longest_lock,omitzero"`

	Objects int64 `json:"objects,omitzero"`
	Bytes   int64 `json:"bytes,omitzero"`

	Fork Fork `json:"fork,omitzero"`

	// Compared says that a run has compared a friend's copy of a former vault with what the move has seen.
	Compared bool `json:"compared,omitzero"`
	// Uncarried says that it may have data that the move has not carried.
	Uncarried bool `json:"uncarried,omitzero"`

	// Full says that the last run which reached the destination has found no room there.
	Full bool `json:"full,omitzero"`

	Verified time.Time `json:"verified,omitzero"` // of the last listing with samples; a failed check erases it
	Harm     Harm      `json:"harm,omitzero"`     // found by it, or since
	// Traced is the part of Harm.Damaged that comes from reading every byte, so it hints at no further damage.
	Traced int `json:"traced,omitzero"`
	// Unread says that the last run has left the samples or the rotation far behind.
	Unread bool `json:"unread,omitzero"`
}

// Harm counts objects that were not as a run had left them. A run stores them again.
type Harm struct {
	Missing  int `json:"missing,omitzero"`
	Damaged  int `json:"damaged,omitzero"`
	Unlocked int `json:"unlocked,omitzero"` // their locks were shorter than the provider had confirmed
	Foreign  int `json:"foreign,omitzero"`  // new delete markers and junk versions: another program has used the key
}

// Failure is why a run did not complete.
type Failure struct {
	Cause Cause     `json:"cause"`
	Text  string    `json:"text"`
	Since time.Time `json:"since"` // the first of the failed runs in a row
}

// Cause is the kind of a Failure.
type Cause string

// The causes.
const (
	Away       Cause = "away"        // the disk is not connected, or the provider or the friend does not answer
	Refused    Cause = "refused"     // the provider refuses the key, or the key's file is lost
	Gone       Cause = "gone"        // the bucket or the friend's space no longer exists, the folder has lost its marker, or its disk was wiped
	VaultAway  Cause = "vault-away"  // the vault could not be read
	OtherCause Cause = "other-cause" // such as a full disk or a wrong clock
)

// IsComplete reports whether the destination has had a whole copy of the vault.
func (r Record) IsComplete() bool { return !r.Complete.IsZero() }

// AwaitsRepair reports whether objects were found missing or damaged, and no run has verified the copy since.
func (r Record) AwaitsRepair() bool { return r.Harm.Missing+r.Harm.Damaged > 0 && r.Verified.IsZero() }

// IsLocked reports whether locks protect a whole copy at a time.
func (r Record) IsLocked(now time.Time) bool {
	return r.Locked && r.IsComplete() && r.SafeUntil().After(now)
}

// SafeUntil returns the earliest end of a lock, or that of a friend's notice if it is sooner.
func (r Record) SafeUntil() time.Time {
	if !r.Ends.IsZero() && r.Ends.Before(r.LockedUntil) {
		return r.Ends
	}
	return r.LockedUntil
}

// HasEnded reports whether a friend's notice has run out. The copy is then gone, also if he no longer answers.
func (r Record) HasEnded(now time.Time) bool { return !r.Ends.IsZero() && !now.Before(r.Ends) }

// KeepsUntil returns until when the copy keeps data whose release becomes final at a time, if a run follows
// soon. A disk that is away keeps it longer. Held is the end of the data's longest hold, or zero.
func (r Record) KeepsUntil(final, held time.Time) time.Time {
	if !r.Locked {
		return final.Add(Promise)
	}
	return PromisedUntil(final, held).Add(Slack)
}

// PromisedUntil returns how long a run must leave an object locked. Held is the end of its longest hold, or zero.
func PromisedUntil(run, held time.Time) time.Time {
	return run.Add(min(max(held.Sub(run), Promise), HeldPromise))
}

// of returns the record as it is for a vault. After a move, the copy that was made so far is the former vault's.
func (r Record) of(vault ident.CID, created time.Time) Record {
	if r.Vault == vault {
		return r
	}
	if r.Objects > 0 {
		r.Former = r.Copy
	}
	r.Copy, r.Healing = Copy{Vault: vault, Begun: created}, Healing{}
	return r
}
