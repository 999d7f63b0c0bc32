package dbsession

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/lazy"
	"holdfast/snapshot/dblog"
)

// ErrNoLog says that MySQL or MariaDB writes no binary log.
var ErrNoLog = errkind.New(errkind.Config, "the server writes no binary log")

// Session is one connection to a server, for one goroutine. A statement that fails ends it.
type Session struct {
	client    *client
	server    dblog.Server
	isStandby bool

	// PostgreSQL's. A session that begins at a primary keeps its timeline.
	timeline uint32
	pageSize int64
}

// Open starts a client, and asks the server who it is. The client is a shell command that reads SQL from its standard
// input, and has the flags -XqAt for psql, or -NBn for mysql and mariadb. It is killed when ctx ends.
func Open(ctx context.Context, client string) (*Session, error) {
	c, err := startClient(ctx, client)
	if err != nil {
		return nil, err
	}
	s := &Session{client: c}
	if err := s.identify(ctx); err != nil {
		_ = s.Close() // the first error says why
		return nil, err
	}
	return s, nil
}

// Close ends the client, and waits for it.
func (s *Session) Close() error { return s.client.close() }

// Server returns the writer of the log. A standby's ID has the timeline 0.
func (s *Session) Server() dblog.Server { return s.server }

// IsStandby reports whether PostgreSQL was in recovery when the session began, and so has no position.
func (s *Session) IsStandby() bool { return s.isStandby }

// PageSize returns the size of the pages of PostgreSQL's log, and zero for the other products.
func (s *Session) PageSize() int64 { return s.pageSize }

// Rows runs one statement. A value must have no line end, and in PostgreSQL no |.
func (s *Session) Rows(ctx context.Context, sql string) ([][]string, error) {
	lines, err := s.client.ask(ctx, sql)
	if err != nil {
		return nil, err
	}
	separator := "\t"
	if s.server.Product == dblog.PostgreSQL {
		separator = "|"
	}
	var rows [][]string
	for _, line := range lines {
		rows = append(rows, strings.Split(line, separator))
	}
	return rows, nil
}

// row runs a statement that has one row of at least some columns.
func (s *Session) row(ctx context.Context, columns int, sql string) ([]string, error) {
	rows, err := s.Rows(ctx, sql)
	if err != nil {
		return nil, err
	}
	if len(rows) != 1 || len(rows[0]) < columns {
		return nil, unexpected(rows)
	}
	return rows[0], nil
}

func unexpected[T []string | [][]string](answer T) error {
	text := fmt.Sprint(answer)
	return fmt.Errorf("the database's client has printed %.200q; psql needs the flags -XqAt, and mysql needs -NBn", text)
}

var versionForm = lazy.Regexp(`^(PostgreSQL )?([0-9]+)(\.[0-9]+)?`)

func (s *Session) identify(ctx context.Context) error {
	row, err := s.row(ctx, 1, "select version()")
	if err != nil {
		return err
	}
	parts := versionForm().FindStringSubmatch(row[0])
	switch {
	case parts == nil:
		return unexpected(row)
	case parts[1] != "":
		s.server = dblog.Server{Product: dblog.PostgreSQL, Major: parts[2]}
		err = s.identifyPostgreSQL(ctx)
	case strings.Contains(row[0], "MariaDB"):
		s.server = dblog.Server{Product: dblog.MariaDB, Major: parts[2] + parts[3]}
		err = s.identifyBy(ctx, "select @@server_id")
	default:
		s.server = dblog.Server{Product: dblog.MySQL, Major: parts[2] + parts[3]}
		err = s.identifyBy(ctx, "select @@server_uuid")
	}
	if err != nil {
		return err
	}
	return s.server.Check()
}

func (s *Session) identifyBy(ctx context.Context, sql string) error {
	row, err := s.row(ctx, 1, sql)
	if err != nil {
		return err
	}
	s.server.ID = row[0]
	return nil
}

// Without ON_ERROR_STOP, psql answers a failed statement with no rows.
const askPostgreSQL = `\set ON_ERROR_STOP on
select system_identifier, bytes_per_wal_segment, wal_block_size,
	case when pg_is_in_recovery() then '0' else left(pg_walfile_name(pg_current_wal_flush_lsn()), 8) end
from pg_control_system(), pg_control_init()`

func (s *Session) identifyPostgreSQL(ctx context.Context) error {
	row, err := s.row(ctx, 4, askPostgreSQL)
	if err != nil {
		return err
	}
	var system string
	_, err = fmt.Sscanf(strings.Join(row, " "), "%s %d %d %x", &system, &s.server.SegmentSize, &s.pageSize, &s.timeline)
	if err != nil || s.pageSize <= 0 {
		return unexpected(row)
	}
	s.server.ID = fmt.Sprintf("%s/%d", system, s.timeline)
	s.isStandby = s.timeline == 0
	return nil
}

// Position returns how far the log's files have whole and final bytes.
func (s *Session) Position(ctx context.Context) (dblog.Position, error) {
	if s.server.Product == dblog.PostgreSQL {
		return s.flushedLSN(ctx)
	}
	rows, err := s.Rows(ctx, s.binlogStatus())
	if err != nil {
		return dblog.Position{}, err
	}
	if len(rows) == 0 {
		return dblog.Position{}, ErrNoLog
	}
	if len(rows[0]) < 2 {
		return dblog.Position{}, unexpected(rows)
	}
	offset, err := strconv.ParseInt(rows[0][1], 10, 64)
	if err != nil {
		return dblog.Position{}, unexpected(rows)
	}
	p := dblog.Position{File: rows[0][0], Offset: offset}
	return p, s.server.CheckPosition(p)
}

// binlogStatus returns the statement that prints the position and the filters of a binary log. MySQL has renamed it in 8.2.
func (s *Session) binlogStatus() string {
	isOlder := strings.HasPrefix(s.server.Major, "5.") || s.server.Major == "8.0" || s.server.Major == "8.1"
	if isOlder || s.server.Product == dblog.MariaDB {
		return "show master status"
	}
	return "show binary log status"
}

func (s *Session) flushedLSN(ctx context.Context) (dblog.Position, error) {
	row, err := s.row(ctx, 1, "select pg_current_wal_flush_lsn() - '0/0'")
	if err != nil {
		return dblog.Position{}, err
	}
	lsn, err := strconv.ParseUint(row[0], 10, 64)
	if err != nil {
		return dblog.Position{}, unexpected(row)
	}
	return s.server.AtLSN(s.timeline, lsn), nil
}

// SwitchFile has the server begin a new file of its log, and returns the position afterwards.
func (s *Session) SwitchFile(ctx context.Context) (dblog.Position, error) {
	sql := "flush binary logs"
	if s.server.Product == dblog.PostgreSQL {
		sql = "select pg_switch_wal()"
	}
	if _, err := s.Rows(ctx, sql); err != nil {
		return dblog.Position{}, err
	}
	return s.Position(ctx)
}
