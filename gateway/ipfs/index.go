package ipfs

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
)

// keptChanges is how many changes changedRow lists. An Index that is further behind reads all pins again.
const keptChanges = 64

// noteChange lets every Index of the table learn that a pin was added, changed or removed.
func (e editor) noteChange(id string) error {
	o, err := find(e.Bucket, changedRow)
	if err != nil {
		return err
	}
	changes := append(strings.Fields(roots.Note(o)), fmt.Sprintf("%x:%s", e.tx.Number(), id))
	return e.set(changedRow, strings.Join(changes[max(0, len(changes)-keptChanges):], " "))
}

// Index keeps the order and status of all pins in memory, without the replaced ones. It follows changedRow,
// so only its first use reads them all. It is safe for concurrent use.
type Index struct {
	table table.Reader

	mu    sync.Mutex
	known *listing // nil before the first use
}

// Entry is what an Index has of a pin.
type Entry struct {
	ID      string
	Peer    string // of a queued pin's first origin, if it has one
	created time.Time
}

// listing is the pins as of one change.
type listing struct {
	byStatus map[Status][]Entry // the oldest first
	last     string             // the change; empty if there was none
}

// NewIndex reads nothing yet.
func NewIndex(r table.Reader) *Index { return &Index{table: r} }

// Refresh reads all pins again, and so finds the changes of a program that does not note them.
func (x *Index) Refresh(ctx context.Context) error {
	l, err := readListing(ctx, x.table)
	if err == nil {
		x.mu.Lock()
		defer x.mu.Unlock()
		x.known = l
	}
	return err
}

// Queued returns the queued pins, the oldest first.
func (x *Index) Queued(ctx context.Context) (queued []Entry, err error) {
	err = x.view(ctx, func(*bucket.Bucket) error {
		queued = slices.Clone(x.known.byStatus[Queued])
		return nil
	})
	return queued, err
}

// Selection is the pins that have one of some statuses, and were created between two times.
type Selection struct {
	Statuses      []Status  // each once
	After, Before time.Time // neither is included; zero is no bound
}

// Page returns the newest pins of a selection, and how many it has in all. It reads only the rows that it returns.
func (x *Index) Page(ctx context.Context, s Selection, limit int) (pins []Pin, count int, err error) {
	err = x.view(ctx, func(b *bucket.Bucket) error {
		var newest []Entry
		for _, status := range s.Statuses {
			all := s.among(x.known.byStatus[status])
			newest, count = append(newest, all[max(0, len(all)-limit):]...), count+len(all)
		}
		slices.SortFunc(newest, func(a, b Entry) int { return strings.Compare(a.ID, b.ID) })
		for _, e := range newest[:min(len(newest), limit)] {
			p, err := findRequest(b, e.ID)
			switch {
			case err != nil && !errors.Is(err, ErrNoPin):
				return err
			case err == nil && slices.Contains(s.Statuses, p.Status):
				pins = append(pins, p)
			default: // a change that was not noted
				count, x.known = count-1, nil
			}
		}
		return nil
	})
	return pins, count, err
}

func (s Selection) among(all []Entry) []Entry {
	all = all[sort.Search(len(all), func(i int) bool { return all[i].created.After(s.After) }):]
	if s.Before.IsZero() {
		return all
	}
	return all[:sort.Search(len(all), func(i int) bool { return !all[i].created.Before(s.Before) })]
}

// view brings x.known up to date, and calls read unless there is no bucket. If the pins change faster
// than they can be read, x.known is as old as the call.
func (x *Index) view(ctx context.Context, read func(*bucket.Bucket) error) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	for fresh := false; ; fresh = true {
		behind := x.known == nil
		err := view(ctx, x.table, func(b *bucket.Bucket) (err error) {
			if !behind {
				behind, err = x.known.follow(b)
			}
			if err != nil || behind && !fresh {
				return err
			}
			return read(b)
		})
		if err != nil || !behind || fresh {
			return err
		}
		if x.known, err = readListing(ctx, x.table); err != nil {
			return err
		}
	}
}

// readListing needs no single view: what changes meanwhile comes after the change that it reads first.
func readListing(ctx context.Context, r table.Reader) (*listing, error) {
	changes, err := counter(ctx, r, changedRow)
	if err != nil {
		return nil, err
	}
	l := &listing{byStatus: map[Status][]Entry{}, last: changes[strings.LastIndexByte(changes, ' ')+1:]}
	for p, err := range Pins(ctx, r) {
		if err != nil {
			return nil, err
		}
		if !p.Replaced() {
			l.byStatus[p.Status] = append(l.byStatus[p.Status], entryOf(p))
		}
	}
	for _, entries := range l.byStatus {
		slices.Reverse(entries)
	}
	return l, nil
}

func entryOf(p Pin) Entry {
	e := Entry{ID: p.ID, created: p.Created}
	if p.Status == Queued && len(p.Origins) > 0 {
		e.Peer = path.Base(p.Origins[0])
	}
	return e
}

// follow applies the changes after the last one, unless the table no longer lists them all.
func (l *listing) follow(b *bucket.Bucket) (behind bool, err error) {
	o, err := find(b, changedRow)
	if err != nil {
		return false, err
	}
	changes := strings.Fields(roots.Note(o))
	at := slices.Index(changes, l.last)
	if at < 0 && (l.last != "" || len(changes) == keptChanges) {
		return true, nil
	}
	for _, change := range changes[at+1:] {
		_, id, _ := strings.Cut(change, ":")
		p, err := findRequest(b, id)
		if err != nil && !errors.Is(err, ErrNoPin) {
			return false, err
		}
		for status := range l.byStatus {
			if i, found := l.search(status, id); found {
				l.byStatus[status] = slices.Delete(l.byStatus[status], i, i+1)
			}
		}
		if err == nil {
			i, _ := l.search(p.Status, id)
			l.byStatus[p.Status] = slices.Insert(l.byStatus[p.Status], i, entryOf(p))
		}
		l.last = change
	}
	return false, nil
}

// search relies on a newer pin having a smaller ID.
func (l *listing) search(status Status, id string) (at int, found bool) {
	return slices.BinarySearchFunc(l.byStatus[status], id, func(e Entry, id string) int { return strings.Compare(id, e.ID) })
}
