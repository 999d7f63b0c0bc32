package logstore

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/store/disk"
	"holdfast/store/logs"
	"holdfast/store/storetest"
)

var mirror = erasure.Code{K: 1, N: 2}

const (
	largeSize = 2*hashedFrom + 12345
	theSuffix = "the end"
)

// largeLog is a log that can be closed in place, and the shard file that it must become.
type largeLog struct {
	*fixture
	text    string
	shard   []byte
	gap     int
	payload ident.CID
	target  string
}

func newLargeLog(t *testing.T) *largeLog {
	p := make([]byte, largeSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(p)
	l := &largeLog{fixture: newFixture(t), text: string(p), gap: int(disk.LargeHeaderSize(mirror)), target: filepath.Join(t.TempDir(), "shard")}
	at := 0
	for _, end := range []int{100, 5000, bulkFrom + 8192 - l.gap, len(p) - 3, len(p)} {
		must(t, l.add(logNumber(1), at, l.text[at:end]))
		must(t, l.add(logNumber(1), at, l.text[at:end])) // a repeated append is not hashed twice
		at = end
	}
	p = append(p, theSuffix...)
	g, err := storetest.SegmentOf(mirror, p)
	must(t, err)
	l.payload = ident.SumRaw(p)
	l.shard, err = disk.EncodeShard(nil, g.Key(theVault, 0), g.Descriptor, p)
	must(t, err)
	return l
}

func (l *largeLog) link() bool {
	return l.InPlace(theVault, logNumber(1), logs.Closing{Size: largeSize, Suffix: []byte(theSuffix)})(l.shard[:l.gap], l.payload, l.target)
}

func (l *largeLog) entry() (*lane, *entry) {
	lane := l.lane(laneID{theVault, theLane})
	return lane, lane.find(logNumber(1))
}

func (l *largeLog) path() string {
	lane, e := l.entry()
	return lane.path(e.fileName())
}

func (l *largeLog) wantWhole() {
	l.t.Helper()
	if got, err := l.read(logNumber(1)); err != nil || got != l.text {
		l.t.Fatalf("the log has %d bytes, and %d others were acknowledged: %v", len(got), len(l.text), err)
	}
}

func (l *largeLog) wantShard() {
	l.t.Helper()
	if got, err := os.ReadFile(l.target); err != nil || !bytes.Equal(got, l.shard) {
		l.t.Fatalf("the linked file is not the shard: %v", err)
	}
}

func (f *fixture) isGuarded() bool {
	_, err := os.Stat(filepath.Join(f.dir, theVault.Hex(), logs.GuardName))
	return err == nil
}

func TestLinkedFileIsNeverWrittenAgain(t *testing.T) {
	l := newLargeLog(t)
	if !l.link() {
		t.Fatal("the log was not linked")
	}
	for range 2 {
		must(t, l.add(logNumber(1), 0, l.text))
		if err := l.add(logNumber(1), len(l.text), "more"); !errors.Is(err, logs.ErrDiverged) {
			t.Errorf("an append after the link: %v", err)
		}
		other := l.InPlace(theVault, logNumber(1), logs.Closing{Size: largeSize, Suffix: []byte("other")})
		if other(make([]byte, l.gap), ident.SumRaw([]byte(l.text+"other")), l.target+"2") {
			t.Error("the file became a second shard")
		}
		l.wantWhole()
		l.wantShard()
		l.reopen()
	}
	must(t, l.Cover(l.close(logNumber(1), l.text, theSuffix)))
	l.wantShard()
	if files := l.files(); len(files) != 1 {
		t.Errorf("a covered log has %d files", len(files))
	}
}

func TestCrashAtEveryStepOfACloseInPlace(t *testing.T) {
	for done := range len(new(lane).linkSteps(nil, nil, nil, "")) + 1 {
		for _, torn := range []bool{false, true} {
			t.Run(fmt.Sprint(done, torn), func(t *testing.T) {
				l := newLargeLog(t)
				header, tail := l.shard[:l.gap], l.shard[l.gap+len(l.text):]
				if torn {
					header, tail = header[:l.gap/2], tail[:3]
				}
				lane, e := l.entry()
				for _, step := range lane.linkSteps(e, header, tail, l.target)[:done] {
					must(t, step())
				}
				l.reopen()
				l.wantWhole()
				if !l.isGuarded() {
					t.Error("an older program would overlook the log")
				}
				must(t, l.Cover(l.close(logNumber(1), l.text, "another end")))
				l.reopen()
				l.wantWhole()
				if files := l.files(); len(files) != 1 {
					t.Errorf("a covered log has %d files", len(files))
				}
			})
		}
	}
}

func TestWhatCannotBeLinkedStaysALog(t *testing.T) {
	for name, change := range map[string]func(l *largeLog){
		"after a restart": func(l *largeLog) { l.reopen() },
		"another header":  func(l *largeLog) { l.gap++ },
		"another payload": func(l *largeLog) { l.payload = ident.SumRaw(nil) },
		"the link fails":  func(l *largeLog) { l.target = filepath.Join(l.target, "missing") },
		"a changed file":  func(l *largeLog) { must(l.t, os.Chtimes(l.path(), time.Time{}, time.Unix(1, 0))) },
		"a longer log": func(l *largeLog) {
			must(l.t, l.add(logNumber(1), len(l.text), "more"))
			l.text += "more"
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLargeLog(t)
			change(l)
			linked := l.link()
			if _, err := os.Stat(l.target); linked || err == nil {
				t.Error("the log was linked")
			}
			if l.hashed != 0 {
				t.Error("its hashes stay in memory")
			}
			l.wantWhole()
			l.reopen()
			l.wantWhole()
		})
	}
}

func TestGuardOutlivesTheLogs(t *testing.T) {
	l := newLargeLog(t)
	must(t, l.Cover(l.close(logNumber(1), l.text, theSuffix)))
	l.reopen()
	if !l.isGuarded() {
		t.Error("the guard is gone")
	}
}

// Releases up to 1.5.0 copied a closed log without its gap when they stopped, and could crash meanwhile.
func TestLogInBothFormsOpens(t *testing.T) {
	l := newLargeLog(t)
	if !l.link() {
		t.Fatal("the log was not linked")
	}
	l.close(logNumber(1), l.text, theSuffix)
	must(t, os.WriteFile(filepath.Join(l.folder(), logNumber(1).String()), []byte(l.text), 0o600))
	l.reopen()
	l.wantWhole()
	l.wantShard()
	if files := l.files(); len(files) != 2 || len(l.Pending(theVault)) != 1 {
		t.Errorf("the log has %d files", len(files))
	}
}

func TestLogWithoutAGapGoesOn(t *testing.T) {
	f := newFixture(t)
	must(t, os.MkdirAll(f.folder(), 0o700))
	must(t, os.WriteFile(filepath.Join(f.folder(), logNumber(1).String()), []byte("old"), 0o600))
	f.reopen()
	must(t, f.add(logNumber(1), 3, " and new"))
	if got := f.files()[logNumber(1).String()]; !slices.Equal(got, []byte("old and new")) || f.isGuarded() {
		t.Errorf("the file has %q", got)
	}
}

func FuzzFileName(f *testing.F) {
	for _, name := range []string{"1.2.3", "1.2.3_at_280", "1.2.3_at_280_4096", "1.2.3_at_0_1", "1.2.3_at_-1"} {
		f.Add(name, int64(300))
	}
	f.Fuzz(func(t *testing.T, name string, fileSize int64) {
		n, layout, ok := logs.ParseFileName(theLane, name)
		if !ok {
			return
		}
		size := layout.Size(fileSize)
		if layout.FileName(n) != name || size < 0 || size > logs.MaxSize {
			t.Errorf("%q is %v in %+v, with %d bytes", name, n, layout, size)
		}
	})
}
