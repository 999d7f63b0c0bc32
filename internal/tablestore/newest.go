package tablestore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/journal"
	"holdfast/internal/table"
)

// glanceTime is how long a command that only looks waits for holders that it can do without.
const glanceTime = 2 * time.Second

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
	return openSnapshot(ctx, l, dir, func(el election, h head) (journal.Source, func(journal.Position) bool) {
		poll := journal.Ask(ctx, h.question(el.Terms, l.Logs, nil, glanceTime))
		return poll, func(end journal.Position) bool { return el.Proven && poll.Verdict(end) == journal.Certain }
	})
}

// OpenFrom is OpenNewest with any source of open logs, such as the disks of dead nodes.
func OpenFrom(ctx context.Context, c Commits, open OpenLogs, dir string) (*Snapshot, error) {
	return openSnapshot(ctx, c, dir, func(_ election, h head) (journal.Source, func(journal.Position) bool) {
		source := open(h.Commit.Lane, h.Epoch)
		return source, func(end journal.Position) bool {
			for _, row := range source.Rows(end.Log) {
				if row.Size > int64(end.Offset) {
					return false
				}
			}
			return len(source.Rows(end.Log+1)) == 0
		}
	})
}

func openSnapshot(ctx context.Context, c Commits, dir string, open func(election, head) (journal.Source, func(end journal.Position) bool)) (*Snapshot, error) {
	return withSnapshot(ctx, c, dir, func(s *Snapshot, el election) error {
		h, err := el.table()
		if err != nil {
			return err
		}
		source, complete := open(el, h)
		end, err := s.advance(ctx, h, source, nil, func(journal.Position) bool { return false })
		s.Commit, s.Complete = h.Commit, err == nil && complete(end)
		return err
	})
}

// withSnapshot asks the members, and returns the Snapshot that fill has filled.
func withSnapshot(ctx context.Context, c Commits, dir string, fill func(*Snapshot, election) error) (_ *Snapshot, err error) {
	s := &Snapshot{}
	if s.dir, err = os.MkdirTemp(dir, "holdfast-table-"); err != nil {
		return nil, err
	}
	if s.replica, err = openReplica(c, filepath.Join(s.dir, "table.db")); err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.dir))
	}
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

// Close removes the Snapshot's files.
func (s *Snapshot) Close() error { return errors.Join(s.local.discard(), os.RemoveAll(s.dir)) }

// Report is what the ledger and the holders say about the table. The holders' part is their claim.
type Report struct {
	Commit     Commit // the newest; its lane is the writer
	Generation uint64
	Stopped    bool // the writer was shut down, and has left no open logs
	Running    bool // holders have heard it within the last ten seconds

	Uncommitted int64     // bytes, which are neither audited nor repaired yet
	Since       time.Time // when the oldest open log last grew; zero if there is none
	Behind      []Lag     // seats that do not answer are among them
	Unheard     []Seat
	Restartable bool // enough seats answer for a restart or a takeover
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
	backlog := poll.Backlog()
	return Report{
		Commit: h.Commit, Generation: h.Generation, Stopped: len(h.Seatings) == 0, Running: poll.Heard(journal.Lease),
		Uncommitted: backlog.Bytes, Since: backlog.Written, Behind: backlog.Behind,
		Unheard: poll.Unheard(), Restartable: poll.Verdict(journal.Position{}) != journal.Undecided,
	}, ctx.Err()
}
