package backupwatch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"holdfast/internal/typed"
	"holdfast/p2p/network"
)

// This file holds the one rule of when a participant is silent.

const (
	leastSilence    = 3 * day
	silentIntervals = 3
)

// Facts are what a node knows at one moment.
type Facts struct {
	Now          time.Time
	ClockTrusted bool
	VaultsListed bool // false while the volumes cannot be read
	Owners       []Owner
	Unclaimed    []Stored
}

// Owner is a participant with its vaults on this node.
type Owner struct {
	network.Participant
	Self   bool
	Claims bool // some owner's vaults, which need not be here
	Vaults []Stored
}

// Stored is a vault on this node. Judge fills in its Known, LastBackup and Older.
type Stored struct {
	Vault
	Member   bool
	History  *History  // of a member; nil if it could not be read
	CaughtUp bool      // the node has the entries that the other members have
	Created  time.Time // needed only if the node is a member of some, but not all, of the participant's vaults
}

// Alarms has the last backup of each participant whose alarm stands, by the participant's key.
type Alarms map[string]Backup

// Judge returns how all participants stand, and the alarms from now on. It changes none of its arguments.
func Judge(f Facts, before Alarms) (Report, Alarms) {
	r := Report{Time: f.Now.UTC(), Participants: []Participant{}, Unclaimed: rowsOf(f.Unclaimed)}
	alarms := Alarms{}
	maps.Copy(alarms, before)
	for _, o := range f.Owners {
		key, h := o.Key.String(), o.history()
		usual := habit(h.Times)
		p := Participant{
			Name: o.Name, Label: o.Label, Fingerprint: o.Fingerprint(), Self: o.Self,
			State: f.stateOf(o, usual), LastBackup: h.Newest.Time, Every: usual.interval().Seconds(), Vaults: markOlder(rowsOf(o.Vaults)),
		}
		// SPEC: Only a newer backup or the participant's removal ends the alarm.
		last, stood := alarms[key]
		switch {
		case stood && p.State != Removed && !h.Newest.follows(last):
			p.State, p.LastBackup = Silent, last.Time
		case p.State == Silent:
			alarms[key] = h.Newest
		default:
			delete(alarms, key)
		}
		if p.State != Removed || len(p.Vaults) > 0 {
			r.Participants = append(r.Participants, p)
		}
	}
	slices.SortStableFunc(r.Participants, func(a, b Participant) int { return cmp.Compare(typed.Place(a.Name), typed.Place(b.Name)) })
	return r, alarms
}

// follows needs both tests: one entry can get a later certificate, and a ledger that is rebuilt shows earlier entries.
func (b Backup) follows(last Backup) bool { return b.Entry != last.Entry && b.Time.After(last.Time) }

// stateOf judges a participant as if it had no alarm.
func (f Facts) stateOf(o Owner, usual habit) State {
	switch {
	case o.State == network.Removed:
		return Removed
	case !o.Claims && len(o.Vaults) == 0:
		return None
	case !f.VaultsListed:
		return Unknown
	case f.ClockTrusted && usual.isOnTime(f.Now): // whatever the node may lack is newer still
		return OnTime
	case slices.ContainsFunc(o.Vaults, Stored.isUnread):
		return Unknown
	case !o.newestIsHere():
		return Elsewhere
	case len(usual) == 0:
		return None
	case !f.ClockTrusted, !o.isCaughtUp(): // the fault may be this node's own
		return Unknown
	// SPEC: If it has missed one, it is silent after three days, or three usual intervals if that is longer.
	// The backup that falls due just then, as on the Monday after a Friday, may be as late as any other.
	case f.Now.Sub(usual[len(usual)-1]) > max(leastSilence, silentIntervals*usual.interval())+leeway:
		return Silent
	}
	return Missed
}

func (s Stored) isUnread() bool { return s.Member && s.History == nil }

// history merges those of all vaults, the oldest time first.
func (o Owner) history() (all History) {
	for _, v := range o.Vaults {
		if v.History != nil {
			all.add(*v.History)
		}
	}
	slices.SortFunc(all.Times, time.Time.Compare)
	return all
}

// newestIsHere reports whether this node is a member of the vault that the participant has created last.
func (o Owner) newestIsHere() bool {
	return len(o.Vaults) > 0 && slices.MaxFunc(o.Vaults, func(a, b Stored) int { return a.Created.Compare(b.Created) }).Member
}

// isCaughtUp asks that only of the vault with the newest backup. The members of an abandoned one may all be gone.
func (o Owner) isCaughtUp() bool {
	return slices.MaxFunc(o.Vaults, func(a, b Stored) int { return a.lastBackup().Compare(b.lastBackup()) }).CaughtUp
}

func (s Stored) lastBackup() time.Time {
	if s.History == nil {
		return time.Time{}
	}
	return s.History.Newest.Time
}

// rowsOf sorts vaults by their last backups, the newest first.
func rowsOf(stored []Stored) (rows []Vault) {
	for _, s := range stored {
		v := s.Vault
		v.Known, v.LastBackup = s.History != nil, s.lastBackup()
		rows = append(rows, v)
	}
	slices.SortStableFunc(rows, func(a, b Vault) int { return b.LastBackup.Compare(a.LastBackup) })
	return rows
}

// markOlder takes the sorted vaults of one participant. One without a known backup may be the newest.
func markOlder(rows []Vault) []Vault {
	for i, v := range rows {
		rows[i].Older = !v.LastBackup.IsZero() && v.LastBackup.Before(rows[0].LastBackup)
	}
	return rows
}
