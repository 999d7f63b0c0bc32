//go:build slow

package relocate

import (
	"bufio"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/system/diskspace"
)

// link connects a sender to a receiver. The sender's end stays open until the test ends or calls hangUp.
func link(t *testing.T, from, to string) (s *Sender, hangUp func()) {
	requests, out, err := os.Pipe()
	must(t, err)
	in, replies, err := os.Pipe()
	must(t, err)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = errors.Join(Receive(t.Context(), to, requests, replies), requests.Close(), replies.Close())
	}()
	hangUp = func() {
		_ = out.Close()
		<-done
		_ = in.Close()
	}
	t.Cleanup(hangUp)
	s, err = Connect(t.Context(), from, nil, in, out)
	must(t, err)
	return s, hangUp
}

func TestAMoveIsFinishedWhileAnEarlierReceiverWaitsOnADeadLine(t *testing.T) {
	top, old := room(t)
	m, want := moveOut(old, filepath.Join(top, "new")), promises(t, old)
	silent, _ := link(t, old, m.to)
	_, err := silent.Copy(t.Context())
	must(t, err)

	must(t, m.run(t))
	must(t, open(t.Context(), m.to))
	wantPromises(t, m.to, want)
	if _, err := silent.Copy(t.Context()); err == nil {
		t.Error("the earlier receiver still takes files")
	}
}

// tap calls a function before each write.
type tap struct {
	wire   *bufio.Writer
	before func(p []byte)
}

func (w tap) Write(p []byte) (int, error) {
	w.before(p)
	n, err := w.wire.Write(p)
	return n, errors.Join(err, w.wire.Flush())
}

func TestAVolumeThatLacksAShardArrivesWithoutItsIndex(t *testing.T) {
	top, old := room(t)
	to := filepath.Join(top, "new")
	s, hangUp := link(t, old, to)
	s.stream = newStream(s.stream.r, tap{s.stream.w, func(p []byte) {
		if bytes.Contains(p, []byte("shards/aa/1")) { // it was listed, and can then not be read
			must(t, os.Remove(filepath.Join(top, "disk/shards/aa/1")))
		}
	}})
	copied, err := s.Finish(t.Context())
	must(t, err)
	hangUp()
	must(t, open(t.Context(), to))
	if copied.Unread != 1 || exists(to, "disks/extra/volume", indexName) || !exists(to, "volume", indexName) {
		t.Errorf("%d shards were left out; only their volume should lack its index", copied.Unread)
	}
}

func TestOtherUsersCanPassThroughTheParentsOfANewVolume(t *testing.T) {
	top, old := room(t)
	m := moveOut(old, filepath.Join(top, "new"))
	m.volumes = map[string]string{"extra": filepath.Join(top, "mount/holdfast/volume")}
	must(t, m.run(t))
	must(t, os.Mkdir(filepath.Join(top, "open"), 0o755))
	for path, like := range map[string]string{"mount/holdfast": "open", "mount/holdfast/volume": "disk"} {
		got, err := os.Stat(filepath.Join(top, path))
		must(t, err)
		want, err := os.Stat(filepath.Join(top, like))
		if must(t, err); got.Mode() != want.Mode() {
			t.Errorf("%s has the mode %v, want %v", path, got.Mode(), want.Mode())
		}
	}
}

func TestTheFirstCopyNeedsTheRoomForTheLast(t *testing.T) {
	top, old := room(t)
	log := filepath.Join(old, "volume/logs/lane/0")
	must(t, os.Truncate(log, diskspace.Free(top)+1<<34)) // it is sparse
	m := moveOut(old, filepath.Join(top, "new"))
	m.out = false
	wantError(t, m.run(t), ErrNoRoom)
}
