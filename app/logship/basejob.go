package logship

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"holdfast/app/dbsession"
	"holdfast/internal/visible"
	"holdfast/snapshot/dblog"
)

var (
	// ErrStandby says that the server is a standby, whose job waits.
	ErrStandby = errors.New("the server is a standby")
	// ErrNoBase says that the log could not be applied to a dump that is made now, or that the dump would stop the shop.
	ErrNoBase = errors.New("this dump cannot be a base")
)

// longestWait is how long a base waits for a quiet moment.
const longestWait = time.Hour

// PendingBase is a base that is being made.
type PendingBase struct {
	open   func(context.Context) (session, error)
	dir    string
	folder string // of the log
	note   baseNote
}

// BeginBase prepares a server for a base, which must begin at once afterwards. Client and dir are those of the service.
// The service need not run meanwhile. If it has never run, no record will name the base.
func BeginBase(ctx context.Context, client, dir string) (*PendingBase, error) {
	for began := time.Now(); ; {
		p, err := tryBase(ctx, client, dir)
		obstacle, isPassing := errors.AsType[passing](err)
		if !isPassing {
			return p, err
		}
		if time.Since(began) >= longestWait {
			return nil, fmt.Errorf("%w: for an hour, %w", ErrNoBase, obstacle)
		}
		if !pause(ctx, afterFailure) {
			return nil, ctx.Err()
		}
	}
}

// Server returns the server whose base it is.
func (p *PendingBase) Server() dblog.Server { return p.note.Server }

// Done lets the service name a snapshot that is final.
func (p *PendingBase) Done(ctx context.Context, snapshotID string) error {
	if p.note.Chain == "" {
		return nil
	}
	p.note.Base.Snapshot = snapshotID
	if err := p.leaveNote(ctx); err != nil {
		return fmt.Errorf("note the log's new base: %w", err)
	}
	return nil
}

func (p *PendingBase) leaveNote(ctx context.Context) error {
	s, err := p.open(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if s.Server() != p.note.Server {
		return errors.New("the server has become another")
	}
	p.note.End, err = s.Position(ctx)
	if err != nil {
		return err
	}
	p.note.Probe, err = logFiles{p.folder, s.Server()}.probeBefore(p.note.End)
	if err != nil {
		return err
	}
	return save(p.dir, noteFile, p.note)
}

// passing is an obstacle that mostly ends soon.
type passing string

func (p passing) Error() string { return string(p) }

func tryBase(ctx context.Context, client, dir string) (*PendingBase, error) {
	s, err := dbsession.Open(ctx, client)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if s.IsStandby() {
		return nil, ErrStandby
	}
	if s.Server().Product != dblog.PostgreSQL {
		if err := checkDump(ctx, s); err != nil {
			return nil, err
		}
	}
	return switchForBase(ctx, s, opener(client), dir)
}

func switchForBase(ctx context.Context, s session, open func(context.Context) (session, error), dir string) (*PendingBase, error) {
	saved := load[place](dir, placeFile) // before the switch, so that the chain has the new file from its start
	at, err := s.SwitchFile(ctx)
	if err != nil {
		return nil, err
	}
	note := baseNote{Chain: saved.Chain.ID, Server: s.Server(), Base: dblog.Base{FirstFile: at.File}}
	return &PendingBase{open, dir, saved.Folder, note}, nil
}

const (
	askPlainTables = `select concat(t.table_schema, '.', t.table_name)
from information_schema.tables t join information_schema.engines e on e.engine = t.engine
where e.transactions <> 'YES' and t.table_schema not in ('mysql', 'sys', 'information_schema', 'performance_schema')
order by 1 limit 5`

	askLongStatements = `select id from information_schema.processlist
where command in ('Query', 'Execute') and time > 1 and user <> 'system user' and id <> connection_id() limit 1`
)

// CheckTables returns ErrNoBase if a table of MySQL or MariaDB lacks transactions. A dump may have later changes of
// such a table, which the log would apply again.
func CheckTables(ctx context.Context, s *dbsession.Session) error {
	rows, err := s.Rows(ctx, askPlainTables)
	if err != nil || len(rows) == 0 {
		return err
	}
	var names []string
	for _, row := range rows {
		names = append(names, visible.Name(row[0]))
	}
	return fmt.Errorf("%w: these tables have no transactions, and need ALTER TABLE ... ENGINE=InnoDB: %s", ErrNoBase, strings.Join(names, ", "))
}

func checkDump(ctx context.Context, s *dbsession.Session) error {
	if err := CheckTables(ctx, s); err != nil {
		return err
	}
	// The log would commit a transaction that the dump does not know.
	prepared, err := s.Rows(ctx, "xa recover")
	if err != nil {
		return err
	}
	if len(prepared) > 0 {
		return passing("an XA transaction was prepared")
	}
	if s.Server().Product == dblog.MariaDB { // its dump takes no lock
		return nil
	}
	// The dump's global lock waits for each running statement, and all writes wait behind it.
	long, err := s.Rows(ctx, askLongStatements)
	if err != nil {
		return err
	}
	if len(long) > 0 {
		return passing("some statement was always older than a second")
	}
	return nil
}
