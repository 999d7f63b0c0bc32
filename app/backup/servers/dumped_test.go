//go:build slow

package servers

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/system/inuse"
)

func put(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
		t.Fatal(err)
	}
}

func TestASocketIsTheSameThroughALink(t *testing.T) {
	dir := t.TempDir()
	if os.WriteFile(dir+"/sock", nil, 0o600) != nil || os.Symlink(dir, dir+"/var") != nil {
		t.Skip("no link can be made")
	}
	s := Server{Product: "MySQL", socket: dir + "/sock"}
	for socket, elsewhere := range map[string]bool{"/sock": false, "/var/sock": false, "/other": true} {
		if s.isElsewhere(address{socket: dir + socket}) != elsewhere {
			t.Errorf("%s: want %v", socket, elsewhere)
		}
	}
}

// No command is run, and no name is looked up.
func TestADumpCountsUnlessItNamesAnotherServer(t *testing.T) {
	dir := t.TempDir()
	put(t, dir+"/near.sh", "# pg_dump -h db.example\nDUMP=/usr/bin/pg_dump\n\"$DUMP\" -h \"$1\" shop | ssh db.example 'cat >x'\n")
	put(t, dir+"/far.sh", "HOST=db.example\npg_dump shop \\\n  -h $HOST >/tmp/pg_dump.sql || echo 'pg_dump has failed'\n")
	put(t, dir+"/far.cnf", "[client]\nhost = db.example\n[mysql]\nhost = localhost\n")
	put(t, dir+"/.pg_service.conf", "[near]\nhost=/run\n[far]\nhost=db.example\n")
	t.Setenv("HOME", dir)
	for _, c := range []struct {
		server          Server
		here, elsewhere []string
	}{
		{Server{Product: inuse.PostgreSQL, ports: []string{"5432"}}, []string{
			"pg_dumpall", "pg_dump -h /run -p 5432 shop", "pg_dump postgres:///shop", "pg_dump -d postgresql://anna:x@[::1]:5432/shop",
			"sudo -u postgres pg_dump shop", "ssh db.example true; pg_dump shop", "ssh -p 22 anna@localhost pg_dump shop", "sh near.sh",
			"PGHOST=db.example pg_dump -h localhost", "PGHOST=db.example psql\npg_dump shop", "docker exec db sh -c 'pg_dump shop | gzip'",
			"pg_dump service=near", "pg_dump -h $UNKNOWN", "pg_dump -h db.example a && pg_dump b", "pgbackrest backup", "x=$(pg_dump shop)",
		}, []string{
			"pg_dump -hdb.example", "pg_dump -p 5433", "pg_dump postgres://anna@db.example/shop", "pg_dump 'postgres:///shop?host=db.example'",
			"pg_dump -d 'dbname=shop hostaddr=192.0.2.77'", "export PGHOST=db.example\npg_dump", "env PGPORT=5433 pg_dump", "sh far.sh",
			"ssh -i key db.example 'cd /; pg_dump shop'", "ssh db.example sh near.sh", "sh -c 'pg_dump --host db.example | gzip'",
			"docker -H ssh://db.example exec db pg_dump", "PGSERVICE=far pg_dump", "echo pg_dump", "mysqldump shop",
		}},
		{Server{Product: inuse.MySQL, socket: "/run/a.sock", ports: []string{"3307"}}, []string{
			"mysqldump -psecret shop", "mariadb-dump -h 127.0.0.1 -P 3307", "MYSQL_HOST=db.example mysqldump --protocol=socket --socket=/run/a.sock",
		}, []string{
			"MYSQL_HOST=db.example mysqldump", "mysqldump --defaults-file=far.cnf", "mysqldump -S /run/b.sock", "mysqldump --port=3308",
		}},
		{
			Server{Product: inuse.MongoDB},
			[]string{"mongodump --archive", "mongodump --uri=mongodb://localhost:27018/shop", "mongodump -h rs/db.example:1,localhost:2"},
			[]string{"mongodump --uri mongodb+srv://a:b@db.example/shop", "mongodump --host=rs/db.example:27017"},
		},
		{
			Server{Product: inuse.SQLServer},
			[]string{`sqlcmd -h -1 -S .\EXPRESS`, `"C:\Program Files\sqlcmd.exe" -S tcp:localhost,1433`},
			[]string{`"C:\Program Files\sqlcmd.exe" -S db.example\EXPRESS`, "SQLCMDSERVER=db.example sqlcmd"},
		},
		{
			Server{Product: inuse.Firebird},
			[]string{`gbak -b -pass ab:c C:\shop.fdb stdout`, "gbak -b localhost:shop stdout"},
			[]string{"gbak -b db.example/3050:/shop.fdb stdout", "gbak -b inet://db.example/shop stdout"},
		},
	} {
		for _, text := range slices.Concat(c.here, c.elsewhere) {
			if got := (search{server: c.server, dir: dir}).inText(text); got != slices.Contains(c.here, text) {
				t.Errorf("%q dumps the local %s: %t", text, c.server.Product, got)
			}
		}
	}
}

func TestVariablesOfTheProcessNameAServer(t *testing.T) {
	t.Setenv("PGHOST", "db.example")
	for text, want := range map[string]bool{"pg_dump": false, "pg_dump -h localhost": true, "docker exec db pg_dump": true} {
		if got := (search{server: Server{Product: inuse.PostgreSQL}}).inText(text); got != want {
			t.Errorf("%q dumps the local server: %t", text, got)
		}
	}
}

func FuzzSplitCommands(f *testing.F) {
	for _, text := range []string{"a 'b c' | d \\\n e # f\n", `x="$(a "b")"; c`, "'", `a\`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		length := 0
		for _, words := range splitCommands(text) {
			if len(words) == 0 {
				t.Fatalf("%q has an empty command", text)
			}
			length += len(strings.Join(words, ""))
		}
		if length > len(text) {
			t.Errorf("the words of %q are longer than it", text)
		}
	})
}

func TestAServerIsDumpedWithItsOwnProgram(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	maria, oracle := t.TempDir(), t.TempDir()
	put(t, maria+"/mysqldump", "#!/bin/sh\necho Distrib 10.4.1-MariaDB\n")
	put(t, oracle+"/mysqldump", "#!/bin/sh\necho MySQL Community Server\n")
	for _, c := range []struct {
		maker      maker
		path, want string
	}{
		{mySQL, maria + ":" + oracle, oracle}, {mariaDB, oracle + ":" + maria, maria}, {mySQL, maria, ""}, {mariaDB, oracle, ""},
	} {
		t.Setenv("PATH", c.path)
		s := Server{Product: inuse.MySQL, maker: c.maker}
		s.dumpWith(c.maker.programs())
		s, err := s.Try(t.Context(), maria)
		if (err != nil) != (c.want == "") {
			t.Errorf("%s with %s: %v", c.maker, c.path, err)
		}
		if err == nil && filepath.Dir(s.Command[0]) != c.want {
			t.Errorf("%s is dumped with %s", c.maker, s.Command[0])
		}
	}
}

func TestOnlyAnOrdinaryDumpByMySQLTakesTheLock(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	maria, oracle := t.TempDir()+"/mysqldump", t.TempDir()+"/mysqldump"
	put(t, maria, "#!/bin/sh\necho Distrib 10.4.1-MariaDB\n")
	put(t, oracle, "#!/bin/sh\necho MySQL Community Server\n")
	const ordinary = " --single-transaction shop "
	for command, want := range map[string]bool{
		oracle + ordinary: true, oracle + ordinary + WithoutGTIDs: false, oracle + ordinary + "--source-data=2": false, maria + ordinary: false, "": false,
	} {
		if TakesGlobalLock(t.Context(), strings.Fields(command)) != want {
			t.Errorf("%q takes the lock: %t", command, !want)
		}
	}
}
