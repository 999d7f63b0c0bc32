package loss

import (
	"cmp"
	"hash/crc32"
	"path"
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

// This file holds the two ways in which a name goes without a loss: it is renamed, or gives way to the next of its series.

// followRenames passes the age of each member that has gone to a newer one with its content.
// It returns how many have come back after an alarm. Each of those may displace one item that came after it, as junk does.
func (l *Look) followRenames() (returned int) {
	holders := map[uint64][]*member{}
	for _, m := range l.in(present) {
		holders[m.Content] = append(holders[m.Content], m)
	}
	lostAt := l.now
	for _, m := range l.in(leaving, missing, told) {
		same := holders[m.Content]
		i := slices.IndexFunc(same, func(heir *member) bool {
			return heir.Name == m.Name || heir.Written > m.Written && (len(same) == 1 || !l.hasSettledContent(heir))
		})
		if i < 0 || same[i].Size != m.Size {
			continue
		}
		if m.State == told {
			returned++
			lostAt = min(lostAt, m.Seen)
		}
		if l.hasSettledName(m) { // moving it to where data may go excuses nothing
			same[i].plan = plan{cmp.Or(m.Home, same[i].Home), l.planned(m, same[i].Due)}
		}
		same[i].inherit(m)
	}
	junk := where(l.in(leaving, missing), func(m *member) bool { return m.Written > lostAt && !l.Strict })
	for _, m := range junk[:min(len(junk), returned)] {
		m.State = dropped
	}
	return returned
}

func (m *member) inherit(from *member) {
	m.Born, m.Written = min(m.Born, from.Born), min(m.Written, from.Written)
	m.Lot, m.Chance, m.Copy = from.Lot, from.Chance, from.Copy
	m.Old, m.Spared = from.Old, from.Spared
	m.Seen = from.Gone // so that it counts as having arrived
	from.State = dropped
}

func (l *Look) followRotations() {
	gone, staying := map[uint32][]*member{}, map[uint32][]*member{}
	for _, m := range l.in(present, missing, routine) {
		if m.State == present {
			staying[m.Series] = append(staying[m.Series], m)
		} else if m.Fate == deleted {
			gone[m.Series] = append(gone[m.Series], m)
		}
	}
	for series, some := range gone {
		if l.rotates(some, staying[series]) {
			for _, m := range some {
				m.State = routine
			}
			if len(some) < manyItems && series>>endingShift != 0 {
				l.followIncrements(some[0])
			}
		}
	}
}

// followIncrements lets the short-lived names go that came after a full copy which has rotated, and have its ending.
func (l *Look) followIncrements(full *member) {
	for _, m := range l.in(missing) {
		if m.isLike(full) && m.Fate == deleted && m.Born >= full.Born && !m.hasLasted() {
			m.State = routine
		}
	}
}

func (m *member) hasLasted() bool { return m.Old || span(m.Born, m.Seen) >= Settled }

// rotates judges the members of one series.
//
// SPEC: A series rotates if fewer than ten names give way to as many new ones. More may do so if they are its oldest, and under 35 days old.
func (l *Look) rotates(gone, staying []*member) bool {
	newest, smallest, chance := gone[0].Born, gone[0].Size, gone[0].Chance
	for _, m := range gone {
		newest = max(newest, m.Born)
		smallest = min(smallest, m.Size)
		chance = min(chance, m.Chance)
	}
	refills := l.Tally.Items > SampleSize && len(gone) >= manyItems // the sample has drawn old items in place of those
	isSuccessor := func(m *member) bool {
		hasNewOdds := m.Born == l.now && m.Lot >= chance // the last look would not have drawn it
		isOnlyDrawn := refills && m.Quiet && hasNewOdds
		return !isOnlyDrawn && !l.hasSettledName(m) && span(m.Born, l.Time) < day && m.Size*shrinkage >= smallest
	}
	successors := where(staying, isSuccessor)
	went, came := sum(gone), sum(successors)
	oldestFirst := !slices.ContainsFunc(staying, func(m *member) bool { return m.Born < newest })
	switch {
	case len(gone) < manyItems && len(gone) <= len(successors):
		return true
	case len(successors) == 0, !oldestFirst, gone[0].Series == pinSeries:
		return false
	case len(gone) < manyItems && slices.ContainsFunc(staying, l.hasSettledName):
		return false
	case slices.ContainsFunc(gone, (*member).hasLasted):
		isOld := slices.ContainsFunc(gone, func(m *member) bool { return m.age() >= Old })
		return !isOld && went.items <= came.items && len(staying) > len(successors)
	}
	merged := where(l.in(present), func(m *member) bool { return m.isLike(gone[0]) && isSuccessor(m) })
	return came.items*shrinkage >= went.items || sum(merged).bytes*shrinkage >= went.bytes
}

// isLike reports whether two names have the same top folder and the same ending.
func (m *member) isLike(other *member) bool {
	return m.Area == other.Area && m.Series>>endingShift == other.Series>>endingShift
}

// arrived returns the size of the names of a series that have come since a time.
func (t *Tracker) arrived(series uint32, since int64) int64 {
	return sum(where(t.in(present), func(m *member) bool { return m.Series == series && (m.Written > since || m.Seen > since) })).sampled.Bytes
}

const (
	pinSeries   = 0
	endingShift = 22 // the bits of a series above this are a hash of the name's ending, and 0 without one
)

var longNumber = lazy.Regexp(`[[:xdigit:]][[:xdigit:]/:T._-]{6,}[[:xdigit:]]`)

// unnumbered puts a zero for each run of hexadecimal digits that has a decimal one, or is as long as a short hash.
func unnumbered(name string) []byte {
	const shortHash, digits = 6, "0123456789"
	out := make([]byte, 0, len(name))
	for name != "" {
		rest := strings.TrimLeft(name, digits+"abcdefABCDEF")
		switch run := name[:len(name)-len(rest)]; {
		case run == "":
			out, rest = append(out, name[0]), name[1:]
		case len(run) >= shortHash || strings.ContainsAny(run, digits):
			out = append(out, '0')
		default:
			out = append(out, run...)
		}
		name = rest
	}
	return out
}

// lastResult spares a backup a regular expression for each file: the names of a folder come one after another.
type lastResult struct{ folder, result string }

// of returns f(folder). It is always given the same f, whose result for an empty text is empty.
func (r *lastResult) of(folder string, f func(string) string) string {
	if folder != r.folder {
		r.folder, r.result = folder, f(folder)
	}
	return r.result
}

// undated takes dates and hashes out of a folder's path. A short number stays, since it may stand for a merchant.
func undated(folder string) string { return longNumber().ReplaceAllString(folder, "0") }

func seriesOf(it Item) (series, area uint32) { return seriesAfter(new(lastResult), it) }

func seriesAfter(last *lastResult, it Item) (series, area uint32) {
	if it.Pin {
		return pinSeries, 0
	}
	folder, file := path.Split(it.Name)
	top, _, _ := strings.Cut(folder, "/")
	series = crc32.ChecksumIEEE(append([]byte("/"+last.of(folder, undated)), unnumbered(file)...))
	series = series%(1<<endingShift) | crc32.ChecksumIEEE(unnumbered(path.Ext(file)))<<endingShift
	return series, crc32.ChecksumIEEE(unnumbered(top))
}
