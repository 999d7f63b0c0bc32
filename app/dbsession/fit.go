package dbsession

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/snapshot/dblog"
)

// ErrUnfit says that a server's log lacks changes, or cannot be replayed elsewhere.
var ErrUnfit = errkind.New(errkind.Config, "the server's log cannot restore it")

const (
	askObstacles = `select 'it has the tablespace ' || spcname from pg_tablespace where spcname not in ('pg_default', 'pg_global')
union all select 'wal_level is minimal' where current_setting('wal_level') = 'minimal' limit 1`

	askLogVariables = `show global variables where variable_name in
('log_slave_updates', 'log_replica_updates', 'wsrep_on', 'binlog_encryption', 'encrypt_binlog')`
)

// CheckLog returns ErrUnfit, with the reason, unless a base and the log give all that the server has.
func (s *Session) CheckLog(ctx context.Context) error {
	obstacle := s.binlogObstacle
	if s.server.Product == dblog.PostgreSQL {
		obstacle = s.walObstacle
	}
	why, err := obstacle(ctx)
	if err != nil || why == "" {
		return err
	}
	return fmt.Errorf("%w: %s", ErrUnfit, why)
}

func (s *Session) walObstacle(ctx context.Context) (string, error) {
	rows, err := s.Rows(ctx, askObstacles)
	if err != nil || len(rows) == 0 {
		return "", err
	}
	return rows[0][0], nil
}

func (s *Session) binlogObstacle(ctx context.Context) (string, error) {
	status, err := s.Rows(ctx, s.binlogStatus())
	if err != nil {
		return "", err
	}
	// Two columns follow the position: the databases that the log has, and those that it lacks.
	if len(status) > 0 && len(status[0]) >= 4 && strings.Join(status[0][2:4], "") != "" {
		return "it leaves out some databases; remove binlog_do_db and binlog_ignore_db from the server's options, and restart it", nil
	}
	variables, err := s.Rows(ctx, askLogVariables)
	if err != nil {
		return "", err
	}
	isOn := func(names ...string) bool {
		return slices.ContainsFunc(variables, func(row []string) bool { return slices.Contains(names, row[0]) && row[len(row)-1] == "ON" })
	}
	if isOn("binlog_encryption", "encrypt_binlog") {
		return "it is encrypted, so no other server could replay it", nil
	}
	if isOn("log_slave_updates", "log_replica_updates") {
		return "", nil
	}
	sources, err := s.Rows(ctx, s.replicaStatus())
	if len(sources) > 0 || isOn("wsrep_on") {
		return "it lacks the changes that come from other servers; add log_slave_updates to the server's options, and restart it", err
	}
	return "", err
}

func (s *Session) replicaStatus() string {
	switch {
	case s.server.Product == dblog.MariaDB:
		return "show all slaves status"
	case strings.HasPrefix(s.server.Major, "5."):
		return "show slave status"
	}
	return "show replica status"
}
