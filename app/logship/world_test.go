package logship

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/snapshot/dblog"
	"holdfast/snapshot/dblog/dblogtest"
)

const (
	testHost  = "db1"
	testEvery = 5 * time.Second
	baseTime  = 20 * time.Second
)

// decision is what the first record with a second's mark has said.
type decision struct {
	end      dblog.Position
	base     dblog.Base
	isHonest bool
}

// world is a server, the service and a bucket in virtual time. It notes the truth, apart from the code under test.
type world struct {
	t       *testing.T
	server  *fakeServer
	archive dblogtest.Archive
	dir     string
	vault   string

	clockError atomic.Int64 // of the server's machine
	isAway     atomic.Bool  // the gateway
	losesReply atomic.Bool  // it stores a record, and does not answer
	answerTime atomic.Int64 // of the server
	stop       func()
	job        sync.Mutex

	mu      sync.Mutex
	told    map[int64][]state // by the second of the machine's clock, 250 ms earlier
	bases   map[string]state
	decided map[int64]decision
	status  dblog.Status
	runs    int // of the base's job
}

func newWorld(t *testing.T, product dblog.Product, seed uint64) *world {
	w := &world{
		t: t, server: newFakeServer(t, product, seed), dir: t.TempDir(), vault: "first", stop: func() {},
		told: map[int64][]state{}, bases: map[string]state{}, decided: map[int64]decision{},
	}
	var last state
	w.server.asked = func(s state) {
		if s.at != last.at || len(s.files[s.at.File]) == 0 || &s.files[s.at.File][0] != &last.files[s.at.File][0] {
			last = s.clone()
		}
		second := w.now().Add(-promptly).Unix()
		w.mu.Lock()
		defer w.mu.Unlock()
		w.told[second] = append(w.told[second], last)
	}
	t.Cleanup(func() { w.stop() })
	return w
}

func (w *world) now() time.Time { return time.Now().Add(time.Duration(w.clockError.Load())) }

// slowSession answers after the world's answer time.
type slowSession struct {
	session
	w *world
}

func (s slowSession) Position(ctx context.Context) (dblog.Position, error) {
	pause(ctx, time.Duration(s.w.answerTime.Load()))
	return s.session.Position(ctx)
}

func (w *world) open(ctx context.Context) (session, error) {
	s, err := w.server.open(ctx)
	return slowSession{s, w}, err
}

func (w *world) start() {
	ctx, cancel := context.WithCancel(w.t.Context())
	f := newFollower(Config{
		Database: "shop", Host: testHost, Vault: w.vault, Folder: w.server.folder, Every: testEvery, Dir: w.dir, Sink: w,
		MakeBase: w.makeBase,
		Report: func(s dblog.Status) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.status = s
		},
	}, w.open, w.now)
	var running sync.WaitGroup
	running.Go(func() { f.run(ctx) })
	w.stop = func() {
		cancel()
		running.Wait()
	}
}

// kill ends the service without its last record and its last save.
func (w *world) kill() {
	place := w.readPlace()
	wasAway := w.isAway.Swap(true)
	w.stop()
	w.isAway.Store(wasAway)
	w.writePlace(place)
}

func (w *world) readPlace() []byte {
	place, _ := os.ReadFile(filepath.Join(w.dir, placeFile)) // there may be none yet
	return place
}

func (w *world) writePlace(place []byte) {
	w.server.must(os.WriteFile(filepath.Join(w.dir, placeFile), place, 0o600))
}

func (w *world) reported() dblog.Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.status
}

func (w *world) baseRuns() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.runs
}

// makeBase is the job.
func (w *world) makeBase(ctx context.Context) error {
	if !w.job.TryLock() {
		return errors.New("the job is running")
	}
	defer w.job.Unlock()
	w.mu.Lock()
	w.runs++
	id := fmt.Sprintf("base%d", w.runs)
	w.mu.Unlock()
	s, err := w.server.open(ctx)
	if err != nil {
		return err
	}
	pending, err := switchForBase(ctx, s, w.server.open, w.dir)
	if err != nil {
		return err
	}
	if !pause(ctx, baseTime) || w.isAway.Load() {
		return errors.New("the snapshot was not stored")
	}
	if _, err := s.Position(ctx); err != nil { // the dump's connection
		return err
	}
	var dumped state
	w.server.do(func() { dumped = w.server.clone() })
	w.mu.Lock()
	w.bases[id] = dumped
	w.mu.Unlock()
	return pending.Done(ctx, id)
}

// Put is the gateway.
func (w *world) Put(ctx context.Context, key string, body []byte, hash [sha256.Size]byte) (time.Time, error) {
	if !pause(ctx, 30*time.Millisecond) || w.isAway.Load() {
		return time.Time{}, errors.New("the gateway is away")
	}
	if hash != sha256.Sum256(body) {
		w.t.Errorf("the record %s has another hash", key)
	}
	w.store(key, body, time.Now(), true)
	if w.losesReply.Swap(false) {
		return time.Time{}, errors.New("the connection was reset")
	}
	return time.Now().Truncate(time.Second), nil
}

func (w *world) store(key string, body []byte, dated time.Time, isHonest bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	arrived := w.archive.Put(key, body, dated)
	r, err := dblog.Decode(key, body)
	if err != nil && isHonest {
		w.t.Errorf("the service has sent no record: %v", err)
	}
	if r.Host != testHost || r.First+int64(len(r.Marks))-1 > arrived.Unix()+5 {
		return
	}
	for i, end := range r.Marks {
		if _, isDecided := w.decided[r.First+int64(i)]; !isDecided {
			w.decided[r.First+int64(i)] = decision{end, r.Base, isHonest}
		}
	}
}

func (w *world) find(second int64) (dblog.Point, error) {
	return dblog.Find(w.t.Context(), &w.archive, dblog.Query{At: time.Unix(second, 0), Host: testHost})
}

// checkRestore cuts the log at an honest record's mark, and compares it with what the server and the base had.
func (w *world) checkRestore(p dblog.Point) {
	w.t.Helper()
	dir, err := os.MkdirTemp(w.dir, "cut")
	w.server.must(err)
	defer os.RemoveAll(dir)
	log, err := p.Cut(w.t.Context(), &w.archive, dir)
	if err != nil {
		w.t.Fatalf("cut at %v: %v", p.Second, err)
	}
	cut := map[string][]byte{}
	for _, name := range log.Files {
		cut[name], err = os.ReadFile(filepath.Join(dir, name))
		w.server.must(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	base := w.bases[p.Base.Snapshot]
	for second := p.Second.Add(-dblog.MaxPause).Unix(); second <= p.Second.Unix(); second++ {
		for _, truth := range w.told[second] {
			if truth.at == p.End && truth.equals(cut, p.Base.FirstFile) && truth.follows(base) {
				return
			}
		}
	}
	w.t.Fatalf("invariant 3: the log up to %v at %v is not what the server had then, after %s", p.End, p.Second, p.Base.Snapshot)
}

// equals reports whether cut files are the state's from one on.
func (s state) equals(cut map[string][]byte, first string) bool {
	count := 0
	for at := (dblog.Position{File: first}); at.Compare(s.at) < 0; at = s.server.NextFile(at) {
		count++
		want, got := s.files[at.File], cut[at.File]
		if s.server.Product == dblog.PostgreSQL {
			want = append(want[:len(want):len(want)], make([]byte, testSegment-len(want))...)
		} else if len(got) > 21 {
			got[21] = want[21]
		}
		if !bytes.Equal(want, got) {
			return false
		}
	}
	return count == len(cut)
}

// follows reports whether the log alone leads from a base to the state.
func (s state) follows(base state) bool {
	for name, data := range base.files {
		if !bytes.HasPrefix(s.files[name], data) {
			return false
		}
	}
	return s.server == base.server && s.unlogged == base.unlogged
}
