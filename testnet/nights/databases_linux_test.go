//go:build slow

package nights

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"holdfast/vault/clienttest"
)

// database is a real one in a folder of its own. Servers listen only on a socket there, and end with the benchmark.
type database struct {
	b          testing.TB
	dir        string
	client     []string // reads SQL
	dump       []string // writes what is backed up; nil if that is the database's own file
	schema     string
	prelude    string // precedes the statements of a day
	salesPerMB int
}

// nobody is the user ID under which root runs the servers, since PostgreSQL refuses to run as root.
const nobody = 65534

func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func run(t testing.TB, cmd *exec.Cmd) {
	t.Helper()
	var said bytes.Buffer
	cmd.Stderr = &said
	if err := cmd.Run(); err != nil {
		t.Fatalf("%v: %v: %s", cmd.Args, err, &said)
	}
}

func (d *database) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(d.b.Context(), args[0], args[1:]...)
	cmd.Dir, cmd.Env = d.dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + d.dir, "PGHOST=" + d.dir, "PGDATABASE=postgres"}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if os.Geteuid() == 0 && d.dump != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return cmd
}

// serve makes a server's files, starts it, and waits until it answers.
func (d *database) serve(create, server []string) {
	var err error
	d.dir, err = os.MkdirTemp("", "database")
	check(d.b, err, os.Chmod(d.dir, 0o777))
	run(d.b, d.command(create...))
	cmd := d.command(server...)
	check(d.b, cmd.Start())
	d.b.Cleanup(func() {
		_ = cmd.Wait() // the context has ended it
		check(d.b, os.RemoveAll(d.dir))
	})
	clienttest.Eventually(d.b, "the server answers", func() bool { return d.command(d.client...).Run() == nil })
}

func startSQLite(b testing.TB) *database {
	return &database{b: b, dir: b.TempDir(), client: []string{"sqlite3", "-bail", "-cmd", "pragma synchronous=off", "-cmd", "pragma cache_size=-500000", "shop"}, schema: schema + indexes, salesPerMB: 2200}
}

func startPostgreSQL(b testing.TB, dump ...string) *database {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if len(found) == 0 {
		b.Skip("needs PostgreSQL")
	}
	bin := found[len(found)-1] + "/"
	d := &database{b: b, client: []string{bin + "psql", "-q", "-v", "ON_ERROR_STOP=1"}, dump: append([]string{bin + "pg_dump"}, dump...), schema: schema, salesPerMB: 3900}
	d.serve([]string{bin + "initdb", "-A", "trust", "--no-sync", "data"},
		[]string{"sh", "-c", "exec " + bin + `postgres -D data -h '' -k "$HOME" -F -B 512MB -c full_page_writes=off`})
	return d
}

func startMariaDB(b testing.TB) *database {
	login := []string{"--no-defaults", "--socket=data/socket", "--user=root"}
	d := &database{
		b: b, client: append([]string{"mariadb"}, login...), schema: "create database shop; use shop;\n" + schema, prelude: "use shop;", salesPerMB: 3600,
		dump: append(append([]string{"mariadb-dump"}, login...), "--single-transaction", "shop"),
	}
	d.serve([]string{"mkdir", "data"}, []string{"sh", "-c", `exec mariadbd --no-defaults --datadir="$HOME/data" --socket="$HOME/data/socket" --skip-networking ` +
		"--skip-grant-tables --innodb-buffer-pool-size=1G --innodb-flush-log-at-trx-commit=0 --innodb-doublewrite=0"})
	return d
}

// execute runs what write writes, in one transaction.
func (d *database) execute(before string, write func(io.Writer)) {
	r, w := io.Pipe()
	defer r.Close()
	go func() {
		buffered := bufio.NewWriter(w)
		fmt.Fprintln(buffered, before+"begin;")
		write(buffered)
		fmt.Fprintln(buffered, "commit;")
		w.CloseWithError(buffered.Flush())
	}()
	cmd := d.command(d.client...)
	cmd.Stdin = r
	run(d.b, cmd)
}

// export returns the file to back up. A dump goes into a folder.
func (d *database) export(dir string) string {
	if d.dump == nil {
		return filepath.Join(d.dir, "shop")
	}
	file, err := os.Create(filepath.Join(dir, "shop"))
	check(d.b, err)
	cmd := d.command(d.dump...)
	cmd.Stdout = file
	run(d.b, cmd)
	check(d.b, file.Close())
	return file.Name()
}
