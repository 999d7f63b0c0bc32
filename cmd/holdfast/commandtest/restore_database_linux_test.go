//go:build slow

package commandtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/typed"
	"holdfast/snapshot/dblog"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
)

const (
	binlog   = "binlog.000007"
	baseDump = "-- CHANGE MASTER TO MASTER_LOG_FILE='" + binlog + "', MASTER_LOG_POS=0;\nCREATE DATABASE shop;\n"
)

// logShop sends the log of a MariaDB named orders. No server is needed, since a restore never parses a log.
type logShop struct {
	bucketShop
	store *bucketvault.Store
	last  dblog.Record
	link  dblog.Link
	keys  []string
}

func newLogShop(t testing.TB, c testnet.Config) *logShop {
	s := &logShop{bucketShop: bucketShop{Shop: shoptest.NewOn(t, c)}}
	s.last = dblog.Record{Host: "db", Server: dblog.Server{Product: dblog.MariaDB, Major: "10.11", ID: "1"}, Start: dblog.Position{File: binlog}}
	s.last.Base = dblog.Base{Snapshot: s.base("orders", "orders.sql", baseDump), FirstFile: binlog}
	home, err := cli.Home()
	s.Must(err)
	s.store, err = bucketvault.OpenStore(s.Context(), bucketvault.Config{Home: home, Name: "shop", Writes: true}, tablestore.Config{})
	s.Must(err)
	return s
}

func (s *logShop) base(database, name, content string) (id string) {
	s.Must(os.WriteFile(s.Path(name), []byte(content), 0o600))
	out, _ := s.Run(0, "backup", "--json", "--tag", dblog.Tag(database), "--stdin-name", name, "--from-command", "--", "cat", s.Path(name))
	var summary struct {
		ID string `json:"snapshot_id"`
	}
	lines := strings.Split(strings.TrimSpace(out), "\n")
	s.Must(json.Unmarshal([]byte(lines[len(lines)-1]), &summary))
	return summary.ID
}

func (s *logShop) put(key string, body []byte) {
	put := func() error {
		return bucket.PutMany(s.Context(), s.store, dblog.Bucket("orders"), []bucket.Item{{Key: key, Content: body}})
	}
	err := put()
	if errors.Is(err, table.ErrUnavailable) {
		s.await("a write", func() bool { err = put(); return !errors.Is(err, table.ErrUnavailable) })
	}
	s.Must(err)
}

// send appends to the log. Unless it is zero, the second has the new end as its mark.
func (s *logShop) send(data []byte, second time.Time) {
	r := s.last
	r.Prev, r.Start, r.Data = s.link, r.End(), data
	r.Pieces = []dblog.Piece{{At: r.Start, Length: int64(len(data))}}
	r.First, r.Marks = time.Now().Unix(), nil
	if !second.IsZero() {
		r.First, r.Marks = second.Unix(), []dblog.Position{r.End()}
	}
	if r.Since == 0 {
		r.Since = r.First
	}
	o, err := dblog.Encode(r)
	s.Must(err)
	s.put(o.Key, o.Body)
	s.last, s.link, s.keys = r, o.Link(), append(s.keys, o.Key)
}

// nextSecond returns a second that is later than that of the last record, and has begun.
func (s *logShop) nextSecond() time.Time {
	s.await("the next second", func() bool { return time.Now().Unix() > s.last.First })
	return time.Now().Truncate(time.Second)
}

func (s *logShop) commit() {
	s.await("a commit", func() bool { _, err := s.store.Commit(s.Context()); return err == nil })
}

func (s *logShop) killGateway() {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	_ = s.store.Close(ended) // without a last commit
}

// restores runs a command with --database and a new target, and compares the log that it writes.
func (s *logShop) restores(code exit.Kind, want string, args ...string) (printed string) {
	s.Helper()
	target := filepath.Join(s.TempDir(), "db")
	out, errs := s.Run(code.Code, append(args, "--database", "orders", "--target", target)...)
	if got := s.Read(filepath.Join(target, "log", binlog)); got != want || s.Read(filepath.Join(target, "dump.sql")) != baseDump {
		s.Errorf("%v has restored the log %q, want %q", args, got, want)
	}
	s.Has(errs, "mariadb-binlog --no-defaults --start-position=0")
	return out + errs
}

func TestADatabaseComesBackFromEverySource(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	s := newLogShop(t, testnet.Config{})
	s.base("idle", "idle.tar", "a physical base")
	s.Backup("web", "index.html", []byte("hello"))
	s.send([]byte("a"), s.nextSecond())
	s.commit()
	good := s.nextSecond()
	s.send([]byte("b"), good)
	s.commit()
	usb := t.TempDir()
	s.Run(0, "offsite", "add", usb, "--no-locks")
	s.Run(0, "offsite", "run")
	last := s.nextSecond()
	s.send([]byte("c"), last)
	s.restores(exit.Done, "abc", "restore")
	s.prints(exit.Done, []string{"drill"}, "the log of orders is unbroken from its base to "+typed.FormatTime(last), "the database idle, but no log")
	s.prints(exit.Done, []string{"drill", "--offsite", usb}, "the log of orders is unbroken from its base to "+typed.FormatTime(good))

	// The rogue has the gateway's key, and the device's.
	s.put(s.keys[0], []byte("junk"))
	s.Must(s.store.Update(s.Context(), func(tx table.Tx) error {
		e, err := bucket.Edit(tx, dblog.Bucket("orders"))
		for _, key := range s.keys {
			if err == nil {
				_, err = e.Delete(bucket.Deletion{Key: key})
			}
		}
		return err
	}))
	s.killGateway()
	s.Run(0, "tag", s.last.Base.Snapshot, "--remove", dblog.Tag("orders"))

	at := []string{"--at", typed.FormatTime(good)}
	sources := map[string][]string{
		"nodes": {"recover", "--phrase-file", s.Kit},
		"disks": {"recover", "--phrase-file", s.Kit, "--offline", "--from", s.Net.NodeDir("node-2"), s.Net.NodeDir("node-3"), s.Net.NodeDir("node-4")},
		"copy":  {"recover", "--phrase-file", s.Kit, "--offsite", usb},
		"fetch": {"recover", "--phrase-file", s.Kit, "--offsite", usb, "--copy-to", t.TempDir()},
	}
	for name, source := range sources {
		s.On(name)
		all, end := "abc", last
		if strings.Contains(fmt.Sprint(source), usb) {
			all, end = "ab", good
		}
		s.restores(exit.Done, all, source...)
		s.restores(exit.Done, "ab", append(source[:len(source):len(source)], at...)...)
		s.namesTheDatabaseFirst(source, end)
		s.restoresAllOfOneTime(source, at)
	}

	s.On("nodes")
	after := s.nextSecond()
	s.Has(s.restores(exit.Unread, "abc", "restore", "--at", after.Format(time.TimeOnly)), "the last second before it, "+typed.FormatTime(last))
	s.Has(s.restores(exit.Done, "ab", "restore", "--at", good.Format(time.TimeOnly)), typed.FormatTime(good))
	s.refusesWrongInput(last)
}

func (s *logShop) namesTheDatabaseFirst(source []string, last time.Time) {
	target := s.TempDir()
	out, errs := s.Run(0, append(source[:len(source):len(source)], "--target", target)...)
	s.Has(out, "orders  any second from ", " to "+typed.FormatTime(last), "--database orders --at '"+typed.FormatTime(last)+"' --target DIR", "idle  no second")
	if log, dump := strings.Index(errs, "--database orders"), strings.Index(errs, "orders.sql"); log < 0 || log > dump {
		s.Errorf("the log is not named before the dump:\n%s", errs)
	}
	if strings.Contains(out+errs, "--bucket") {
		s.Errorf("a recovery advises restoring the log's bucket:\n%s%s", out, errs)
	}
	if bases, _ := filepath.Glob(filepath.Join(target, "*", "idle.tar")); len(bases) > 0 {
		s.Error("a recovery has fetched a physical base")
	}
}

// restoresAllOfOneTime wants the database beside the files, and no rewind of its log.
func (s *logShop) restoresAllOfOneTime(source, at []string) {
	s.Helper()
	target := s.TempDir()
	_, errs := s.Run(0, slices.Concat(source, at, []string{"--target", target})...)
	if got := s.Read(filepath.Join(target, "database-orders", "log", binlog)); got != "ab" {
		s.Errorf("%v has restored the log %q", source, got)
	}
	s.Has(errs, "mariadb-binlog --no-defaults --start-position=0", "holdfast setup")
	if strings.Contains(errs, dblog.Bucket("orders")) || strings.Contains(errs, "orders.sql is a dump") {
		s.Errorf("%v names the log's bucket, or says to load its base:\n%s", source, errs)
	}
}

func (s *logShop) refusesWrongInput(last time.Time) {
	target := filepath.Join(s.TempDir(), "db")
	for _, c := range []struct {
		code       exit.Kind
		args, want string
	}{
		{exit.Failed, "--database order", "one of: idle, orders"},
		{exit.Usage, "--database Orders", "no name for a database"},
		{exit.Usage, "--database orders --at noon", "--at"},
		{exit.Usage, "--database orders --at 2099-01-01", "in the future"},
		{exit.Failed, "--database orders --at 3d", "to " + typed.FormatTime(last)},
		{exit.Failed, "--database orders --host other", "from host other"},
		{exit.Usage, "--database orders --delete", "--delete cannot be used"},
		{exit.Usage, "--database orders latest", "takes the place of SNAP"},
		{exit.Done, "--database orders --dry-run", "nothing was written"},
	} {
		s.prints(c.code, append([]string{"restore", "--target", target}, strings.Fields(c.args)...), c.want)
		if _, err := os.Stat(target); err == nil {
			s.Fatalf("%s has made the target", c.args)
		}
	}
	s.prints(exit.Usage, []string{"restore", "--database", "orders", "--target", s.Dir}, "is not empty")
}

// Keep rules thin out the bases, and the log goes on through them.
func TestASecondOutlastsItsOwnBase(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	s := newLogShop(t, testnet.Config{})
	defer s.killGateway()
	kept := s.last.Base.Snapshot
	s.send([]byte("a"), s.nextSecond())
	s.last.Base.Snapshot = strings.Repeat("de1e7ed0", 8)
	last := s.nextSecond()
	s.send([]byte("b"), last)
	s.Has(s.restores(exit.Done, "ab", "restore"), "its base is snapshot "+kept[:8])

	// After a break, no earlier base serves.
	s.link = dblog.Link{}
	s.last = dblog.Record{Host: "new", Server: s.last.Server, Base: s.last.Base, Start: dblog.Position{File: binlog}}
	s.last.First = last.Unix()
	s.send([]byte("c"), s.nextSecond())
	restore := []string{"restore", "--database", "orders", "--target", t.TempDir()}
	s.prints(exit.Failed, restore, "the base of that second is not there")
	s.restores(exit.Done, "ab", "restore", "--host", "db")
	s.On("empty")
	out, _ := s.Run(0, "recover", "--phrase-file", s.Kit)
	if s.Has(out, " to "+typed.FormatTime(last)); strings.Count(out, "any second") != 1 {
		t.Errorf("a recovery names seconds without a base:\n%s", out)
	}
}

func TestAHoleInALogFailsRestoreAndDrill(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	s := newLogShop(t, testnet.Config{})
	defer s.killGateway()
	s.send([]byte("a"), s.nextSecond())
	s.link.Hash[0]++
	s.send([]byte("b"), s.nextSecond())

	target := t.TempDir()
	s.prints(exit.Lost, []string{"restore", "--database", "orders", "--target", target}, "nothing was restored: the log is broken")
	if left, err := os.ReadDir(target); err != nil || len(left) > 0 {
		t.Errorf("the target has %v: %v", left, err)
	}
	s.prints(exit.Lost, []string{"drill"}, "drill FAILED", "the database orders cannot be restored")
}
