package logsetup

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"holdfast/app/dbsession"
	"holdfast/internal/prose"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/shell"
)

const (
	// PostgreSQL keeps so much log for an outage, but at most a share of the free space.
	keptMiB   = 1024
	keptShare = 10

	firstWithKeepSize   = 13
	firstWithStatistics = 14

	// mostDatabases bounds the search for unlogged tables, which needs a connection to each.
	mostDatabases = 100
)

const askPostgreSQL = `select name, setting from pg_settings where name in ('wal_level', 'wal_keep_size', 'data_directory')
union all select 'keep_source', source from pg_settings where name = 'wal_keep_size'
union all select 'superuser', current_setting('is_superuser')
union all select 'tablespaces', string_agg(spcname, ', ') from pg_tablespace where spcname not in ('pg_default', 'pg_global')`

func (in *inspection) postgreSQL(ctx context.Context) error {
	major, _ := strconv.Atoi(in.session.Server().Major) // the session has checked it
	if major < firstWithKeepSize {
		return refuse(fmt.Sprintf("it is older than version %d", firstWithKeepSize), "")
	}
	has, err := in.pairs(ctx, askPostgreSQL)
	switch {
	case err != nil:
		return err
	case has["superuser"] != "on":
		return refuse("the dump's login is no superuser", "Run setup as root, or as the server's user.")
	case has["wal_level"] == "minimal":
		return refuse("wal_level is minimal, so the log lacks some changes", "Change these settings, restart the server, and run setup again:",
			"wal_level = replica", "max_wal_senders = 10")
	case has["tablespaces"] != "":
		return refuse("it has tablespaces ("+has["tablespaces"]+"), which one base cannot hold", "The manual has a recipe for pgBackRest, which can.")
	}
	if err := in.findFolder(ctx, path.Join(has["data_directory"], "pg_wal")); err != nil {
		return err
	}
	if err := try(ctx, in.server.Tool("pg_basebackup", "--version")); err != nil {
		return refuse("pg_basebackup does not run: "+err.Error(), "Install it beside pg_dumpall, and run setup again.")
	}
	if err := try(ctx, in.server.ReplicationTrial()); err != nil {
		return refuse("the server would not let pg_basebackup in: "+err.Error(),
			"It needs max_wal_senders above 0, and a line such as this in pg_hba.conf:", "local replication postgres peer")
	}
	in.planKeepSize(has["wal_keep_size"], has["keep_source"])
	if err := in.measurePostgreSQL(ctx, major); err != nil {
		return err
	}
	return in.nameUnlogged(ctx)
}

// planKeepSize takes the present setting in MiB, and where it comes from.
func (in *inspection) planKeepSize(setting, source string) {
	present, _ := strconv.ParseInt(setting, 10, 64) // the server prints a number
	wanted := min(keptMiB, diskspace.Free(in.Folder)/keptShare>>20)
	switch {
	case present >= wanted:
	case source == "command line":
		in.Notes = append(in.Notes, fmt.Sprintf("The server's command line sets wal_keep_size to %dMB. Raise it to %dMB there, or an outage may leave a gap.", present, wanted))
	default:
		in.KeepMiB = wanted
	}
}

func (in *inspection) measurePostgreSQL(ctx context.Context, major int) error {
	growth := `select 'log', wal_bytes::text from pg_stat_wal
		union all select 'seconds', extract(epoch from now() - coalesce(stats_reset, pg_postmaster_start_time()))::bigint::text from pg_stat_wal`
	if major < firstWithStatistics { // the upper half of the identifier is the time of initdb
		growth = `select 'log', (checkpoint_lsn - '0/0')::text from pg_control_checkpoint()
			union all select 'seconds', (extract(epoch from now())::bigint - (system_identifier >> 32))::text from pg_control_system()`
	}
	has, err := in.pairs(ctx, growth+` union all select 'size', sum(pg_database_size(oid))::text from pg_database`)
	in.Size = number(has["size"])
	in.LogPerDay = perDay(number(has["log"]), time.Duration(number(has["seconds"]))*time.Second)
	return err
}

// number returns 0 for what is none, such as the sum of no rows.
func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

func (in *inspection) nameUnlogged(ctx context.Context) error {
	databases, err := column(ctx, in.session, `select datname from pg_database where datallowconn and datconnlimit <> -2 and datname !~ '[|\n\r]' order by 1`)
	if err != nil {
		return err
	}
	if len(databases) > mostDatabases {
		in.Notes = append(in.Notes, fmt.Sprintf("Unlogged tables come back empty. Setup has searched only the first %d databases for them.", mostDatabases))
	}
	var all []string
	for _, database := range databases[:min(len(databases), mostDatabases)] {
		tables, err := in.unloggedIn(ctx, database)
		if err != nil {
			in.Notes = append(in.Notes, "Setup could not search database "+database+" for unlogged tables, which come back empty.")
		}
		for _, table := range tables {
			all = append(all, database+"."+table)
		}
	}
	if len(all) > 0 {
		in.Notes = append(in.Notes, "These tables are unlogged, so they come back empty, and only the dump has their rows: "+listOf(all)+".")
	}
	return ctx.Err()
}

func (in *inspection) unloggedIn(ctx context.Context, database string) ([]string, error) {
	session, err := dbsession.Open(ctx, shell.Words(in.server.ClientOf(database)...))
	if err != nil {
		return nil, err
	}
	defer session.Close() // it has only read
	return column(ctx, session, `select oid::regclass from pg_class where relpersistence = 'u' and relkind = 'r' order by relname limit 1000`)
}

// listOf names the first of some tables, and counts the others.
func listOf(tables []string) string {
	const most = 20
	more := len(tables) - most
	return strings.Join(tables[:min(len(tables), most)], ", ") + prose.Mark(more > 0, fmt.Sprintf(", and %d more", more))
}

// Change says what Prepare does to the server.
func (f Facts) Change() string {
	if f.KeepMiB == 0 {
		return "Setup changes no setting of the server."
	}
	return fmt.Sprintf("Setup raises wal_keep_size to %dMB, so the server keeps that much log on its disk. No restart is needed.", f.KeepMiB)
}

// Prepare has the server keep its log during an outage of the vault.
func (f Facts) Prepare(ctx context.Context) error {
	if f.KeepMiB == 0 {
		return nil
	}
	session, err := dbsession.Open(ctx, f.Client)
	if err != nil {
		return err
	}
	defer session.Close() // each statement has been answered
	if _, err := session.Rows(ctx, fmt.Sprintf("alter system set wal_keep_size = '%dMB'", f.KeepMiB)); err != nil {
		return fmt.Errorf("raise wal_keep_size to %dMB: %w", f.KeepMiB, err)
	}
	_, err = session.Rows(ctx, "select pg_reload_conf()")
	return err
}
