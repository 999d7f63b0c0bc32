//go:build slow

package relocate

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/ledger/ledgertest"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
)

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
}

func TestTheFirstCopyHasOnlyShardsAndTheLastOneSkipsThem(t *testing.T) {
	top, old := room(t)
	m := moveOut(old, filepath.Join(top, "new"))
	m.out = false
	unlock, err := nodeconfig.LockFolder(old) // the node runs
	must(t, err)
	must(t, m.run(t))
	must(t, filepath.WalkDir(m.to, func(path string, d fs.DirEntry, err error) error {
		isOwn := slices.Contains([]string{arrivalName, "lock"}, d.Name())
		if !d.IsDir() && !isOwn && !strings.Contains(path, "shards") {
			t.Errorf("the first copy has %s", path)
		}
		return err
	}))
	shard := filepath.Join(m.to, "volume/shards/bb/0")
	first, err := os.Stat(shard)
	must(t, err)
	must(t, os.Link(shard, filepath.Join(top, "keeps the inode")))

	m.out = true
	wantError(t, m.run(t), nodeconfig.ErrRunning)
	must(t, unlock())
	must(t, m.run(t))
	if last, err := os.Stat(shard); err != nil || !os.SameFile(first, last) {
		t.Errorf("a shard was copied twice: %v", err)
	}
}

func TestWhatDiffersFromTheSealedFolderIsRefusedAndMended(t *testing.T) {
	for name, harm := range map[string]func(t *testing.T, dir string){
		"other votes":      func(t *testing.T, dir string) { put(t, "round    9", dir, "volume/ledger.moving/votes") },
		"another log":      func(t *testing.T, dir string) { put(t, "more", dir, "volume/logs/lane/7") },
		"a short shard":    func(t *testing.T, dir string) { put(t, "round", dir, "volume/shards/bb/0") },
		"no book":          func(t *testing.T, dir string) { must(t, os.Remove(filepath.Join(dir, "volume/book.db"))) },
		"no extra volume":  func(t *testing.T, dir string) { must(t, os.RemoveAll(filepath.Join(dir, "disks"))) },
		"a damaged key":    func(t *testing.T, dir string) { put(t, "", dir, "keys.moving/vote.key") },
		"a truncated list": func(t *testing.T, dir string) { must(t, os.Truncate(filepath.Join(dir, manifestName), 200)) },
	} {
		t.Run(name, func(t *testing.T) {
			top, old := room(t)
			m, want := moveOut(old, filepath.Join(top, "new")), promises(t, old)
			must(t, m.run(t))
			harm(t, m.to)
			if wantError(t, open(t.Context(), m.to), ErrDiffers); canRun(m.to) {
				t.Fatal("the copy can run")
			}
			must(t, m.run(t))
			must(t, open(t.Context(), m.to))
			wantPromises(t, m.to, want)
		})
	}
}

func TestANodeMovesAgainAndAgain(t *testing.T) {
	top, dir := room(t)
	want := promises(t, dir)
	for i := range 3 {
		m := moveOut(dir, filepath.Join(top, fmt.Sprint(i)))
		if i == 1 {
			m.volumes = map[string]string{"extra": filepath.Join(top, "second disk")}
		}
		must(t, m.run(t))
		must(t, open(t.Context(), m.to))
		wantPromises(t, m.to, want)
		if exists(top, "second disk") != (i >= 1) || exists(m.to, "disks/extra/volume") == (i == 1) {
			t.Errorf("move %d has put the extra volume elsewhere", i)
		}
		dir = m.to
	}
}

func TestOnlyANodeThatHasMovedIsOpened(t *testing.T) {
	top, old := room(t)
	m := moveOut(old, filepath.Join(top, "new"))
	wantError(t, open(t.Context(), old), ErrNoMove)
	must(t, move{from: old, to: m.to, sender: m.sender, receiver: m.receiver}.run(t))
	wantError(t, open(t.Context(), old), ErrNoMove) // the last step is typed on the wrong machine
	must(t, m.run(t))
	must(t, open(t.Context(), m.to))
	must(t, open(t.Context(), m.to))
}

func TestASealedFolderStaysSealed(t *testing.T) {
	top, old := room(t)
	saved := filepath.Join(top, "saved")
	must(t, os.CopyFS(saved, os.DirFS(filepath.Join(old, "keys"))))
	must(t, moveOut(old, filepath.Join(top, "new")).run(t))
	wantError(t, Cancel(t.Context(), old, false), ErrReleased)
	wantError(t, moveOut(old, filepath.Join(top, "another")).run(t), ErrReleased)
	wantError(t, open(t.Context(), old), identity.ErrMoved)
	_, err := identity.Renew(old, ledgertest.Key("operator"), "shop", ledgertest.Start)
	wantError(t, err, identity.ErrMoved)

	must(t, os.Rename(saved, filepath.Join(old, "keys")))
	_, err = identity.ReadKeys(old)
	wantError(t, err, identity.ErrMoved)
	must(t, os.RemoveAll(filepath.Join(old, "keys")))

	must(t, os.RemoveAll(filepath.Join(top, "new")))
	must(t, Cancel(t.Context(), old, true))
	must(t, moveOut(old, filepath.Join(top, "another")).run(t))
}

func TestAServerThatDiesAfterTheFirstCopyIsReplacedAsAnyOther(t *testing.T) {
	top, old := room(t)
	m := moveOut(old, filepath.Join(top, "new"))
	m.out = false
	must(t, m.run(t))
	for _, name := range []string{"keys", "certificate", "node.toml"} {
		must(t, os.Rename(filepath.Join(old, name), filepath.Join(m.to, name)))
	}
	cert, err := identity.Renew(m.to, ledgertest.Key("operator"), "shop", ledgertest.Start)
	if must(t, err); cert.Serial != 2 || !exists(m.to, "volume/shards/bb/0") {
		t.Errorf("certificate %d, or the shards are gone", cert.Serial)
	}
}

func TestAMoveWritesOnlyToEmptyFolders(t *testing.T) {
	top, old := room(t)
	_, other := room(t)
	put(t, "mine", top, "documents/shards/letter")
	documents := filepath.Join(top, "documents")
	wantError(t, moveOut(old, documents).run(t), ErrOccupied)
	wantError(t, moveOut(old, other).run(t), ErrOccupied)
	m := moveOut(old, filepath.Join(top, "new"))
	for _, path := range []string{documents, m.to, filepath.Join(m.to, "volume")} {
		m.volumes = map[string]string{"extra": path}
		wantError(t, m.run(t), ErrOccupied)
	}
	wantError(t, CheckApart(old, filepath.Join(old, "inside")), ErrOccupied)
	if !canRun(old) || !exists(documents, "shards/letter") || exists(documents, "run") {
		t.Error("a refused move has changed a folder")
	}
	must(t, os.RemoveAll(filepath.Join(top, "disk")))
	wantError(t, moveOut(old, m.to).run(t), nodeconfig.ErrVolumeAway)
}

func TestAShardThatCannotBeReadKeepsNoOtherFileBack(t *testing.T) {
	var wire bytes.Buffer
	s := &Sender{stream: newStream(strings.NewReader(`{"holdfast_move":1}`+"\n"), &wire), buffer: make([]byte, maxChunk)}
	top, old := room(t)
	from, err := readSource(old)
	must(t, err)
	files := []entry{{Volume: "main", Name: "shards/gone", Size: 5}, {Volume: "main", Name: "shards/bb/0", Size: 10}}
	if unread, err := s.sendAll(t.Context(), from, files); unread != 1 || err != nil {
		t.Fatal(unread, err)
	}
	r := receiver{&arrival{dir: filepath.Join(top, "new")}, newStream(&wire, nil), s.buffer, nil}
	put(t, "", r.dir, "volume/shards/bb/other")
	defer r.closeRoots()
	must(t, r.openRoots())
	listed := keysOf(files)
	must(t, r.storeAll(t.Context(), files, listed))
	if !reflect.DeepEqual(listed, keysOf(files[1:])) || !exists(r.dir, "volume/shards/bb/0") {
		t.Errorf("the list has %v", listed)
	}
}

func TestStopEndsANodeWithoutAService(t *testing.T) {
	_, dir := room(t)
	put(t, "", dir, stopName) // of a move that was killed
	unlock, err := nodeconfig.LockFolder(dir)
	must(t, err)
	running, end := UntilAsked(t.Context(), dir)
	defer end()
	if exists(dir, stopName) {
		t.Fatal("an old request still stands")
	}
	context.AfterFunc(running, func() { _ = unlock() })
	limited, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must(t, Stop(limited, dir))
	wantError(t, context.Cause(running), ErrAsked)
}

func TestFitListenLeavesATakenPort(t *testing.T) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	must(t, err)
	taken := fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", l.Addr().(*net.TCPAddr).Port)
	got := FitListen([]string{taken, "/ip4/127.0.0.1/tcp/0"})
	must(t, l.Close())
	if slices.Contains(got, taken) || !slices.Contains(got, "/ip4/127.0.0.1/tcp/0") {
		t.Errorf("got %q", got)
	}
}

func TestAPortAloneKeepsTheOldHosts(t *testing.T) {
	got := KeepHosts([]string{"4800", "127.0.0.2:4801", ":4802"}, []string{"/ip4/127.0.0.1/tcp/4710"})
	if want := []string{"/ip4/127.0.0.1/tcp/4800", "127.0.0.2:4801", "/ip4/127.0.0.1/tcp/4802"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// No machine has the addresses for documentation that stand for the old machine's here.
func TestFitListenGuessesNoAddress(t *testing.T) {
	for _, listen := range [][]string{
		{"/ip4/203.0.113.77/tcp/4710"},
		{"/ip6/2001:db8::77/tcp/4710"},
		{"/ip4/127.0.0.1/tcp/0", "/ip4/203.0.113.77/tcp/4710"},
	} {
		if got := FitListen(listen); len(got) > 0 {
			t.Errorf("%q has become %q", listen, got)
		}
	}
}

func FuzzList(f *testing.F) {
	var seed bytes.Buffer
	must(f, writeList(&seed, true, []entry{{Name: "keys", Dir: true}, {Volume: "main", Name: "ledger/a", Size: 3, Digest: []byte{1}}}))
	f.Add(seed.Bytes())
	f.Add([]byte(`{"whole":true,"entries":1}` + "\n" + `{"name":"../x"}` + "\n"))
	f.Add([]byte(`{"entries":1}` + "\n" + `{"name":"keys/vote.key"}` + "\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		whole, entries, _ := readList(bufio.NewReader(bytes.NewReader(text)))
		for _, e := range entries {
			if !filepath.IsLocal(e.stored()) {
				t.Errorf("%q leaves its volume", e.Name)
			}
			if !whole && e.isStaged() {
				t.Errorf("a first copy has %q", e.Name)
			}
		}
	})
}
