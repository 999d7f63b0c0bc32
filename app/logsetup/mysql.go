package logsetup

import (
	"context"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/app/dbsession"
	"holdfast/internal/prose"
	"holdfast/snapshot/dblog"
)

// leastExpiry is the shortest life of a binary log that gets no note.
const leastExpiry = time.Hour

const (
	askVariables = `show global variables where variable_name in ('log_bin', 'log_bin_basename',
	'binlog_expire_logs_seconds', 'expire_logs_days', 'binlog_expire_logs_auto_purge')`
	askWithoutTransactions = `select concat(t.table_schema, '.', t.table_name) from information_schema.tables t
	join information_schema.engines e on e.engine = t.engine
	where e.transactions <> 'YES' and t.table_schema not in ('mysql', 'information_schema', 'performance_schema', 'sys') order by 1 limit 1000`
	askSize = `select 'size', sum(data_length) from information_schema.tables`
)

func (in *inspection) mySQL(ctx context.Context) error {
	has, err := in.pairs(ctx, askVariables)
	switch {
	case err != nil:
		return err
	case has["log_bin"] != "ON":
		return in.refuseWithoutLog()
	}
	err = in.session.CheckLog(ctx)
	if errors.Is(err, dbsession.ErrUnfit) {
		return refuse(err.Error(), "")
	}
	if err != nil {
		return err
	}
	if err := in.findFolder(ctx, path.Dir(has["log_bin_basename"])); err != nil {
		return err
	}
	tables, err := column(ctx, in.session, askWithoutTransactions)
	if err != nil {
		return err
	}
	if len(tables) > 0 {
		return refuse("these tables lack transactions, so a restore would apply their changes twice: "+listOf(tables),
			"Convert each of them, and run setup again:", "ALTER TABLE "+tables[0]+" ENGINE = InnoDB")
	}
	in.noteExpiry(has)
	in.noteReader(ctx)
	size, err := in.pairs(ctx, askSize)
	in.Size, in.LogPerDay = number(size["size"]), growthOf(in.Folder, path.Base(has["log_bin_basename"]))
	return err
}

// expirySetting keeps the log for a week.
func (in *inspection) expirySetting() string {
	if in.Product == dblog.MariaDB {
		return "expire_logs_days = 7"
	}
	return "binlog_expire_logs_seconds = 604800"
}

func (in *inspection) refuseWithoutLog() error {
	next := "Add these lines to the server's option file, restart it, and run setup again:"
	if in.server.Container != "" {
		next = "Give the container an option file with these lines, restart it, and run setup again:"
	}
	return refuse("it writes no binary log", next, "[mysqld]", "log_bin = binlog", in.expirySetting())
}

func (in *inspection) noteExpiry(has map[string]string) {
	days, _ := strconv.ParseFloat(has["expire_logs_days"], 64) // MySQL 8.4 has no such variable
	life := time.Duration(number(has["binlog_expire_logs_seconds"])) * time.Second
	if life == 0 {
		life = time.Duration(days * float64(day))
	}
	switch {
	case has["binlog_expire_logs_auto_purge"] == "OFF":
		in.Notes = append(in.Notes, "The server never deletes its binary log, so its disk will fill up. Set binlog_expire_logs_auto_purge = ON.")
	case life == 0:
		in.Notes = append(in.Notes, "The server never deletes its binary log, so its disk will fill up. Set "+in.expirySetting()+".")
	case life < leastExpiry:
		in.Notes = append(in.Notes, "The server deletes its binary log after "+prose.FormatSpan(life)+", so a longer outage leaves a gap. Set "+in.expirySetting()+".")
	}
}

// noteReader looks for the program that a restore needs. MySQL's image for containers lacks it.
func (in *inspection) noteReader(ctx context.Context) {
	programs := []string{"mysqlbinlog"}
	if in.Product == dblog.MariaDB {
		programs = []string{"mariadb-binlog", "mysqlbinlog"}
	}
	runs := func(program string) bool {
		return try(ctx, in.server.Tool(program, "--no-defaults", "--version")) == nil
	}
	if slices.ContainsFunc(programs, runs) {
		return
	}
	place := "This machine"
	if in.server.Container != "" {
		place = "Container " + in.server.Container
	}
	in.Notes = append(in.Notes, place+" lacks "+programs[0]+". The log is kept without it, but a restore needs that program of "+
		in.Product.Title()+" "+in.session.Server().Major+".")
}

// growthOf returns the bytes a day of the binary logs with a name in a folder.
func growthOf(folder, name string) int64 {
	entries, _ := os.ReadDir(folder) // without them, the estimate goes by the size
	var bytes int64
	var age time.Duration
	for _, entry := range entries {
		info, err := entry.Info()
		if err == nil && strings.TrimSuffix(entry.Name(), filepath.Ext(entry.Name())) == name {
			bytes += info.Size()
			age = max(age, time.Since(info.ModTime()))
		}
	}
	return perDay(bytes, age)
}
