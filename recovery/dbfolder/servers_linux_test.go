//go:build slow

package dbfolder

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"holdfast/app/logship"
	"holdfast/internal/system/shell"
	"holdfast/snapshot/dblog"
	"holdfast/snapshot/dblog/dblogtest"
)

// machine runs servers in a temporary folder, with sockets only, and keeps their log in memory.
type machine struct {
	*testing.T
	dir, as string // as is the start of a command that runs as PostgreSQL's user
	archive dblogtest.Archive
	bases   sync.Map
}

// newMachine puts a folder of programs first on the PATH.
func newMachine(t *testing.T, programs, needed string) *machine {
	t.Setenv("PATH", programs+":"+os.Getenv("PATH")+":/usr/sbin")
	if _, err := os.Stat(filepath.Join(programs, needed)); err != nil {
		t.Skipf("needs %s: %v", needed, err)
	}
	dir, err := os.MkdirTemp("", "db") // short, for sockets
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	must(t, os.Chmod(dir, 0o777))
	t.Setenv("HOME", dir)
	m := &machine{T: t, dir: dir}
	if os.Geteuid() == 0 {
		m.as = "setpriv --reuid=postgres --regid=postgres --clear-groups "
	}
	return m
}

func (m *machine) try(command string) (string, error) {
	c := exec.Command("sh", "-c", command)
	c.Dir = m.dir
	out, err := c.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (m *machine) run(command string) string {
	m.Helper()
	out, err := m.try(command)
	if err != nil {
		m.Fatalf("%s: %v\n%s", command, err, out)
	}
	return out
}

func (m *machine) fails(command, want string) {
	m.Helper()
	if out, err := m.try(command); err == nil || !strings.Contains(out, want) {
		m.Errorf("%s: %v, want %q in:\n%s", command, err, want, out)
	}
}

func (m *machine) await(what string, holds func() bool) {
	m.Helper()
	limit := time.After(3 * time.Minute)
	for tick := time.Tick(100 * time.Millisecond); !holds(); {
		select {
		case <-tick:
		case <-limit:
			m.Fatalf("waited in vain for %s", what)
		}
	}
}

func (m *machine) Put(_ context.Context, key string, body []byte, _ [sha256.Size]byte) (time.Time, error) {
	return m.archive.Put(key, bytes.Clone(body), time.Now()), nil
}

// follow sends the log, until stop is called. It returns when the log names a base.
func (m *machine) follow(client, folder, baseCommand string) (stop func()) {
	c := logship.Config{Database: "shop", Host: "db", Vault: "v", Client: client, Folder: folder, Every: time.Second, Dir: m.TempDir(), Sink: m}
	c.Report = func(dblog.Status) {}
	c.MakeBase = func(ctx context.Context) (err error) {
		defer func() {
			if failed, is := errors.AsType[*exec.ExitError](err); is {
				m.Errorf("the base has failed: %s", failed.Stderr)
			} else if err != nil {
				m.Errorf("the base has failed: %v", err)
			}
		}()
		pending, err := logship.BeginBase(ctx, client, c.Dir)
		if err != nil {
			return err
		}
		base, err := exec.CommandContext(ctx, "sh", "-c", baseCommand).Output()
		if err != nil {
			return err
		}
		id := fmt.Sprint(time.Now().UnixNano())
		m.bases.Store(id, base)
		return pending.Done(ctx, id)
	}
	ctx, cancel := context.WithCancel(m.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = logship.Follow(ctx, c) }) // it reports its failures
	stop = func() { cancel(); running.Wait() }
	m.Cleanup(stop)
	m.await("a base", func() bool { _, err := dblog.Find(ctx, &m.archive, dblog.Query{}); return err == nil || m.Failed() })
	if m.Failed() {
		m.FailNow()
	}
	return stop
}

// marked returns a second that has all that was committed, and nothing later. The query makes a record follow.
func (m *machine) marked(nudge string) (p dblog.Point) {
	now := time.Now()
	m.await("a mark", func() bool {
		m.run(nudge)
		p, _ = dblog.Find(m.Context(), &m.archive, dblog.Query{})
		return p.Second.After(now)
	})
	return p
}

func (m *machine) restore(second time.Time, name string) (dir string, _ Result) {
	p, err := dblog.Find(m.Context(), &m.archive, dblog.Query{At: second})
	must(m, err)
	base, _ := m.bases.Load(p.Base.Snapshot)
	job := Job{Point: p, Archive: &m.archive, Base: baseOf(base.([]byte))}
	_, err = job.Verify(m.Context())
	must(m, err)
	dir = filepath.Join(m.dir, name)
	result, err := job.Restore(m.Context(), dir)
	must(m, err)
	return dir, result
}

// The original is a promoted server that keeps its settings outside its folder, as Debian's does.
// HOLDFAST_TEST_POSTGRES may name a folder with the programs of another major version.
func TestPostgreSQLStartsAsPrinted(t *testing.T) {
	installed, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	for _, programs := range append(installed, filepath.SplitList(os.Getenv("HOLDFAST_TEST_POSTGRES"))...) {
		t.Run(strings.ReplaceAll(programs, "/", "_"), func(t *testing.T) { testPostgreSQL(newMachine(t, programs, "initdb")) })
	}
}

func testPostgreSQL(m *machine) {
	m.Setenv("PGHOST", m.dir)
	client := m.as + "psql -XqAt -v ON_ERROR_STOP=1 postgres"
	sql := func(database, text string) string {
		return m.as + "psql -XqAt " + database + " -c " + shell.Quote(text)
	}
	stop := func(dir string) { m.try(m.as + "pg_ctl stop -m immediate -D " + shell.Quote(dir)) }
	m.run(m.as + "initdb -N -A peer -D live && " + m.as + "mkdir etc && mv live/postgresql.conf live/pg_hba.conf live/pg_ident.conf etc/")
	m.run(fmt.Sprintf(`echo "data_directory = '%[1]s/live'
max_prepared_transactions = 7" >>etc/postgresql.conf && echo "listen_addresses = ''
unix_socket_directories = '%[1]s'
wal_keep_size = 128MB
archive_mode = on
archive_command = 'touch %[1]s/archived'" >>live/postgresql.auto.conf && touch live/standby.signal`, m.dir))
	m.Cleanup(func() { stop("live") })
	m.run(m.as + "pg_ctl start -D etc -l etc/log && " + m.as + "pg_ctl promote -D live")
	m.run(sql("postgres", "create database shop") + " && " + sql("shop", "create table orders(id int); create unlogged table carts as select 1"))

	stopService := m.follow(client, filepath.Join(m.dir, "live/pg_wal"), m.as+"pg_basebackup -D - -Ft -X none -c fast")
	m.run(sql("shop", "insert into orders select generate_series(1, 300); select pg_switch_wal()"))
	m.run(sql("shop", "insert into orders select generate_series(301, 323)"))
	m.run(sql("shop", "begin; insert into orders values (0); prepare transaction 'open'"))
	nudge := sql("postgres", "select txid_current()")
	good := m.marked(nudge)
	m.run(sql("shop", "rollback prepared 'open'") + " && " + sql("postgres", "drop database shop"))
	m.marked(nudge)
	stopService()
	stop("live")
	m.run("rm -rf live etc archived")

	dir, result := m.restore(good.Second, "it's back")
	m.Cleanup(func() { stop(dir) })
	m.run(result.Command)
	got := m.run(sql("shop", "select count(*), (select count(*) from carts), (select gid from pg_prepared_xacts), current_setting('archive_mode'), "+
		"left(pg_walfile_name(pg_current_wal_lsn()), 8) from orders"))
	if want := "323|0|open|off|00000003"; got != want {
		m.Errorf("the restored server has %s, want %s", got, want)
	}
	stop(dir)

	// The folder of another major version.
	dir, result = m.restore(good.Second, "other")
	must(m, os.WriteFile(filepath.Join(dir, versionName), []byte("12\n"), 0o600))
	before := m.run("find other -type f | sort | xargs cat | cksum")
	m.fails(result.Command, "incompatible with server")
	if m.run("find other -type f | sort | xargs cat | cksum") != before {
		m.Error("a server of another version has changed the folder")
	}
}

func TestMariaDBIsLoadedAsPrinted(t *testing.T) {
	m := newMachine(t, "/usr/bin", "mariadb-binlog")
	testDump(m, dumpServer{
		client: "mariadb", dump: "mariadb-dump --master-data=2",
		install: "mariadb-install-db --no-defaults --skip-test-db --innodb-log-file-size=8M",
		serve:   "mariadbd --no-defaults --log-bin=binlog --server-id=1 --innodb-log-file-size=8M --event-scheduler=ON",
	})
}

// MYSQL_BIN names the folder of MySQL's programs.
func TestMySQLIsLoadedAsPrinted(t *testing.T) {
	testDump(newMachine(t, os.Getenv("MYSQL_BIN"), "mysqld"), dumpServer{
		client: "mysql", dump: "mysqldump --source-data=2 --set-gtid-purged=OFF",
		install: "mysqld --no-defaults --initialize-insecure", serve: "mysqld --no-defaults --mysqlx=OFF --performance-schema=OFF",
	})
}

type dumpServer struct{ client, dump, install, serve string }

func testDump(m *machine, s dumpServer) {
	socket := filepath.Join(m.dir, "socket")
	user := m.run("id -un")
	login := map[string]string{"mysql": "root", "mariadb": user}[s.client]
	must(m, os.WriteFile(filepath.Join(m.dir, ".my.cnf"), []byte("[client]\nuser="+login+"\nsocket="+socket+"\n"), 0o600))
	sql := func(text string) string { return s.client + " -NB -e " + shell.Quote(text) }
	flags := " --user=" + user + " --datadir=" + m.dir + "/"
	m.run(s.install + flags + "empty")
	start := func(name string) (stop func()) {
		m.run("cp -a empty " + name)
		c := exec.Command("sh", "-c", "exec "+s.serve+" --skip-networking --socket="+socket+flags+name)
		must(m, c.Start())
		stop = sync.OnceFunc(func() { c.Process.Signal(syscall.SIGKILL); c.Wait() })
		m.Cleanup(stop)
		m.await("the server", func() bool { _, err := m.try(sql("select 1")); return err == nil })
		return stop
	}

	stop := start("live")
	m.run(sql("create database shop; create table shop.orders(id int primary key auto_increment, note longtext); create user clerk; " +
		"create database clock; create table clock.ticks(n int); insert into clock.ticks values (0); insert into shop.orders(note) values ('base')"))
	stopService := m.follow(s.client+" -NBn", filepath.Join(m.dir, "live"), s.dump+" --all-databases --single-transaction --routines --events --hex-blob")
	m.run(sql("set global max_allowed_packet = 1 << 30"))
	m.run(sql("set binlog_format = row; insert into shop.orders(note) values (repeat('x', 20 << 20)); flush binary logs; " +
		"grant select on shop.* to clerk; insert into shop.orders(note) values ('last')"))
	nudge := sql("update clock.ticks set n = n + 1")
	good := m.marked(nudge)
	m.run(sql("drop database shop"))
	m.marked(nudge)
	stopService()
	dir, result := m.restore(good.Second, "it's back")
	m.fails(result.Command, "This server has tables")
	stop()

	start("new")
	check := read(m.T, dir, checkName)
	other := good.Server
	other.Major = "5.1"
	must(m, os.WriteFile(filepath.Join(dir, checkName), dumpFolder{other}.checkScript(), 0o600))
	m.fails(result.Command, "This log needs a server of "+other.Product.Title()+" 5.1")
	must(m, os.WriteFile(filepath.Join(dir, checkName), []byte(check), 0o600))
	// The last program of the pipe would succeed without any input.
	m.run("mv " + shell.Quote(filepath.Join(dir, dumpName)) + " away")
	m.fails(result.Command, "the load is incomplete")
	m.run("mv away " + shell.Quote(filepath.Join(dir, dumpName)))

	m.run(result.Command)
	got := m.run(s.client + " -NB -u clerk -e 'select count(*), max(length(note)) from shop.orders'")
	if want := fmt.Sprint("3\t", 20<<20); !strings.HasSuffix(got, want) {
		m.Errorf("the restored server has %q, want %q", got, want)
	}
}
