package retention

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/typed"
)

// All as a count keeps one snapshot for every period that has one.
const All = -1

const lastLeft = "the last one that is left"

// Policy says what stays. Its rules are independent: what one of them keeps, stays.
// Periods are those of the snapshots' own time zone; weeks are ISO 8601's.
type Policy struct {
	Last    int // so many of the newest
	Hourly  int // the newest one of so many hours that have one, and so on
	Daily   int
	Weekly  int
	Monthly int
	Yearly  int
	Within  time.Duration // whatever is not older than that, counted back from the newest
	Tags    [][]string    // whatever has all the tags of one of the lists

	// The newest one of each hour, and so on, as far back as for Within.
	WithinHourly, WithinDaily, WithinWeekly, WithinMonthly, WithinYearly time.Duration

	By Grouping
}

// Empty reports whether the policy has no rule. It would keep nothing, which nobody
// means.
func (p Policy) Empty() bool {
	return len(p.rules(time.Time{})) == 0 && p.Within <= 0 && len(p.Tags) == 0
}

// UsesTags reports whether tags can change what the policy keeps.
func (p Policy) UsesTags() bool { return len(p.Tags) > 0 || p.By.Tags }

// Snapshot is what the rules look at.
type Snapshot struct {
	ID      string
	Number  int64     // the newer of two of one device has the higher one; 0: by their times
	Time    time.Time // that the members' clocks gave it
	Began   time.Time // the same for a backup and its checkpoints; zero if unknown
	Device  string    // one name for each
	Origin  string    // the device that Device has carried it from, if that is another one
	Host    string
	Paths   []string
	List    string // which files in Paths were to be backed up; empty for all
	Tags    []string
	Partial bool // a checkpoint of a backup
	Empty   bool // its source, or a part of it, held files before, and held none then
	Rest    bool // of an empty one: other parts of its source held files
	Blank   bool // it holds no data, expectedly or not
	Revoked bool // its device is revoked
	Foreign bool // it has this machine's key, but was made elsewhere

	BeforeLoss bool // it is the last one before a sudden loss that is not accepted
	AfterLoss  bool // it is the newest of a source with such a loss, which would end with it
	NeededBase bool // the log of a database may still be restored from it

	// Original is the same for a snapshot and its replacements, which are newer by Number. It may be empty.
	Original string
	Imported bool // it comes from outside the vault, so only Time gives its place

	Lacks     []string // paths in the snapshot that were emptied or could not be read
	LacksMore bool     // Lacks does not name them all
	Unread    int64    // how many paths could not be read, named or not
	Uncounted bool     // with LacksMore: it lacks more than Unread tells
	Content   Content  // may be nil if no snapshot of the group lacks anything, or has a torn database

	Torn       []string // paths in the snapshot of databases that may be torn
	TornFailed []string // those of them that have failed its backup
}

// Decision says why a snapshot stays. It goes if there is no reason.
type Decision struct {
	Snapshot
	Reasons []string
	Term    Term
}

// Stays reports whether there is a reason to keep the snapshot.
func (d Decision) Stays() bool { return len(d.Reasons) > 0 }

// Apply judges the snapshots of one group and returns them newest first.
//
// Only complete ones are counted: a checkpoint never takes the place of a finished
// backup. One that is newer than every complete snapshot stays, because the same
// backup goes on from it. And a policy never empties a group: the newest complete
// snapshot stays, whatever the rules say. To forget it, name it.
//
// An empty snapshot, as of a disk that was not mounted, takes no full one's place
// either. Those that are newer than every full one are counted among themselves. Where only a
// part of the source was empty, the rest is a backup like any other: such snapshots are counted
// together with the full ones, beside these. The last copy of a path that the newest snapshot
// lacks always stays, even in a checkpoint.
//
// A snapshot and its replacements count as one, and stay or go together. A foreign snapshot is not counted.
func (p Policy) Apply(group []Snapshot) []Decision {
	return withDoubted(newestFirst(group), func(own []Snapshot) []Decision { return withReplaced(own, p.judge) })
}

func (p Policy) judge(group []Snapshot) []Decision {
	out := make([]Decision, len(group))
	for i, s := range group {
		out[i].Snapshot = s
	}
	var full, filled, empty []*Decision
	for i := range out {
		d := &out[i]
		switch {
		case !d.Partial && !d.Empty:
			full, filled = append(full, d), append(filled, d)
		case !d.Partial && d.Rest:
			filled = append(filled, d)
		case len(full) > 0:
		case d.Partial:
			d.because("a backup that is not finished")
		default:
			empty = append(empty, d)
		}
		p.keepTagged(d)
	}
	newest := newestTime(out, full)
	p.keepWithin(out, newest)
	for _, counted := range [][]*Decision{full, filled, empty} {
		for _, rule := range p.rules(newest) {
			rule.keep(counted)
		}
		switch {
		case len(counted) == 0 || counted[0].Stays():
		case slices.ContainsFunc(counted, func(d *Decision) bool { return d.Stays() }): // an older one, for its tag
			counted[0].because("the newest one")
		default:
			counted[0].because(lastLeft)
		}
	}
	for _, counted := range [][]*Decision{full, filled} {
		if i := slices.IndexFunc(counted, func(d *Decision) bool { return !d.Blank }); i >= 0 && !counted[i].Stays() {
			counted[i].because("the newest that is not empty")
		}
	}
	keepLacking(out)
	keepSound(out)
	return out
}

// keepRevoked keeps all that a revoked device has made. Nobody knows since when a thief has had its
// key, so the snapshots that the rules keep may all be false.
func keepRevoked(all []Decision) {
	for i := range all {
		if d := &all[i]; d.Revoked && !d.Stays() {
			d.because("its device is revoked")
		}
	}
}

func keepBases(all []Decision) {
	for i := range all {
		if d := &all[i]; d.NeededBase && !d.Stays() {
			d.because("the base of a database's log")
		}
	}
}

func (d *Decision) because(reason string) {
	if !slices.Contains(d.Reasons, reason) {
		d.Reasons = append(d.Reasons, reason)
	}
}

func newestFirst(group []Snapshot) []Snapshot {
	sorted := slices.Clone(group)
	slices.SortStableFunc(sorted, func(a, b Snapshot) int { return cmp.Or(cmp.Compare(b.Number, a.Number), b.Time.Compare(a.Time)) })
	return sorted
}

func (p Policy) keepTagged(d *Decision) {
	for _, list := range p.Tags {
		if d.hasTags(list) {
			why := "has the tag"
			if len(d.Tags) == 0 {
				why = "has no tags"
			}
			d.because(why)
			d.Term.Endless = true
			return
		}
	}
}

// newestTime returns what durations count back from, the newest full snapshot: if nothing but empty
// ones came after it, what was recent then still is.
func newestTime(newestFirst []Decision, full []*Decision) time.Time {
	switch {
	case len(full) > 0:
		return full[0].Time
	case len(newestFirst) > 0:
		return newestFirst[0].Time
	}
	return time.Time{}
}

func (p Policy) keepWithin(newestFirst []Decision, newest time.Time) {
	if p.Within <= 0 {
		return
	}
	from := newest.Add(-p.Within)
	for i := range newestFirst {
		if !newestFirst[i].Time.Before(from) {
			d := &newestFirst[i]
			d.because("recent enough")
			d.Term = d.Term.or(Term{Until: d.Time.Add(p.Within)})
		}
	}
}

// Untagged, alone in a list of Policy.Tags, stands for the snapshots without tags.
const Untagged = ""

func (s Snapshot) hasTags(list []string) bool {
	if slices.Equal(list, []string{Untagged}) {
		return len(s.Tags) == 0
	}
	return len(list) > 0 && !slices.ContainsFunc(list, func(tag string) bool { return !typed.HasName(s.Tags, tag) })
}

// UnmatchedTags returns the lists of Tags that no snapshot of the groups has.
func (p Policy) UnmatchedTags(groups []Group) [][]string {
	return slices.DeleteFunc(slices.Clone(p.Tags), func(list []string) bool {
		return slices.ContainsFunc(groups, func(g Group) bool {
			return slices.ContainsFunc(g.Decisions, func(d Decision) bool { return d.hasTags(list) })
		})
	})
}

// MissesGroup reports whether a group loses snapshots although no rule keeps any of it. That takes a policy of
// tags alone, and is what a mistyped tag leads to.
func (p Policy) MissesGroup(g Group) bool {
	tags := p.Tags
	p.Tags = nil
	return p.Empty() && slices.ContainsFunc(g.Decisions, func(d Decision) bool { return !d.Stays() }) &&
		!slices.ContainsFunc(g.Decisions, func(d Decision) bool { return slices.ContainsFunc(tags, d.hasTags) })
}
