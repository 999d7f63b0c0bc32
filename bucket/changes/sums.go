package changes

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"holdfast/bucket/table"
)

// Group is what some changes have in common. A Grouping sets one field.
type Group struct {
	Prefix string
	Author table.Author
	Period time.Time // its beginning
}

// Grouping returns the Group of a change.
type Grouping func(Change) Group

// ByAuthor is a Grouping.
func ByAuthor(c Change) Group { return Group{Author: c.Author} }

// ByPrefix groups the keys that begin with a text by as many further levels as they have, up to depth.
func ByPrefix(below string, depth int) Grouping {
	return func(c Change) Group {
		end := min(len(below), len(c.Key))
		for range min(depth, len(c.Key)) {
			end += strings.IndexByte(c.Key[end:], '/') + 1
		}
		return Group{Prefix: c.Key[:end]}
	}
}

// ByPeriod groups by the local day, or by a part of it.
func ByPeriod(length time.Duration) Grouping {
	return func(c Change) Group {
		t := c.Time.Local()
		if length >= 24*time.Hour {
			return Group{Period: time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.Local)}
		}
		_, seconds := t.Zone()
		offset := time.Duration(seconds) * time.Second
		return Group{Period: t.Add(offset).Truncate(length).Add(-offset)}
	}
}

// Sum counts changes.
type Sum struct {
	Group
	Added, Replaced, Deleted, Others int64
	First, Last                      time.Time // zero if no time is known
	FirstLoss                        time.Time // of the first replacement or deletion
}

// Add counts a change.
func (s *Sum) Add(c Change) {
	switch c.Kind {
	case Added:
		s.Added++
	case Replaced:
		s.Replaced++
	case Deleted:
		s.Deleted++
	default:
		s.Others++
	}
	if c.Kind == Replaced || c.Kind == Deleted {
		s.FirstLoss = earlier(s.FirstLoss, c.Time)
	}
	s.First = earlier(s.First, c.Time)
	if c.Time.After(s.Last) {
		s.Last = c.Time
	}
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// Sums has one Sum for each Group.
type Sums map[Group]*Sum

// Add counts a change in a Group.
func (all Sums) Add(g Group, c Change) {
	if all[g] == nil {
		all[g] = &Sum{Group: g}
	}
	all[g].Add(c)
}

// Sorted orders prefixes and periods as they ascend. Of authors, the one that has deleted and replaced most comes first.
func (all Sums) Sorted() []*Sum {
	return slices.SortedFunc(maps.Values(all), func(a, b *Sum) int {
		return cmp.Or(cmp.Compare(a.Prefix, b.Prefix), a.Period.Compare(b.Period),
			cmp.Compare(b.Deleted+b.Replaced, a.Deleted+a.Replaced), cmp.Compare(a.Author.ID, b.Author.ID), cmp.Compare(a.Author.Name, b.Author.Name))
	})
}
