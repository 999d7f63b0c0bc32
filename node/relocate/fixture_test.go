//go:build slow

package relocate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/ledger/ledgertest"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func put(t testing.TB, text string, path ...string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(filepath.Join(path...)), 0o700))
	must(t, os.WriteFile(filepath.Join(path...), []byte(text), 0o600))
}

// room is a folder with a node in "old", whose extra volume is "disk".
func room(t testing.TB) (top, old string) {
	top = t.TempDir()
	return top, nodeIn(t, top)
}

func nodeIn(t testing.TB, top string) string {
	old := filepath.Join(top, "old")
	config := nodeconfig.Config{Network: "test-net", Zone: "z", Listen: []string{"/ip4/127.0.0.1/tcp/0"}, Capacity: 1 << 30, Admin: nodeconfig.DefaultAdmin}
	extra := disk.Marker{Volume: disk.VolumeID{1}}
	config.Volumes = []nodeconfig.VolumeConfig{{Name: "extra", Path: filepath.Join(top, "disk"), Capacity: 1 << 30, ID: fmt.Sprintf("%x", extra.Volume[:])}}
	cert, err := identity.Init(identity.InitConfig{Dir: old, Config: config, Operator: ledgertest.Key("operator"), OperatorName: "shop", Now: ledgertest.Start})
	must(t, err)
	extra.Node, extra.Vote, extra.Created = cert.Node, cert.Vote, 1
	must(t, disk.Create(config.Volumes[0].Path, extra))
	put(t, "a shard on the extra volume", top, "disk/shards/aa/1")
	serve(t, old, 0)
	return old
}

// serve changes a folder as a node does that votes, appends, stores and erases.
func serve(t testing.TB, dir string, round int) {
	text := fmt.Sprintf("round %4d", round) // the size stays the same
	put(t, text, dir, "volume/ledger/votes")
	put(t, text, dir, "volume/book.db")
	for _, folder := range []string{"volume/ledger/vault", "volume/logs/lane", "volume/shards/bb", "notes"} {
		must(t, os.RemoveAll(filepath.Join(dir, folder, fmt.Sprint(round-1))))
		put(t, text, dir, folder, fmt.Sprint(round))
	}
}

// promises returns all that a node must take along, by its name.
func promises(t testing.TB, dir string) map[string]string {
	config, err := nodeconfig.ReadConfig(dir)
	must(t, err)
	all := map[string]string{}
	for name, top := range map[string]string{"main": filepath.Join(dir, "volume"), "extra": config.Volumes[0].Path, "notes": filepath.Join(dir, "notes")} {
		must(t, filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := os.ReadFile(path)
			all[name+strings.TrimPrefix(path, top)] = string(text)
			return err
		}))
	}
	return all
}

func wantPromises(t testing.TB, dir string, want map[string]string) {
	t.Helper()
	if got := promises(t, dir); !maps.Equal(got, want) {
		t.Fatalf("%s has\n%q, want\n%q", dir, got, want)
	}
}

// canRun judges as a program does that knows nothing of moves.
func canRun(dir string) bool {
	_, noConfig := nodeconfig.ReadConfig(dir)
	_, _, noKey := identity.ReadKeyFile(filepath.Join(dir, "keys/vote.key"), identity.VoteKey)
	return noConfig == nil && noKey == nil
}

var errCrash = errors.New("crash")

// mortal is the context of a process that dies before one of its steps. It is also its end of the stream, which dies
// in the middle of a write.
type mortal struct {
	context.Context
	left *atomic.Int64
	w    io.Writer
}

const never = 1 << 40

func diesAfter(steps int64) mortal {
	m := mortal{Context: context.Background(), left: new(atomic.Int64)}
	m.left.Store(steps)
	return m
}

func (m mortal) Err() error {
	if m.left.Add(-1) < 0 {
		return errCrash
	}
	return nil
}

func (m mortal) Write(p []byte) (int, error) {
	if m.left.Load() < 0 {
		return 0, errCrash
	}
	if err := m.Err(); err != nil {
		n, _ := m.w.Write(p[:len(p)/2])
		return n, errors.Join(err, m.w.(io.Closer).Close())
	}
	return m.w.Write(p)
}

// move is one command on the old machine.
type move struct {
	from, to         string
	out              bool
	volumes          map[string]string
	sender, receiver mortal
}

func moveOut(from, to string) move {
	return move{from: from, to: to, out: true, sender: diesAfter(never), receiver: diesAfter(never)}
}

func (m move) run(t testing.TB) error {
	requests, out, err := os.Pipe()
	must(t, err)
	in, replies, err := os.Pipe()
	must(t, err)
	m.sender.w, m.receiver.w = out, replies
	done := make(chan error)
	go func() {
		done <- errors.Join(Receive(m.receiver, m.to, requests, m.receiver), requests.Close(), replies.Close())
	}()
	defer func() { _ = errors.Join(out.Close(), <-done, in.Close()) }()
	s, err := Connect(m.sender, m.from, m.volumes, in, m.sender)
	if err == nil {
		_, err = s.Copy(m.sender)
	}
	if err == nil && m.out {
		err = s.Check(m.sender)
	}
	if err == nil && m.out {
		_, err = s.Finish(m.sender)
	}
	return err
}

func open(ctx context.Context, dir string) error {
	return Open(ctx, dir, func(*nodeconfig.Config) error { return nil })
}
