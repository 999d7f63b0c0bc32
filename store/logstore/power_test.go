package logstore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/logs"
	"holdfast/store/storetest"
)

var theVolume = disk.VolumeID{1}

// story is a store on a disk whose power is cut at every step, and what the store has promised.
type story struct {
	*fixture
	disk     *powercut.Disk
	volume   *disk.Disk
	promises []promise
}

// promise is checked after every cut from its step on.
type promise struct {
	from  powercut.Step
	check func()
}

func newStory(t *testing.T) *story {
	d := powercut.New(t)
	s := &story{fixture: &fixture{t: t, dir: filepath.Join(d.Dir, "logs")}, disk: d}
	err := disk.Create(s.volumeDir(), disk.Marker{Volume: theVolume, Node: giver, Vote: giver})
	must(t, err)
	d.FlushAll()
	s.start()
	return s
}

func (s *story) volumeDir() string { return filepath.Join(s.disk.Dir, "volume") }

func (s *story) start() {
	var err error
	s.volume, err = disk.Open(s.t.Context(), disk.Config{Dir: s.volumeDir(), Volume: theVolume, Capacity: 1 << 30})
	must(s.t, err)
	s.shelf = s.volume
	s.reopen()
}

func (s *story) promise(check func()) {
	s.promises = append(s.promises, promise{s.disk.Now(), check})
}

func (s *story) promiseLog(n logs.Name, text string) {
	s.promise(func() {
		if got, err := s.read(n); err != nil || !strings.HasPrefix(got, text) {
			s.t.Errorf("log %v has %d bytes, and lacks some of the %d that were acknowledged: %v", n, len(got), len(text), err)
		}
	})
}

// grow appends the part of a log's text that begins at an offset.
func (s *story) grow(n logs.Name, offset int, text string) {
	must(s.t, s.add(n, offset, text[offset:]))
	s.promiseLog(n, text)
}

// closeLog makes a shard of a log, as a node does.
func (s *story) closeLog(ctx context.Context, n logs.Name, text string) Closing {
	g, err := storetest.SegmentOf(mirror, []byte(text+theSuffix))
	must(s.t, err)
	must(s.t, g.Put(ctx, s.shelf, theVault, 0))
	c := Closing{n, g.Key(theVault, 0)}
	must(s.t, s.Close(c, int64(len(text))))
	return c
}

func (s *story) promiseShard(c Closing, text string) {
	s.promise(func() {
		if got, err := storetest.ReadAll(s.t.Context(), s.shelf, c.Shard); err != nil || string(got) != text+theSuffix {
			s.t.Errorf("the shard of log %v is lost: %v", c.Log, err)
		}
		if !slices.Contains(s.Closings(), c) {
			s.t.Errorf("log %v is open again", c.Log)
		}
	})
}

// cutEverywhere also checks the guard, before the restart can tidy anything.
func (s *story) cutEverywhere() {
	must(s.t, s.volume.Close())
	s.disk.EachCut(s.t, func(cut powercut.Cut) {
		files, _ := os.ReadDir(s.folder())
		for _, f := range files {
			if _, layout, _ := logs.ParseFileName(theLane, f.Name()); layout.Gap > 0 && !s.isGuarded() {
				s.t.Errorf("an older program would overlook %s", f.Name())
			}
		}
		s.start()
		defer s.volume.Close()
		for _, p := range s.promises {
			if cut.Step >= p.from {
				p.check()
			}
		}
	})
}

func TestPowerCutKeepsAppends(t *testing.T) {
	s := newStory(t)
	s.grow(logNumber(1), 0, "first")
	s.grow(logNumber(1), 5, "first and more")
	s.grow(logNumber(2), 0, strings.Repeat("second", 400))
	s.grow(logNumber(2), 2400, strings.Repeat("second", bulkFrom/5))
	s.cutEverywhere()
}

// A killed node has written a log and a fence, and flushed nothing. Its successor acknowledges their repetition.
func TestPowerCutKeepsWhatAKilledNodeLeft(t *testing.T) {
	s := newStory(t)
	must(t, os.MkdirAll(s.folder(), 0o700))
	must(t, os.WriteFile(filepath.Join(s.folder(), logNumber(1).String()), []byte("first"), 0o600))
	s.reopen()
	s.grow(logNumber(1), 0, "first")
	must(t, touch(filepath.Join(s.folder(), numberName(fencePrefix, 3))))
	s.reopen()
	s.fence(3, 0)
	s.cutEverywhere()
}

func (s *story) fence(epoch, generation uint64) {
	must(s.t, s.Fence(theVault, Fence{Lane: theLane, Epoch: epoch, Generation: generation, Enrolled: true}))
	s.promise(func() {
		if err := s.add(logs.Name{Lane: theLane, Epoch: epoch, Number: 9}, 0, "late"); !errors.Is(err, logs.ErrFenced) {
			s.t.Errorf("an append of the fenced epoch %d: %v", epoch, err)
		}
		if generation == 0 {
			return
		}
		if err := s.Fence(theVault, Fence{Lane: theLane, Generation: generation - 1}); !errors.Is(err, logs.ErrFenced) {
			s.t.Errorf("an order from before generation %d: %v", generation, err)
		}
	})
}

func TestPowerCutKeepsFences(t *testing.T) {
	s := newStory(t)
	s.fence(1, 0)
	s.fence(2, 5)
	s.fence(4, 6)
	s.cutEverywhere()
}

func TestPowerCutKeepsAnEpochAbandoned(t *testing.T) {
	s := newStory(t)
	s.grow(logNumber(1), 0, "record")
	_, _, err := s.Abandon(theVault, s.Tails(theVault)[0])
	must(t, err)
	s.promises = append(s.promises, promise{s.disk.Now(), func() {
		if err := s.add(logNumber(2), 0, "more"); !errors.Is(err, logs.ErrLeaving) {
			t.Error("an append in an abandoned epoch:", err)
		}
	}})
	s.cutEverywhere()
}

func TestPowerCutKeepsAHandedOverLog(t *testing.T) {
	s, text := newStory(t), strings.Repeat("a copy", 300)
	begun := s.disk.Now()
	n, err := s.take(logNumber(1), text)
	must(t, err)
	s.promiseLog(n, text)
	s.promises = append(s.promises, promise{begun, func() {
		if !s.Has(theVault, n) {
			return
		}
		if got, _ := s.read(n); got != text || s.vaults[theVault].given[giver].Files != 1 {
			t.Error("the copy is torn, or counts against no operator")
		}
	}})
	s.cutEverywhere()
}

func TestPowerCutKeepsALogThatIsCopiedIntoAShard(t *testing.T) {
	s := newStory(t)
	for number, text := range []string{"it is shed first", "it is covered at once"} {
		s.grow(logNumber(number+1), 0, text)
		c := s.closeLog(t.Context(), logNumber(number+1), text)
		s.promiseShard(c, text)
		if number == 0 {
			must(t, s.Shed(t.Context(), c))
		}
		must(t, s.Cover(c))
	}
	s.cutEverywhere()
}

func TestPowerCutKeepsALogThatBecomesAShardInPlace(t *testing.T) {
	s, n, text := newStory(t), logNumber(1), strings.Repeat("in place", hashedFrom/8+100)
	s.grow(n, 0, text)
	s.promise(func() {
		if got, _ := s.read(n); len(got) != len(text) {
			t.Errorf("the log has %d bytes, and not %d", len(got), len(text))
		}
	})
	link, linked := s.InPlace(theVault, n, logs.Closing{Size: int64(len(text)), Suffix: []byte(theSuffix)}), false
	c := s.closeLog(logs.WithLink(t.Context(), func(header []byte, payload ident.CID, path string) bool {
		linked = link(header, payload, path)
		return linked
	}), n, text)
	if !linked {
		t.Fatal("the log was copied")
	}
	s.promiseShard(c, text)
	must(t, s.Cover(c))
	s.cutEverywhere()
}

func TestPowerCutBringsNoForgottenClosingBack(t *testing.T) {
	s := newStory(t)
	s.grow(logNumber(1), 0, "first")
	c := Closing{logNumber(1), store.Key{Vault: theVault, Segment: ident.SumDagCBOR(nil)}}
	must(t, s.Close(c, 5))
	must(t, s.Forget(c))
	s.promise(func() {
		if len(s.Closings()) > 0 {
			t.Error("the log is closed on a shard that is gone")
		}
	})
	s.cutEverywhere()
}
