package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ncruces/go-sqlite3"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/system/linkguard"
)

// localUser is the user who plants links.
const localUser = 12345

// A linkRow is one command line, and the path that is a link while it runs. The link leads into a folder of root's,
// to what had that path before. If nothing had it, the link dangles, or leads to an empty folder if the path ends
// with a slash. A * in the path must match one name.
type linkRow struct{ link, line string }

// TestRootFollowsNoPlantedLink runs each command as root, with a link of another user's in its way.
// Nothing behind the link may change. A command that needs the path must fail and name the link.
func TestRootFollowsNoPlantedLink(t *testing.T) {
	t.Run("backups", func(t *testing.T) {
		m := newOwnersMachine(t)
		m.refuses([]linkRow{
			{"home", "backup shop"},
			{"home", "drill install --scheduler cron"},
			{"home/vaults/shop/lock", "backup shop"},
			{"home/drills/", "drill"},
			{"home/vaults/shop/s3-keys.toml", "s3 key add second"},
			{"access.log", "serve s3 --listen 127.0.0.1:0 --access-log access.log"},
			{"disk2/", "store add disk2"},
			{"disk", "backup shop"},
		})
		m.database("shop/sales.db")
		m.survives([]linkRow{
			{"cache", "backup shop"},
			{"cache/*/index.db", "backup shop"},
			{"cache/*/databases/", "backup shop"},
			{"home/jobs/shop", "run"},
			{"home/addresses.lock", "snapshots"},
		})
	})
	t.Run("restores", func(t *testing.T) {
		m := newOwnersMachine(t)
		m.write("config", "in no backup")
		m.refuses([]linkRow{
			{"out/", "restore latest:{}/shop --target out"},
			{"out/", "restore latest:{}/shop/orders --target out/orders"},
			{"out/", "dump latest:{}/shop/orders --target out/orders"},
		})
		m.survives([]linkRow{
			{"config", "restore latest:{}/shop/orders --target config --overwrite always"},
			{"config", "dump latest:{}/shop/orders --target config --overwrite"},
		})
		m.write("srv/site/index", "welcome")
		m.must("backup srv/site")
		m.check(os.RemoveAll(m.path("srv/site")))
		m.refusesWith("a link could lead elsewhere", []linkRow{
			{"srv", "recover --offline --from disk --phrase-file kit --target recovered --put-back {}/srv/site"},
		})
	})
	t.Run("copies", func(t *testing.T) {
		m := newOwnersMachine(t)
		m.must("offsite add copy --no-locks --no-copy")
		m.refuses([]linkRow{
			{"copy", "offsite run"},
			{"usb/", "offsite add usb --no-locks"},
			{"friends/", "offsite keep friends --offer 1GB --no-service --router off --listen 127.0.0.1:4711 --announce 127.0.0.1:4711"},
			{"out/", "recover --offline --from disk --phrase-file kit --copy-to out/copied --target recovered"},
		})
	})
	t.Run("node", func(t *testing.T) {
		m := newOperatorsMachine(t)
		m.refuses([]linkRow{
			{"node", "node pause --until 6h"},
			{"node/run", "node pause --until 6h"},
			{"node/run", "node run"},
			{"node/node.toml", "node hostname localhost"},
			{"node/node.toml", "node mail --off"},
			{"node/disk2/", "node volume add node/disk2 --size 100MB"},
			{"out/", "node request --out out/request"},
			{"fresh/", "node init --dir fresh --operator home/operator.key --network acme --capacity 100MB --zone a --listen 127.0.0.1:4712 --router off"},
			{"node/volume/tmp", "node doctor"},
		})
		m.survives([]linkRow{{"node/volume", "node run"}, {"node/volume/index.db", "node run"}}) // it pauses the volume
		m.write("node/notes", "only for root")
		m.refuses([]linkRow{{"node/notes", "node move --to {}/moved --out"}})
		m.check(os.Remove(m.path("node/notes")))
		m.refuses([]linkRow{
			{"node/volume", "node move --to {}/moved --out"},
			{"new/", "node move --to {}/new/node --out"},
		})
	})
}

// TestRootFollowsOrdinaryLinks has the links that root has made, and a user's links to that user's own folders.
func TestRootFollowsOrdinaryLinks(t *testing.T) {
	t.Run("backups", func(t *testing.T) {
		m := newOwnersMachine(t)
		for _, uid := range []int{0, localUser} {
			m.follows(uid, uid, []linkRow{{"home", "backup shop"}, {"cache", "backup shop"}, {"disk", "backup shop"}})
		}
		m.follows(localUser, localUser, []linkRow{ // as a deploy user's
			{"current/", "restore latest:{}/shop --target current"},
			{"current/", "restore latest:{}/shop/orders --target current/orders"},
		})
		m.follows(localUser, 0, []linkRow{{"shop", "backup shop/"}}) // what is only read is not judged
	})
	t.Run("copies", func(t *testing.T) {
		m := newOwnersMachine(t)
		m.must("offsite add copy --no-locks --no-copy")
		m.follows(localUser, localUser, []linkRow{{"copy", "offsite run"}})
		m.follows(localUser, 0, []linkRow{
			{"disk", "recover --offline --from disk --phrase-file kit --target from-disk"},
			{"copy", "recover --offsite copy --phrase-file kit --target from-copy"},
		})
	})
	t.Run("node", func(t *testing.T) {
		m := newOperatorsMachine(t)
		for _, uid := range []int{0, localUser} {
			m.follows(uid, localUser, []linkRow{{"node/volume", "node move --to {}/moved"}})
		}
		for _, uid := range []int{0, localUser} {
			m.follows(uid, localUser, []linkRow{
				{"node", "node pause --until 6h"},
				{"node/volume", "node run"},
				{fmt.Sprintf("node/disk%d/", uid), fmt.Sprintf("node volume add node/disk%d --size 100MB", uid)},
			})
		}
	})
}

// A linkMachine is a folder in which root runs commands.
type linkMachine struct {
	*testing.T
	dir      string
	hasStore bool
}

func newLinkMachine(t *testing.T) *linkMachine {
	effort.Slow(t)
	race.Skip(t, "starts the program dozens of times")
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	t.Parallel()
	m := &linkMachine{T: t, dir: t.TempDir()}
	m.write("bin/crontab", "#!/bin/sh\n") // the machine's own table stays as it is
	return m
}

func newOwnersMachine(t *testing.T) *linkMachine {
	m := newLinkMachine(t)
	m.hasStore = true
	t.Cleanup(m.stopStore)
	m.write("shop/orders", "bread")
	m.must("setup shop --store disk --kit kit --yes --no-schedule --no-notify --no-dumps")
	m.must("s3 key add first")
	m.stopStore()
	return m
}

// newOperatorsMachine has a node that belongs to a service's user, as with the Debian package.
func newOperatorsMachine(t *testing.T) *linkMachine {
	m := newLinkMachine(t)
	m.must("network create acme --name s1 --offer 100MB --listen /ip4/127.0.0.1/tcp/0 --router off --no-service")
	m.check(filepath.WalkDir(m.path("node"), func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, localUser, localUser))
	}))
	return m
}

func (m *linkMachine) check(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

func (m *linkMachine) path(name string) string { return filepath.Join(m.dir, name) }

func (m *linkMachine) write(name, content string) {
	m.check(os.MkdirAll(filepath.Dir(m.path(name)), 0o755))
	m.check(os.WriteFile(m.path(name), []byte(content), 0o755))
}

// database leaves an SQLite database open, so that a backup copies it into the cache.
func (m *linkMachine) database(name string) {
	db, err := sqlite3.Open(m.path(name))
	m.check(err)
	m.Cleanup(func() { m.check(db.Close()) })
	m.check(db.Exec("PRAGMA journal_mode = wal; CREATE TABLE sales (price); INSERT INTO sales VALUES (3)"))
}

// run runs a command line, in which {} stands for the machine's folder. It stops a node as soon as that has started.
func (m *linkMachine) run(line string) (string, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(m.Context()), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "holdfast", strings.Fields(strings.ReplaceAll(line, "{}", m.dir))...)
	cmd.Dir, cmd.Env = m.dir, append(os.Environ(), "HOME="+m.dir, "HOLDFAST_HOME="+m.path("home"), "HOLDFAST_CACHE="+m.path("cache"),
		"HOLDFAST_GRACE=off", "HOLDFAST_NODE="+m.path("node"), "PATH="+m.path("bin")+":"+os.Getenv("PATH"))
	said := &stopWhenRunning{cmd: cmd}
	cmd.Stdout, cmd.Stderr = said, said
	err := cmd.Run()
	return said.text.String(), err
}

type stopWhenRunning struct {
	cmd     *exec.Cmd
	text    strings.Builder
	stopped bool
}

func (s *stopWhenRunning) Write(p []byte) (int, error) {
	s.text.Write(p)
	if s.stopped || !strings.Contains(s.text.String(), "node starts") {
		return len(p), nil
	}
	s.stopped = true
	return len(p), s.cmd.Process.Signal(syscall.SIGTERM)
}

func (m *linkMachine) must(line string) {
	m.Helper()
	if said, err := m.run(line); err != nil {
		m.Fatalf("holdfast %s: %v\n%s", line, err, said)
	}
}

func (m *linkMachine) stopStore() {
	if m.hasStore {
		m.must("store stop")
	}
}

// plant makes a row's link, and returns where it leads. Undo puts back what had its path.
func (m *linkMachine) plant(name string, linkOwner, targetOwner int) (target string, undo func()) {
	link := m.path(name)
	if start, rest, found := strings.Cut(link, "*"); found {
		matches, err := filepath.Glob(start + "*")
		if err != nil || len(matches) != 1 {
			m.Fatalf("%s matches %v: %v", name, matches, err)
		}
		link = matches[0] + rest
	}
	target = filepath.Join(m.TempDir(), "target")
	before, missing := os.Lstat(link)
	if missing == nil {
		m.check(errors.Join(os.Rename(link, target), os.Chown(target, targetOwner, -1)))
	} else if strings.HasSuffix(name, "/") {
		m.check(errors.Join(os.Mkdir(target, 0o755), os.Chown(target, targetOwner, -1)))
	}
	m.check(errors.Join(os.Symlink(target, link), os.Lchown(link, linkOwner, -1)))
	return target, func() {
		m.check(os.RemoveAll(link))
		if missing == nil {
			m.check(errors.Join(os.Rename(target, link), os.Chown(link, int(before.Sys().(*syscall.Stat_t).Uid), -1)))
		}
	}
}

// state describes everything below a folder.
func (m *linkMachine) state(top string) map[string]string {
	all := map[string]string{}
	m.check(filepath.WalkDir(top, func(path string, e fs.DirEntry, err error) error {
		m.check(err)
		info, err := e.Info()
		m.check(err)
		var content []byte
		if info.Mode().IsRegular() {
			content, err = os.ReadFile(path)
		}
		all[path] = fmt.Sprintf("%v %d %v %x", info.Mode(), info.Sys().(*syscall.Stat_t).Uid, info.ModTime(), sha256.Sum256(content))
		return err
	}))
	return all
}

// attack runs a row with a link of the local user's, and checks that nothing behind it has changed.
func (m *linkMachine) attack(row linkRow) (said string, failed error) {
	target, undo := m.plant(row.link, localUser, 0)
	before := m.state(filepath.Dir(target))
	said, failed = m.run(row.line)
	after := m.state(filepath.Dir(target))
	undo()
	m.stopStore()
	m.Logf("%s is a link: holdfast %s: %v\n%s", row.link, row.line, failed, said)
	if !maps.Equal(before, after) {
		maps.DeleteFunc(after, func(path, now string) bool { return before[path] == now })
		m.Errorf("holdfast %s has written through the link %s: %v", row.line, row.link, after)
	}
	return strings.Join(strings.Fields(said), " "), failed
}

func (m *linkMachine) refuses(rows []linkRow) { m.refusesWith(linkguard.ErrForeignLink.Error(), rows) }

func (m *linkMachine) refusesWith(reason string, rows []linkRow) {
	for _, row := range rows {
		if said, failed := m.attack(row); failed == nil || !strings.Contains(said, reason) {
			m.Errorf("holdfast %s does not refuse the link %s", row.line, row.link)
		}
	}
}

// survives is for the commands that do without the path, or that replace the link.
func (m *linkMachine) survives(rows []linkRow) {
	for _, row := range rows {
		if _, failed := m.attack(row); failed != nil {
			m.Errorf("holdfast %s fails because of the link %s", row.line, row.link)
		}
	}
}

// follows expects each command to work, with these owners of the link and of the folder that it leads to.
func (m *linkMachine) follows(linkOwner, targetOwner int, rows []linkRow) {
	for _, row := range rows {
		_, undo := m.plant(row.link, linkOwner, targetOwner)
		said, err := m.run(row.line)
		m.stopStore()
		undo()
		if err != nil || strings.Contains(said, "the link ") {
			m.Errorf("%s is a link of user %d: holdfast %s: %v\n%s", row.link, linkOwner, row.line, err, said)
		}
	}
}
