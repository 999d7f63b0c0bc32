package health

import (
	"context"
	"slices"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/placement/holdings"
	"holdfast/recovery/settings"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
	"holdfast/vault/status"
)

// This file finds the facts of the off-site copies, and words what they count for. offsitealarms.go has its concerns.

// HintOffsite is the step towards a vault that survives its machine.
func HintOffsite() remedy.Command { return remedy.Command{"offsite", "add", "BUCKET-OR-DISK"} }

// CountCopies gives a status the vault's off-site copies, and returns them with the best first. The error of a record
// that cannot be read is among the concerns.
func CountCopies(s *vault.Session, st *status.Status) []holdings.Copy {
	all := listCopies(s, st)
	st.CountCopies(all, HasOtherMachines(s))
	return all
}

func listCopies(s *vault.Session, st *status.Status) (all []holdings.Copy) {
	findKit(s, st)
	newest := newestCommit(s)
	hasOpenWrites := st.Buckets != nil && (st.Buckets.Uncommitted > 0 || st.Buckets.Doubt() != nil)
	eachDestination(s, func(config offsite.Config, r destination.Record) {
		c := copyOf(r, st.OnlyHere.Kit, s.Replica.Options.Now())
		// What an undo has brought back counts as new, since a run passes over what is deleted.
		c.Behind = hasOpenWrites || c.Lacks(newest) || len(s.Replica.Releases.UndoneSince(r.Complete)) > 0
		if st.Gone > 0 || st.Report.LostCount > 0 {
			recalled := offsite.Recall(config, r)
			c.Has, c.Away = recalled.Has, recalled.Away
		}
		all = append(all, c)
	})
	holdings.SortCopies(all)
	return all
}

// FindLeads gives a status that has lost data every copy that is known in any way. It follows CountCopies.
func FindLeads(ctx context.Context, s *vault.Session, st *status.Status) {
	if st.IsLost() {
		machines, _ := settings.Read(ctx, s.Catalog, time.Time{}) // they may be among what is lost
		st.Rescue.Leads = situation.Of(s.Replica.Home.Dir, s.Replica.Charter()).LeadsWith(situation.Told{Machines: machines})
	}
}

// MayHaveCopy reports whether this machine, or another of the vault, may keep an off-site copy.
func MayHaveCopy(s *vault.Session) bool {
	return HasOtherMachines(s) || slices.ContainsFunc(Profiles(s.Replica.Home, s.Replica.Vault()), func(name string) bool { return destination.Any(s.Replica.Home, name) })
}

func eachDestination(s *vault.Session, do func(offsite.Config, destination.Record)) {
	for _, name := range Profiles(s.Replica.Home, s.Replica.Vault()) {
		p, _ := s.Replica.Home.Load(name) // Profiles has just read it
		records, _ := destinationsOf(s.Replica.Home, name)
		for _, r := range records {
			do(offsite.Config{Home: s.Replica.Home, Profile: p, Options: s.Replica.Options}, r)
		}
	}
}

// HasOtherMachines reports whether the vault has a device that is not in this home. Its copies are in no ledger.
func HasOtherMachines(s *vault.Session) bool {
	others := s.Replica.History.Devices()
	for _, name := range Profiles(s.Replica.Home, s.Replica.Vault()) {
		if p, err := s.Replica.Home.Load(name); err == nil {
			others = slices.DeleteFunc(others, func(d history.Device) bool { return d.Grant.Device == p.Device.Public() })
		}
	}
	return len(others) > 0
}

// newestCommit returns the time of the newest snapshot or commit of the buckets, by the later of the clocks that it has.
func newestCommit(s *vault.Session) (newest time.Time) {
	for _, lane := range s.Replica.History.Lanes {
		for _, l := range lane {
			if l.IsSnapshot() || l.IsBucketCommit() {
				newest = slices.MaxFunc([]time.Time{newest, l.Time, time.UnixMilli(l.Entry.Clock)}, time.Time.Compare)
			}
		}
	}
	return newest
}

// Fallback returns the copy that would be left of a vault if the nodes lost data in an imagined loss.
func Fallback(all []holdings.Copy, loss status.Loss) (best holdings.Copy, helps bool) {
	if len(loss.Disks) > 0 && loss.After.Places != nil {
		noteApart(all, loss.After.Places.Disks)
	}
	best, survives := holdings.Survivor(all, loss.Disks...)
	return best, survives && (loss.Buckets || loss.After.Report.LostCount > 0)
}

// noteApart notes of each copy that is near this machine which disks of the store are known not to hold it.
func noteApart(all []holdings.Copy, disks []status.Disk) {
	for i, c := range all {
		for _, d := range disks {
			mayShare := func(folder string) bool { return mayShareDisk(c.Address, folder) }
			if !c.Remote && len(d.Folders) > 0 && !slices.ContainsFunc(d.Folders, mayShare) {
				all[i].Apart = append(all[i].Apart, d.Number)
			}
		}
	}
}

// mayShareDisk is also true if a folder is absent, or does not answer.
func mayShareDisk(one, other string) bool {
	apart, _ := stall.Within("", one, stall.Glance, func() (bool, error) {
		a, hasOne := mounts.Below(one)
		b, hasOther := mounts.Below(other)
		return hasOne && hasOther && !a.MayShare(b), nil
	})
	return !apart
}

func destinationsOf(h local.Home, name string) ([]destination.Record, error) {
	if !destination.Any(h, name) {
		return nil, nil
	}
	p, err := h.Load(name)
	if err != nil {
		return nil, err
	}
	return destination.Open(h, p).List()
}

// copyOf returns what a record says. A disk counts as remote once a run has found it unplugged.
func copyOf(r destination.Record, kitHere bool, now time.Time) holdings.Copy {
	c := holdings.Copy{
		ID: r.ID, Address: r.Address.String(), Name: r.FriendName(), Complete: r.Complete, AsOf: r.AsOf(), Uncommitted: r.LacksWrites(),
		Harmed: r.Harm.Missing+r.Harm.Damaged > 0 || r.IsGone() || r.HasEnded(now),
		Remote: !r.Address.IsFolder() || r.Failure.Cause == destination.Away, Keyed: !kitHere,
	}
	if r.IsLocked(now) && r.Harm.Unlocked == 0 {
		c.LockedUntil = r.SafeUntil()
	}
	return c
}

// LockText says when the earliest lock of a copy ends. One beyond the usual term gets its reason, because the next
// backup will bring the date forward.
func LockText(earliest, now time.Time) string {
	const usual = destination.Promise + destination.Slack
	text := "locked until " + Date(earliest, now)
	if earliest.Sub(now) <= usual+destination.Day {
		return text
	}
	return text + ", as it has only long-term backups; others are locked for up to " + prose.Plural(int(usual/destination.Day), "day")
}

// CopyText says what a copy survives. It begins with a verb.
func CopyText(c holdings.Copy, now time.Time) string {
	asOf := "as of " + Moment(c.AsOf, now)
	locks := "not locked, so it is safe from fire, and not from root"
	if !c.LockedUntil.IsZero() {
		locks = LockText(c.LockedUntil, now)
	}
	switch c.Cover() {
	case holdings.Incomplete:
		return "is not complete yet"
	case holdings.Harmed:
		return "cannot be relied on now"
	case holdings.NeedsKit:
		return "is complete " + asOf + ", and counts only once the kit is printed"
	case holdings.Nearby:
		return "is complete " + asOf + ", and survives the loss of this machine only while its disk is elsewhere; not locked, so it is not safe from root"
	}
	return "survives the loss of this machine, " + asOf + "; " + locks
}

// Moment writes a time that has passed, for a person.
func Moment(t, now time.Time) string {
	clock := t.Local().Format("15:04")
	if t.Local().Format(time.DateOnly) == now.Local().Format(time.DateOnly) {
		return clock + " today"
	}
	return clock + " on " + Date(t, now)
}

// Date writes a day, with its year unless it is near.
func Date(t, now time.Time) string {
	const near = 150 * destination.Day
	return t.Local().Format("2 January" + prose.Mark(t.Sub(now).Abs() > near, " 2006"))
}
