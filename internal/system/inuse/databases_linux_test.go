package inuse

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func put(t *testing.T, dir string, files map[string]string) {
	for name, content := range files {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
}

func page(start string) string { return start + strings.Repeat("x", 512-len(start)) }

// run starts a shell under a program's name, which works in a folder and keeps some files open until it is stopped.
func run(t *testing.T, program, dir string, open ...string) (stop func()) {
	link := filepath.Join(t.TempDir(), program)
	must(t, os.Symlink("/bin/sh", link))
	c := exec.Command(link, "-c", "echo ready; read end")
	c.Dir = dir
	for _, name := range open {
		f, err := os.Open(filepath.Join(dir, name))
		must(t, err)
		defer f.Close()
		c.ExtraFiles = append(c.ExtraFiles, f)
	}
	in, err := c.StdinPipe()
	must(t, err)
	out, err := c.StdoutPipe()
	must(t, err)
	must(t, c.Start())
	stop = func() { in.Close(); c.Wait() }
	t.Cleanup(stop)
	_, err = bufio.NewReader(out).ReadString('\n')
	must(t, err)
	return stop
}

func TestDatabasesAreFoundWhileTheirProgramsRun(t *testing.T) {
	dir := t.TempDir()
	put(t, dir, map[string]string{
		"pg/postmaster.pid": "1\n" + dir + "/pg\n", "wal/segment": "", "my/ibtmp1": "", "copy/ibtmp1": "", "spaces/big.ibd": "", "error.log": page(""),
		"mongo/mongod.lock": "", "ms/master.mdf": "", "shop.fdb": "", "till.db": page("SQLite format 3\x00"), "closed.db": page("SQLite format 3\x00"),
		"secret.db": page(""), "secret.db-wal": "",
	})
	must(t, os.Symlink(dir+"/wal", dir+"/pg/pg_wal"))
	stops := []func(){
		run(t, "postgres", dir+"/pg"), run(t, "mariadbd", dir, "my/ibtmp1", "spaces/big.ibd", "error.log"), run(t, "mongod", dir, "mongo/mongod.lock"),
		run(t, "sqlservr", dir, "ms/master.mdf"), run(t, "firebird", dir, "shop.fdb"), run(t, "till", dir, "till.db", "secret.db", "copy/ibtmp1"),
	}
	want := map[string]string{
		"pg/base/1/new": "postgres pg", "wal/segment": "postgres wal", "my/shop/orders.ibd": "mariadbd my", "spaces/big.ibd": "mariadbd spaces/big.ibd",
		"mongo/new": "mongod mongo", "ms/shop.mdf": "sqlservr ms", "shop.fdb": "firebird shop.fdb",
		"till.db": "till till.db", "till.db-wal": "till till.db", "secret.db": "till secret.db",
		"error.log": "", "closed.db": "", "copy/ibtmp1": "", "spaces/other": "", "index.php": "",
	}
	running := NewFinder()
	for path, want := range want {
		db, _ := running.Of(filepath.Join(dir, path))
		if got := strings.TrimSpace(db.Name + " " + strings.TrimPrefix(db.Path, dir+"/")); got != want {
			t.Errorf("%s: %q, want %q", path, got, want)
		}
	}
	for _, stop := range stops {
		stop()
	}
	stopped := NewFinder()
	for path := range want {
		if db, found := stopped.Of(filepath.Join(dir, path)); found {
			t.Errorf("%s is still in use: %+v", path, db)
		}
	}
}

// A lock shows a program that this user cannot examine. The look must not end a lock of this process.
func TestALockShowsADatabaseAndIsKept(t *testing.T) {
	dir := t.TempDir()
	put(t, dir, map[string]string{"my/ibtmp1": "", "my/ibdata1": "", "till.db": page("SQLite format 3\x00")})
	defer CloseIdle()
	for name, product := range map[string]string{"my/ibdata1": MySQL, "till.db": SQLite} {
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_RDWR, 0)
		must(t, err)
		defer f.Close()
		must(t, unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_RDLCK, Start: 1 << 30, Len: 1}))
		blind := &Finder{running: func() processes { return processes{} }, byFolder: map[string]Database{}}
		if db, _ := blind.Of(f.Name()); db.Product != product || db.PID != os.Getpid() || !IsLocked(f) {
			t.Errorf("%s: %+v; still locked: %v", name, db, IsLocked(f))
		}
	}
}

func TestDeletedDatabasesAreStillInUse(t *testing.T) {
	dir := t.TempDir()
	put(t, dir, map[string]string{
		"pg/postmaster.pid": "", "emptied/pg_wal/1": "", "my/ibtmp1": "", "spaces/big.ibd": "", "app/error.log": page(""),
		"app/till.db": page("SQLite format 3\x00"), "app/secret.db": page(""), "app/secret.db-wal": "", "logs/old": "",
	})
	run(t, "postgres", dir+"/pg")
	run(t, "postgres", dir+"/emptied", "pg_wal/1")
	run(t, "mariadbd", dir, "my/ibtmp1", "my", "spaces/big.ibd")
	stop := run(t, "till", dir, "app/till.db", "app/secret.db", "app/secret.db-wal", "app/error.log", "logs/old")
	for _, name := range []string{"pg", "emptied/pg_wal", "my", "spaces", "app", "logs"} {
		must(t, os.RemoveAll(filepath.Join(dir, name)))
	}
	running := NewFinder()
	for path, want := range map[string]string{
		"pg/base/1": PostgreSQL, "emptied/base/1": PostgreSQL, "my/shop/orders.frm": MySQL, "spaces/big.ibd": MySQL,
		"app/till.db": SQLite, "app/till.db-wal": SQLite, "app/secret.db": SQLite, "app/error.log": "", "app/other.db": "", "till.db": "",
	} {
		if db, found := running.Of(filepath.Join(dir, path)); db.Product != want || db.Deleted != found {
			t.Errorf("%s: %+v, want %q", path, db, want)
		}
	}
	for path, want := range map[string]bool{"app": true, "pg": true, "logs": false, "ap": false} {
		if _, found := running.DeletedIn(filepath.Join(dir, path)); found != want {
			t.Errorf("a deleted database in %s: %v", path, found)
		}
	}
	stop()
	if db, found := NewFinder().DeletedIn(dir + "/app"); found {
		t.Errorf("after its program has ended: %+v", db)
	}
}
