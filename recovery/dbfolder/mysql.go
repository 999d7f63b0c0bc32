package dbfolder

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strconv"

	"holdfast/internal/lazy"
	"holdfast/internal/system/shell"
	"holdfast/snapshot/dblog"
)

const (
	dumpName  = "dump.sql"
	checkName = "check.sql"
	// dumpHead is how much of a dump is searched for its position.
	dumpHead = 1 << 20
)

var dumpPosition = lazy.Regexp(`(?m)^-- CHANGE (?:MASTER|REPLICATION SOURCE) TO (?:MASTER|SOURCE)_LOG_FILE='([^']{1,255})', (?:MASTER|SOURCE)_LOG_POS=([0-9]{1,15});`)

// dumpFolder is the layout for MySQL and MariaDB: a dump, and the binary logs that follow it.
type dumpFolder struct{ server dblog.Server }

func (dumpFolder) logFolder() string { return "log" }

func (d dumpFolder) readStart(base io.Reader) (dblog.Position, error) {
	head, err := io.ReadAll(io.LimitReader(base, dumpHead))
	if err != nil {
		return dblog.Position{}, err
	}
	m := dumpPosition().FindSubmatch(head)
	if m == nil {
		return dblog.Position{}, fmt.Errorf("%w: the dump does not name its position in the log", ErrMisfit)
	}
	offset, _ := strconv.ParseInt(string(m[2]), 10, 64) // at most 15 digits
	start := dblog.Position{File: string(m[1]), Offset: offset}
	if err := d.server.CheckPosition(start); err != nil {
		return dblog.Position{}, fmt.Errorf("%w: %w", ErrMisfit, err)
	}
	return start, nil
}

func (d dumpFolder) writeBase(_ context.Context, root *os.Root, base io.Reader) (dblog.Position, error) {
	var head bytes.Buffer
	start, err := d.readStart(io.TeeReader(base, &head))
	if err != nil {
		return start, err
	}
	f, err := root.OpenFile(dumpName, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return start, err
	}
	_, err = io.Copy(f, io.MultiReader(&head, base))
	return start, errors.Join(err, f.Close())
}

func (d dumpFolder) finish(root *os.Root, dir string, start dblog.Position, log dblog.Log) (Result, error) {
	info, err := root.Stat(path.Join(d.logFolder(), start.File))
	if err != nil {
		return Result{}, err
	}
	if info.Size() < start.Offset {
		return Result{}, fmt.Errorf("%w: it needs the log from %s on, and that file has %d bytes", ErrMisfit, start, info.Size())
	}
	// The dump has the changes of the earlier files.
	first := slices.Index(log.Files, start.File)
	for _, name := range log.Files[:first] {
		if err := root.Remove(path.Join(d.logFolder(), name)); err != nil {
			return Result{}, err
		}
	}
	log.Files = log.Files[first:]
	step := fmt.Sprintf("Start a new, empty %s %s server. This loads the dump and the log; add your login to both calls of %s. "+
		"Restart the server afterwards, so that scheduled events run again:", d.server.Product.Title(), d.server.Major, d.client())
	result := Result{Log: log, Step: step, Command: d.loadCommand(dir, start, log.Files)}
	return result, complete(root, checkName, d.checkScript(), nil)
}

func (d dumpFolder) client() string { return string(d.server.Product) }

// checkScript stops at a server that the load would harm. Plain SQL cannot raise an error, so it sets a variable to
// the message, which the server refuses and repeats.
func (d dumpFolder) checkScript() []byte {
	isMariaDB := 0
	if d.server.Product == dblog.MariaDB {
		isMariaDB = 1
	}
	return fmt.Appendf(nil, `-- holdfast has written this file. It stops at a server that cannot take the dump and the log.
SET SESSION sql_mode = IF(VERSION() LIKE '%[2]s.%%' AND (VERSION() LIKE '%%MariaDB%%') = %[3]d, @@sql_mode,
  'holdfast: nothing was loaded. This log needs a server of %[1]s %[2]s');
SET @tables = (SELECT COUNT(*) FROM information_schema.tables
  WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema'));
SET SESSION sql_mode = IF(@tables = 0, @@sql_mode, 'holdfast: nothing was loaded. This server has tables. Use a new and empty one');
SET GLOBAL max_allowed_packet = 1073741824;
-- The log has what the events did. They must not run again while it is replayed.
SET @stop = IF(@@event_scheduler = 'ON', 'SET GLOBAL event_scheduler = OFF', 'DO 0');
PREPARE stop_events FROM @stop;
EXECUTE stop_events;
`, d.server.Product.Title(), d.server.Major, isMariaDB)
}

// loadCommand reads the log once before it loads anything. A pipe has the status of its last program, so a failure
// before that one sends it a line that is no SQL. The log may change accounts that only the dump has, which the server
// knows only after FLUSH PRIVILEGES.
func (d dumpFolder) loadCommand(dir string, start dblog.Position, files []string) string {
	reader := "mysqlbinlog --no-defaults --skip-gtids"
	if d.server.Product == dblog.MariaDB {
		reader = "mariadb-binlog --no-defaults"
	}
	names := d.logFolder() + "/*"
	if !slices.IsSorted(files) { // their numbers have grown by a digit
		var paths []string
		for _, name := range files {
			paths = append(paths, path.Join(d.logFolder(), name))
		}
		names = shell.Words(paths...)
	}
	replay := fmt.Sprintf("%s --start-position=%d %s", reader, start.Offset, names)
	const flush = "echo 'FLUSH PRIVILEGES;'"
	return fmt.Sprintf("(cd %[1]s && %[2]s >/dev/null && %[3]s <%[4]s && { cat %[5]s && %[6]s && %[2]s && %[6]s || echo 'holdfast: the load is incomplete;'; } | %[3]s --binary-mode --max-allowed-packet=1G)",
		shell.Quote(dir), replay, d.client(), checkName, dumpName, flush)
}
