package logship

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"holdfast/app/dbsession"
	"holdfast/snapshot/dblog"
)

const (
	testSegment = 1 << 20
	testPage    = 8 << 10
)

// state is all that a server has written up to a moment. Its files only grow, so states share their bytes.
type state struct {
	server dblog.Server
	files  map[string][]byte
	at     dblog.Position
	// unlogged counts the crashes after which the tables may have had more than the log.
	unlogged int
}

func (s state) clone() state {
	s.files = maps.Clone(s.files)
	for name, data := range s.files {
		s.files[name] = slices.Clip(data)
	}
	return s
}

// fakeServer writes a log's files as its product does, as far as the service can tell.
type fakeServer struct {
	t      *testing.T
	folder string
	random *rand.ChaCha8

	mu sync.Mutex
	state
	starts    int // a session ends when this changes
	isDown    bool
	isStandby bool
	isUnfit   bool
	// asked is called for each position that is told.
	asked func(state)
}

func newFakeServer(t *testing.T, product dblog.Product, seed uint64) *fakeServer {
	var key [32]byte
	binary.BigEndian.PutUint64(key[:], seed)
	s := &fakeServer{t: t, folder: t.TempDir(), random: rand.NewChaCha8(key), asked: func(state) {}}
	s.files = map[string][]byte{}
	s.server = dblog.Server{Product: product, Major: "9.6", ID: "1"}
	s.at = dblog.Position{File: "binlog.999998"}
	if product == dblog.PostgreSQL {
		s.server = dblog.Server{Product: product, Major: "18", ID: "7/1", SegmentSize: testSegment}
		s.at = s.server.AtLSN(1, 1<<32-2*testSegment)
	}
	s.write(100)
	return s
}

func (s *fakeServer) do(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

func (s *fakeServer) must(err error) {
	if err != nil {
		s.t.Error(err)
	}
}

func (s *fakeServer) isPostgreSQL() bool { return s.server.Product == dblog.PostgreSQL }

func (s *fakeServer) writeAt(at dblog.Position, data []byte) {
	file, err := os.OpenFile(filepath.Join(s.folder, at.File), os.O_WRONLY|os.O_CREATE, 0o600)
	s.must(err)
	_, err = file.WriteAt(data, at.Offset)
	s.must(err)
	if s.isPostgreSQL() {
		s.must(file.Truncate(testSegment))
	}
	s.must(file.Close())
}

func (s *fakeServer) add(data []byte) {
	s.writeAt(s.at, data)
	s.files[s.at.File] = append(s.files[s.at.File], data...)
	s.at = s.server.Advance(s.at, int64(len(data)))
}

// write commits at least some bytes.
func (s *fakeServer) write(size int) {
	for size > 0 {
		data := make([]byte, max(size, 32))
		if s.isPostgreSQL() {
			data = data[:min(len(data), testPage-int(s.at.Offset%testPage))]
		}
		_, _ = s.random.Read(data)
		if s.isPostgreSQL() && s.at.Offset%testPage == 0 {
			_, lsn := s.server.LSN(s.at)
			binary.NativeEndian.PutUint64(data[pageAddressAt:], lsn)
		}
		s.add(data)
		size -= len(data)
	}
}

// endBinlog ends the file with an event of a kind, or with none as in a crash, and begins the next.
func (s *fakeServer) endBinlog(kind byte, bodySize int) {
	if kind != 0 {
		event := make([]byte, 19+bodySize+4)
		event[4] = kind
		binary.LittleEndian.PutUint32(event[9:], uint32(len(event)))
		s.add(event)
	}
	s.writeAt(dblog.Position{File: s.at.File, Offset: 21}, []byte{^s.files[s.at.File][21]})
	s.at = s.server.NextFile(s.at)
	s.write(100)
}

func (s *fakeServer) switchFile() {
	switch {
	case !s.isPostgreSQL():
		s.endBinlog(4, 8+len(s.server.NextFile(s.at).File))
	case s.at.Offset > 0:
		s.add(make([]byte, testSegment-s.at.Offset))
	}
}

func (s *fakeServer) restart() {
	s.starts++
	if !s.isPostgreSQL() {
		s.endBinlog(3, 0)
	}
}

func (s *fakeServer) crash() {
	s.starts++
	if !s.isPostgreSQL() {
		s.unlogged++
		s.endBinlog(0, 0)
	}
}

// purge removes all files but the last two.
func (s *fakeServer) purge() {
	names := slices.SortedFunc(maps.Keys(s.files), func(a, b string) int {
		return dblog.Position{File: a}.Compare(dblog.Position{File: b})
	})
	for _, name := range names[:max(0, len(names)-2)] {
		s.must(os.RemoveAll(filepath.Join(s.folder, name)))
	}
}

// promote begins another timeline, or gives the server another ID.
func (s *fakeServer) promote() {
	s.starts++
	if !s.isPostgreSQL() {
		s.server.ID += "1"
		s.restart()
		return
	}
	timeline, lsn := s.server.LSN(s.at)
	begun := s.files[s.at.File]
	s.server.ID = fmt.Sprintf("7/%d", timeline+1)
	s.at = s.server.AtLSN(timeline+1, lsn-uint64(len(begun)))
	s.add(begun)
	s.write(100)
}

// setBack returns the server's disk to an earlier state, from which it goes on under the same names.
func (s *fakeServer) setBack(earlier state) {
	s.starts++
	for name := range s.files {
		if len(earlier.files[name]) != len(s.files[name]) {
			s.must(os.RemoveAll(filepath.Join(s.folder, name)))
		}
	}
	s.state = earlier.clone()
	if data := s.files[s.at.File]; data != nil {
		s.writeAt(dblog.Position{File: s.at.File}, data)
	}
	s.write(100)
}

type fakeSession struct {
	s         *fakeServer
	starts    int
	server    dblog.Server
	isStandby bool
}

var errDown = errors.New("the server is down")

func (s *fakeServer) open(context.Context) (session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isDown {
		return nil, errDown
	}
	return fakeSession{s, s.starts, s.server, s.isStandby}, nil
}

func (f fakeSession) Server() dblog.Server { return f.server }
func (f fakeSession) IsStandby() bool      { return f.isStandby }
func (f fakeSession) PageSize() int64      { return testPage }
func (f fakeSession) Close() error         { return nil }

func (f fakeSession) CheckLog(context.Context) (err error) {
	f.s.do(func() {
		if f.s.isUnfit {
			err = dbsession.ErrUnfit
		}
	})
	return err
}

func (f fakeSession) Position(context.Context) (dblog.Position, error) {
	f.s.mu.Lock()
	defer f.s.mu.Unlock()
	if f.s.isDown || f.starts != f.s.starts {
		return dblog.Position{}, errDown
	}
	f.s.asked(f.s.state)
	return f.s.at, nil
}

func (f fakeSession) SwitchFile(ctx context.Context) (dblog.Position, error) {
	f.s.do(f.s.switchFile)
	return f.Position(ctx)
}
