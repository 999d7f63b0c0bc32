package tablestore

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
)

// glanceTime is how long a command that only looks waits for holders that it can do without.
const glanceTime = 2 * time.Second

// laterLooks is how often Inspect asks again while a seat of a running writer is behind.
const laterLooks = 2

// Snapshot is a table that was read once, and does not change. It implements table.Reader.
type Snapshot struct {
	*replica
	dir string

	Commit Commit    // the newest of the table
	Time   time.Time // of the latest transaction; zero if there is none
	// Complete is true if the Snapshot has every transaction that was acknowledged before it was opened. Of open logs
	// from another source than the holders it says only that no row goes on behind the last record that was read.
	Complete bool
}

var _ table.Reader = (*Snapshot)(nil)

// OpenLogs returns the rows of one epoch's open logs.
type OpenLogs func(lane ident.PublicKey, epoch uint64) journal.Source

// OpenNewest reads the newest commit and its open logs, and changes nothing in the vault. The Snapshot keeps its
// rows in a new folder in dir, or among the temporary files if that is empty. The error may be ErrNoTable.
func OpenNewest(ctx context.Context, l Ledger, dir string) (*Snapshot, error) {
	return SelectNewest(ctx, l, dir, table.Selection{})
}

// SelectNewest is OpenNewest for some rows.
func SelectNewest(ctx context.Context, l Ledger, dir string, only table.Selection) (*Snapshot, error) {
	return selectHead(ctx, l, dir, only, election.table)
}

// SalvageNewest is SelectNewest that passes over commits which cannot be used.
func SalvageNewest(ctx context.Context, l Ledger, dir string, only table.Selection) (*Snapshot, error) {
	return selectHead(ctx, l, dir, only, func(el election) (head, error) {
		h, err := el.table()
		if h.Epoch > 0 {
			return h, nil
		}
		return h, err
	})
}

func selectHead(ctx context.Context, l Ledger, dir string, only table.Selection, choose func(election) (head, error)) (*Snapshot, error) {
	return withSelection(ctx, l, dir, only, func(s *Snapshot, el election) error {
		h, err := choose(el)
		if err != nil {
			return err
		}
		q, never := h.question(el.Terms, l.Logs, nil, glanceTime), func(journal.Position) bool { return false }
		poll := journal.Ask(ctx, q)
		end, err := s.advance(ctx, h, poll, nil, never)
		// A record that was on its way casts doubt on the end until it can be read.
		if err == nil && poll.Verdict(end) == journal.Doubtful && poll.Heard(journal.Lease) && bg.Sleep(ctx, followTime) {
			if later := journal.Ask(ctx, q); len(later.Unheard()) <= len(poll.Unheard()) {
				end, err = s.advance(ctx, h, later, nil, never)
			}
		}
		s.Commit, s.Complete = h.Commit, err == nil && el.Proven && poll.Verdict(end) == journal.Certain
		return err
	})
}

// OpenFrom is OpenNewest with any source of open logs, such as the disks of dead nodes.
func OpenFrom(ctx context.Context, c Commits, open OpenLogs, dir string) (*Snapshot, error) {
	return withSnapshot(ctx, c, dir, func(s *Snapshot, el election) error {
		h, err := el.table()
		if err != nil {
			return err
		}
		source := open(h.Commit.Lane, h.Epoch)
		end, err := s.advance(ctx, h, source, nil, func(journal.Position) bool { return false })
		goesOn := slices.ContainsFunc(source.Rows(end.Log), func(row journal.Row) bool { return row.Size > int64(end.Offset) })
		s.Commit, s.Complete = h.Commit, err == nil && !goesOn && len(source.Rows(end.Log+1)) == 0
		return err
	})
}

// withSnapshot asks the members, and returns the Snapshot that fill has filled.
func withSnapshot(ctx context.Context, c Commits, dir string, fill func(*Snapshot, election) error) (_ *Snapshot, err error) {
	s := &Snapshot{}
	if s.dir, err = linkguard.MkdirTemp(dir, "holdfast-table-"); err != nil {
		return nil, err
	}
	if s.replica, err = openReplica(c, filepath.Join(s.dir, "table.db")); err != nil {
		return nil, errors.Join(err, linkguard.RemoveAll(s.dir))
	}
	s.local.scratch = true
	defer func() {
		if err != nil {
			_ = s.Close() // the first error tells more
		}
	}()
	el, err := s.elect(ctx)
	if err != nil {
		return nil, err
	}
	if err := fill(s, el); err != nil {
		return nil, err
	}
	if last := s.local.durable.Load().Time; last > 0 {
		s.Time = time.UnixMilli(last)
	}
	return s, nil
}

// table is head, with ErrNoTable in place of the empty table.
func (e election) table() (head, error) {
	h, err := e.head()
	if err == nil && h.Epoch == 0 {
		err = ErrNoTable
	}
	return h, err
}

// Segment returns the segment that a log has become. It is undefined for a log that is open, or unknown.
func (s *Snapshot) Segment(log uint64) (segment ident.CID, open bool) {
	l, closed := s.closedLog(log)
	return l.Segment, !closed && log >= s.current().End.Log
}

// Close removes the Snapshot's files.
func (s *Snapshot) Close() error { return errors.Join(s.local.discard(), linkguard.RemoveAll(s.dir)) }

// Report is what the ledger and the holders say about the table. The holders' part is their claim.
type Report struct {
	Commit     Commit // the newest; its lane is the writer
	Generation uint64
	Notice     []byte // see NoticeKey
	Stopped    bool   // the writer was shut down, and has left no open logs
	Running    bool   // holders have heard it within the last ten seconds

	Uncommitted int64     // bytes, which are not audited yet
	Since       time.Time // when the oldest open log last grew; zero if there is none
	Behind      []Lag     // seats that do not answer are among them
	Unheard     []Seat
	Open        []journal.OpenLog
	Restartable bool // enough seats answer for a restart or a takeover

	peak peak
}

// Inspect reports on the newest commit and its open logs, without reading the table. The error may be ErrNoTable.
func Inspect(ctx context.Context, l Ledger) (Report, error) {
	el, err := newManifests(l).elect(ctx)
	if err != nil {
		return Report{}, err
	}
	h, err := el.table()
	if err != nil {
		return Report{}, err
	}
	poll := journal.Ask(ctx, h.question(el.Terms, l.Logs, nil, glanceTime))
	backlog, open := poll.Backlog(), poll.OpenLogs()
	// A record that is on its way is at some seats only, and is no reason for an alarm.
	for later, n := poll, 0; later.Confirm(open) && n < laterLooks && poll.Heard(journal.Lease) && bg.Sleep(ctx, followTime); n++ {
		later = journal.Ask(ctx, h.question(el.Terms, l.Logs, nil, glanceTime))
	}
	return Report{
		Commit: h.Commit, Generation: h.Generation, Notice: h.Notice, Stopped: len(h.Seatings) == 0, Running: poll.Heard(journal.Lease),
		Uncommitted: backlog.Bytes, Since: backlog.Written, Behind: backlog.Behind, peak: h.Peak,
		Open: open, Unheard: poll.Unheard(), Restartable: poll.Verdict(journal.Position{}) != journal.Undecided,
	}, ctx.Err()
}
