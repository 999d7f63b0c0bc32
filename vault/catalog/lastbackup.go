package catalog

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Source is what one device backs up together, with its newest backup.
type Source struct {
	Device string   // what FindDevice finds it by
	Host   string   // empty, like Paths, where this machine cannot read: then it is all that the device adds
	Paths  []string // sorted; see Snapshot.Names
	Last   time.Time
	ID     string        // of the newest complete snapshot
	Empty  bool          // it was made of a source that held files before and held none then
	Full   time.Time     // when the newest one was made that was not; zero if none is left
	Every  time.Duration // how long it usually pauses at most; zero if it has no rhythm yet
	Due    time.Time     // when it is late by its own rhythm; zero if it has none, or if the device was revoked
	Ended  time.Time     // when it is taken for given up, and not for late any more

	first   time.Time // of all its backups, as the device says
	carried bool      // all of it has come from elsewhere: it raises no alarm, and succeeds no other
	revoked bool      // its device, which is never late
	list    bool      // of files, in the folders of Paths
	ownName bool      // Host is what the machine called itself
	job     string    // the tag of the job that has made the newest backup
}

// Overdue reports whether a backup is missing. A source that has stayed away for very long is
// taken for given up: it was told for all of that time.
func (s Source) Overdue(now time.Time) bool {
	return !s.Due.IsZero() && now.After(s.Due) && now.Before(s.Ended)
}

// folded returns Paths as they are compared.
func (s Source) folded() []string { return snapshot.FoldPaths(s.Paths) }

// Name is how people know it.
func (s Source) Name() string {
	if s.Host == "" {
		return "device " + s.Device
	}
	return s.Host + ":" + strings.Join(s.Paths, " ")
}

// Sources lists every source of the vault that still has a complete snapshot, by its name, as
// of the last Sync. Only the newest snapshots of each are opened. What a new device has gone on
// with, as after a machine was set up again, is listed for that one alone, what is backed up
// together with more by now only so, and what a machine has gone on with under another name by that.
func (cat *Catalog) Sources(ctx context.Context) ([]Source, error) {
	var out []Source
	for _, lane := range cat.DeviceLanes() {
		all, err := cat.sourcesIn(ctx, lane)
		if err != nil {
			return nil, err
		}
		out = append(out, all...)
	}
	out = withoutSucceeded(withoutContinued(out))
	slices.SortStableFunc(out, func(a, b Source) int {
		return cmp.Or(cmp.Compare(a.Name(), b.Name()), cmp.Compare(a.Device, b.Device))
	})
	return out, nil
}

// sourcesIn lists the sources of one device.
func (cat *Catalog) sourcesIn(ctx context.Context, lane ident.PublicKey) ([]Source, error) {
	var out []Source
	var links [][]history.Link
	kept := 0
	for _, some := range cat.bySource(lane) {
		src, ok, err := cat.sourceOf(ctx, lane, some)
		if err != nil {
			return nil, err
		}
		if ok {
			out, links = append(out, src), append(links, some)
		}
		if kept += bulkOf(src.Paths); cat.tooBulky(lane, kept) {
			break
		}
	}
	if len(out) < 2 {
		return out, nil
	}
	bySet := joinNames(out, links, renamed(out))
	if len(bySet) == len(out) {
		return out, nil
	}
	joined := out[:0]
	for _, all := range bySet {
		src, _, err := cat.sourceOf(ctx, lane, all)
		if err != nil {
			return nil, err
		}
		joined = append(joined, src)
	}
	return joined, nil
}

// bySource groups a lane's snapshots, in the order in which the sources began. A machine that cannot read
// has one group. The lane may be long, so each group is allocated once.
func (cat *Catalog) bySource(lane ident.PublicKey) [][]history.Link {
	links, groupOf := cat.History.Lanes[lane], map[[16]byte]int{}
	var places [][]int
	for i := range links {
		if !links[i].MayBeBackup() {
			continue
		}
		key := links[i].Entry.Source
		if len(cat.Profile.Identities) == 0 {
			key = [16]byte{}
		}
		group, known := groupOf[key]
		if !known {
			group, groupOf[key], places = len(places), len(places), append(places, nil)
		}
		places[group] = append(places[group], i)
	}
	groups := make([][]history.Link, len(places))
	for group, some := range places {
		groups[group] = make([]history.Link, len(some))
		for j, i := range some {
			groups[group][j] = links[i]
		}
	}
	return groups
}

// withoutSucceeded leaves out the sources that another one has gone on with: it began when
// the old one had ended. Two machines of one name that back up side by side both stay. Until the
// new one has a rhythm it has the old one's: one backup by hand, with a folder more or on a new
// machine, does not hide that the nightly ones have stopped.
func withoutSucceeded(all []Source) []Source {
	out := slices.Clone(all)
	oldestFirst := make([]*Source, len(out)) // a rhythm is handed on through several
	for i := range out {
		oldestFirst[i] = &out[i]
	}
	slices.SortStableFunc(oldestFirst, func(a, b *Source) int { return a.Last.Compare(b.Last) })
	for _, s := range oldestFirst {
		for _, old := range out {
			if s.Every == 0 && !old.Due.IsZero() && s.succeeds(old) {
				s.Every = old.Every
				s.lateAfter(max(old.Due.Sub(old.Last), lateYoung))
			}
		}
	}
	return slices.DeleteFunc(out, func(old Source) bool {
		return slices.ContainsFunc(all, func(s Source) bool { return s.succeeds(old) })
	})
}

func (s *Source) lateAfter(pause time.Duration) {
	s.Due, s.Ended = s.Last.Add(pause), s.Last.Add(max(10*pause, endedLeast))
}

// succeeds goes by the time of the newest backup as well: that of the first is only what the device
// says. One whose clock was ahead would hide itself, and another machine's source for as long.
// A revoked device is never overdue, so it takes nothing over from a device in use.
// A job has one set of paths at a time, so its newest source succeeds its others.
func (s Source) succeeds(old Source) bool {
	if s.job != "" && s.job == old.job && s.Device == old.Device && s.Host == old.Host {
		return s.Last.After(old.Last)
	}
	return old.Host != "" && (!s.revoked || old.revoked) && s.first.After(old.Last) && s.Last.After(old.Last) && s.goesOnWith(old)
}

// goesOnWith reports whether a source has all paths of an older one: the same on another device,
// or those and more on the same one. There they are the same if they hold what lists name.
func (s Source) goesOnWith(old Source) bool {
	oneMachine := s.Device == old.Device && s.ownName && old.ownName // whatever it called itself
	switch {
	case s.Host != old.Host && !oneMachine:
		return false
	case s.Device != old.Device:
		return slices.Equal(s.folded(), old.folded())
	}
	return len(s.Paths) >= len(old.Paths) && hasAll(s.folded(), old.folded())
}

// hasAll reports whether one sorted list has everything that another one has.
func hasAll(all, some []string) bool {
	for _, path := range all {
		if len(some) == 0 || path > some[0] {
			break
		}
		if path == some[0] {
			some = some[1:]
		}
	}
	return len(some) == 0
}

// sourceOf looks at the newest snapshots of one source; false if there are none that count.
func (cat *Catalog) sourceOf(ctx context.Context, lane ident.PublicKey, links []history.Link) (Source, bool, error) {
	src := Source{Device: cat.History.DeviceRef(lane)}
	last, full, err := cat.lastOf(ctx, links)
	if last == nil {
		return src, false, err
	}
	src.ID, src.Last, src.Empty = last.ID(), last.When(), len(last.Info.Emptied) > 0
	src.Host, src.Paths = last.Info.Host, slices.Sorted(slices.Values(last.Names()))
	if full != nil {
		src.Full = full.When()
	}
	if last.isBackup() {
		links = cat.withoutCarried(ctx, links)
	}
	if !last.isBackup() || len(links) == 0 {
		src.carried, src.Empty = true, false
		return src, true, nil
	}
	src.list, src.ownName, src.job = last.Info.Within, last.Info.OwnName, last.job()
	times := make([]time.Time, len(links))
	for i, l := range links {
		times[i] = about(l)
	}
	src.first = times[0]
	every, late := rhythm(times)
	if late > 0 && every < runPause { // it may be that of checkpoints
		every, late = rhythm(cat.completeTimes(ctx, links))
	}
	src.Every, src.revoked = every, cat.History.Revoked[lane]
	if late > 0 && !src.revoked {
		src.lateAfter(late)
	}
	return src, true, nil
}

// about returns when an entry was made. It may not be proved yet: a rhythm is no matter of trust.
func about(l history.Link) time.Time {
	if l.Time.IsZero() {
		return ledger.Time(l.Entry.Clock)
	}
	return l.Time
}

// completeTimes returns when a source was backed up, without the checkpoints among the newest
// backups. With so many pauses as are known then, the short ones between older checkpoints
// change no rhythm.
func (cat *Catalog) completeTimes(ctx context.Context, links []history.Link) []time.Time {
	var times []time.Time
	known := true
	for _, l := range slices.Backward(links) {
		if known && len(times) <= rhythmMany {
			partial, err := segments.IsPartial(ctx, cat.Replica, l)
			if known = err == nil; partial {
				continue
			}
		}
		times = append(times, about(l))
	}
	slices.Reverse(times)
	return times
}
