//go:build slow

package nights

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"holdfast/testnet"
	"holdfast/testnet/line"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry/compact"
	"holdfast/vault/catalog"
	vaultcheck "holdfast/vault/check"
	"holdfast/vault/clienttest"
)

// rival is a way to back a file up. Its servers are behind a line.
type rival interface {
	backUp(file string) (sent int64)
	// restore brings a night's file back, on a machine without a cache.
	restore(night int, file, target string) (fetched int64)
}

// farAway counts the round trips of a restore. They are long, so that a busy machine adds none.
func farAway(l *line.Line, restore func()) int {
	return l.Measure(line.Shape{RoundTrip: 400 * time.Millisecond}, restore).RoundTrips
}

func hashOf(t testing.TB, path string) [32]byte {
	f, err := os.Open(path)
	check(t, err)
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, f)
	check(t, err)
	return [32]byte(h.Sum(nil))
}

// ours is a vault on five nodes, with the code 2/5.
type ours struct {
	*clienttest.Merchant
	clock   *clienttest.Clock
	setting backuprun.SmallChunks
	ids     []string // by night
}

func newOurs(b testing.TB, nodes *testnet.Network, clock *clienttest.Clock, setting backuprun.SmallChunks) *ours {
	m := clienttest.CreateWith(b, nodes, func(c *vault.CreateOptions) { c.Options.Now, c.Trash = clock.Now, time.Second })
	m.Now = clock.Now
	return &ours{Merchant: m, clock: clock, setting: setting}
}

func startNodes(b testing.TB, l *line.Line, clock *clienttest.Clock) *testnet.Network {
	everywhere := func(string) func() time.Time { return clock.Now }
	return clienttest.StartNetwork(b, testnet.Config{Nodes: 5, Clock: everywhere, Front: func(port int) (int, error) {
		addr, err := l.Front(fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			return 0, err
		}
		_, front, _ := net.SplitHostPort(addr)
		return strconv.Atoi(front)
	}})
}

func (o *ours) backUp(file string) int64 {
	s := o.ReadyToCarry()
	defer s.Close()
	r, err := backuprun.Run(o.T.Context(), s, backuprun.Backup{Paths: []string{file}, SmallChunks: o.setting, Force: true})
	check(o.T, err)
	o.ids = append(o.ids, r.ID())
	return s.Replica.Host.Written()
}

func (o *ours) restore(night int, file, target string) int64 {
	elsewhere := *o.Merchant
	elsewhere.Home.Cache = o.T.TempDir()
	s := elsewhere.Synced()
	defer s.Close()
	snap, err := s.Catalog.Resolve(o.T.Context(), o.ids[night], catalog.Filter{})
	check(o.T, err)
	_, err = s.Restore(o.T.Context(), snap, vault.Restore{Path: filepath.Dir(file), Target: target})
	check(o.T, err)
	return s.Replica.Host.Received()
}

// thin keeps the first night and the last.
func (o *ours) thin() {
	s := o.ReadyToCarry()
	defer s.Close()
	o.Forget(s, o.Owner(), o.ids[1:len(o.ids)-1]...)
}

// compact returns what the nodes store afterwards.
func (o *ours) compact(maxUnused float64) int64 {
	o.clock.Jump(4 * day) // a deleted snapshot keeps its segments until it has left the trash
	ctx, s := o.T.Context(), o.ReadyToCarry()
	defer s.Close()
	plan, err := compact.New(ctx, s, maxUnused)
	check(o.T, err)
	old, err := plan.Run(ctx, s, backuprun.Backup{})
	check(o.T, err)
	if len(old) > 0 {
		o.Forget(s, o.Owner(), old...)
	}
	check(o.T, s.Close())
	s = o.Synced()
	defer s.Close()
	h, err := vaultcheck.Run(ctx, s, vaultcheck.Options{ReadData: 1})
	check(o.T, err)
	return h.Read
}

// restic has one copy, at `rclone serve restic`.
type restic struct {
	b     testing.TB
	line  *line.Line
	url   string
	cache string
	isFar bool // farAway is measuring the line
}

func startRestic(b testing.TB, l *line.Line) *restic {
	free, err := net.Listen("tcp4", "127.0.0.1:0")
	check(b, err)
	addr := free.Addr().String()
	check(b, free.Close())
	server := exec.CommandContext(b.Context(), "rclone", "serve", "restic", "--addr", addr, "--config", os.DevNull, b.TempDir())
	server.Env = []string{"HOME=" + b.TempDir()}
	check(b, server.Start())
	b.Cleanup(func() { _ = server.Wait() }) // the context has ended it
	clienttest.Eventually(b, "rclone answers", func() bool {
		c, err := net.Dial("tcp4", addr)
		return err == nil && c.Close() == nil
	})
	front, err := l.Front(addr)
	check(b, err)
	r := &restic{b: b, line: l, url: "rest:http://" + front + "/", cache: b.TempDir()}
	r.run(r.cache, "init")
	return r
}

func (r *restic) run(cache string, args ...string) line.Count {
	cmd := exec.CommandContext(r.b.Context(), "restic", args...)
	cmd.Env = []string{"RESTIC_PASSWORD=bench", "RESTIC_REPOSITORY=" + r.url, "RESTIC_CACHE_DIR=" + cache, "TMPDIR=" + os.TempDir()}
	if r.isFar {
		run(r.b, cmd)
		return line.Count{}
	}
	return r.line.Measure(line.Shape{}, func() { run(r.b, cmd) })
}

func (r *restic) backUp(file string) int64 { return r.run(r.cache, "backup", "--force", file).Up }

// restore takes only the newest night.
func (r *restic) restore(_ int, file, target string) int64 {
	fetched := r.run(r.b.TempDir(), "restore", "latest", "--target", target).Down
	check(r.b, os.Rename(filepath.Join(target, file), filepath.Join(target, filepath.Base(file))))
	return fetched
}
