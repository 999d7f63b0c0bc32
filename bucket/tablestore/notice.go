package tablestore

import (
	"context"
	"slices"
	"time"
)

// NoticeKey is that of a row whose value each commit repeats in its manifest. So it can be read without the table.
const NoticeKey = "n"

func (s *Store) noticeRow(ctx context.Context) ([]byte, error) {
	row, _, err := Paged(ctx, s).Get([]byte(NoticeKey))
	return row.Value, err
}

// Notice returns the notice of the newest commit.
func (s *Store) Notice() []byte { return s.current().Notice }

// Transactions returns the number of the last transaction that a View has.
func (s *Store) Transactions() uint64 { return s.local.durable.Load().Number }

// Needed returns the commits without which the table cannot be read as it was at a time. There are none if it already cannot.
//
// SPEC: Those are the time's starting commit, and the commits after it up to the first that has a later transaction.
func Needed(ctx context.Context, commits Commits, at time.Time) (needed []Commit, err error) {
	ms := newManifests(commits)
	el, err := ms.elect(ctx)
	if err != nil {
		return nil, err
	}
	l := newTimeline(ms, el.Standing)
	start, err := l.start(ctx, at)
	if err != nil || start.Epoch == 0 || start.Commit.Released {
		return nil, err
	}
	needed = []Commit{start.Commit}
	for _, c := range slices.DeleteFunc(slices.Clone(l.commits), func(c Commit) bool { return !c.follows(start.Commit) }) {
		h, err := l.state(ctx, c)
		if err != nil {
			return nil, err
		}
		if h.Epoch == 0 || h.Generation < start.Generation {
			continue
		}
		if needed = append(needed, c); h.Time > at.UnixMilli() || !h.sameEpoch(start) {
			break
		}
	}
	return needed, nil
}
