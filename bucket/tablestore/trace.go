package tablestore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/erasure"
	"holdfast/internal/bg"
	"holdfast/seal"
)

// Step is what one transaction has changed.
type Step struct {
	Time   time.Time
	Author table.Author
	Rows   []Difference // by key; rows whose chunks have only moved are left out
	Absent [][]byte     // the keys that it has deleted although they had no row
}

// Tracing asks for the transactions of a span of time. Some earlier and later ones come with them.
type Tracing struct {
	Since, Until time.Time
	ToEnd        bool            // all later transactions are wanted too
	Only         table.Selection // its deferred rows must be Lasting
	Lasting      []byte          // rows with this prefix are in no Step, and the Snapshot keeps them when they are deleted

	// Late is called first if the transactions are known only from a later time than Since on.
	Late func(from time.Time) error
	Each func(Step) error
	// Written is told the key of each row that a transaction puts or deletes, and whether Only has it. It may be nil.
	Written func(at time.Time, by table.Author, key []byte, selected bool)
}

// Trace replays the committed chain and then the open logs, and returns the table after the last Step. That can read the
// content of every row of a Step. Complete says that no transaction up to Until is missing. The errors are those of OpenAt.
func Trace(ctx context.Context, l Ledger, dir string, t Tracing) (*Snapshot, error) {
	if err := checkPast(l, t.Since); err != nil {
		return nil, err
	}
	if now := l.Now(); now.Before(t.Until) {
		t.Until = now
	}
	return withSelection(ctx, l, dir, t.Only, func(s *Snapshot, el election) error {
		return (&tracer{Snapshot: s, Tracing: t}).run(ctx, l, el)
	})
}

type tracer struct {
	*Snapshot
	Tracing
	at     journal.Position
	passed bool // the last transaction was after Until
}

func (t *tracer) run(ctx context.Context, l Ledger, el election) error {
	end := t.Until
	if t.ToEnd {
		end = time.Time{}
	}
	way, err := newTimeline(t.manifests, el.Standing).stretch(ctx, t.Since, end)
	if err != nil {
		return err
	}
	first, last := way.states[0], way.states[len(way.states)-1]
	if way.late {
		if err := t.Late(first.since().Truncate(time.Second).Add(time.Second)); err != nil {
			return err
		}
	}
	t.adopt(first)
	if err := t.rebuild(ctx, first, nil); err != nil {
		return err
	}
	t.at = first.End
	for _, h := range way.states[1:] {
		if err := t.followCommit(ctx, h); err != nil {
			return err
		}
	}
	if t.Complete = way.closed; way.closed {
		return nil
	}
	return t.followHolders(ctx, l, el, last)
}

// followCommit goes on to the end of the next state. It forgets no earlier log.
func (t *tracer) followCommit(ctx context.Context, h head) (err error) {
	for _, l := range h.Logs {
		t.remember(l)
	}
	segments := journal.SourceFunc(func(number uint64) []journal.Row {
		if l, ok := h.closed(number); ok {
			return t.segmentRows(l, nil)
		}
		return nil
	})
	t.at, err = t.chain(h, segments).Skim(ctx, t.at, func(rec journal.Skimmed) error { return t.record(ctx, rec.Changes, rec.Sealed) })
	if errors.Is(err, journal.ErrUnreadable) || err == nil && !t.at.Same(h.End) {
		return fmt.Errorf("read the changes before %s: %w, or the writer has stored garbage", h.Commit.Time.UTC().Format(time.RFC3339), table.ErrUnavailable)
	}
	t.at = h.End
	t.head = h
	return err
}

// followHolders reads the open logs. A record that is on its way casts doubt on their end, so it looks again.
func (t *tracer) followHolders(ctx context.Context, l Ledger, el election, h head) (err error) {
	codes := map[uint64]erasure.Code{}
	_, unusable := el.head()
	for look := 0; ; look++ {
		poll := journal.Ask(ctx, h.question(el.Terms, l.Logs, nil, glanceTime))
		t.setOpen(func(log uint64) (erasure.Code, []journal.Row) { return codes[log], poll.Rows(log) })
		t.at, err = t.chain(h, poll).Follow(ctx, t.at, func(rec journal.Record) error {
			codes[rec.At.Log] = rec.Code
			return t.record(ctx, rec.Changes, rec.Sealed)
		})
		t.Complete = t.passed || unusable == nil && el.Proven && poll.Verdict(t.at) == journal.Certain
		if err != nil || t.Complete || look == laterLooks || !poll.Heard(journal.Lease) || !bg.Sleep(ctx, followTime) {
			return cmp.Or(err, ctx.Err())
		}
	}
}

func (t *tracer) record(ctx context.Context, open func([]seal.Identity, seal.Keys) ([]byte, error), sealed uint32) error {
	terms := t.terms.Load()
	encoded, err := open(terms.Identities, terms.Keys)
	if err != nil {
		return err
	}
	all, err := parseTransactions(encoded, sealed)
	if err != nil {
		return err
	}
	for _, one := range all {
		t.passed = one.time > t.Until.UnixMilli()
		for i := 0; t.Written != nil && i < len(one.changes); i++ {
			t.Written(time.UnixMilli(one.time), one.author, one.changes[i].Key, t.only.follows(one.changes[i].Key))
		}
		one.changes = slices.DeleteFunc(one.changes, func(c *change) bool {
			return c.gone && t.lasts(c.Key) || !t.only.follows(c.Key)
		})
		if len(one.changes) == 0 {
			continue
		}
		if err := t.step(ctx, one); err != nil {
			return err
		}
	}
	return nil
}

// lasts is also true for the store's own rows, which say where old content is.
func (t *tracer) lasts(key []byte) bool {
	return key[0] == 0 || len(t.Lasting) > 0 && bytes.HasPrefix(key, t.Lasting)
}

func (t *tracer) step(ctx context.Context, one transaction) error {
	step := Step{Time: time.UnixMilli(one.time), Author: one.author}
	slices.SortStableFunc(one.changes, func(a, b *change) int { return bytes.Compare(a.Key, b.Key) })
	err := t.View(ctx, func(before table.View) error {
		for i, c := range one.changes {
			if again := i+1 < len(one.changes) && bytes.Equal(one.changes[i+1].Key, c.Key); again || t.lasts(c.Key) {
				continue
			}
			old, _, err := before.Get(c.Key)
			if err != nil {
				return err
			}
			d := Difference{Then: old}
			if !c.gone {
				d.Now = c.Row
			}
			if d.Differs() {
				step.Rows = append(step.Rows, d)
			} else if c.gone {
				step.Absent = append(step.Absent, c.Key)
			}
		}
		return nil
	})
	if err == nil {
		err = t.applyAll([]transaction{one}, t.at)
	}
	if err != nil || len(step.Rows)+len(step.Absent) == 0 {
		return err
	}
	return t.Each(step)
}
