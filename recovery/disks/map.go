package disks

import (
	"bufio"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"holdfast/internal/system/linkguard"
)

// Map records the blocks that a disk could not read and the files that failed verification, so that
// no later read, in this run or the next, waits for the same bad block. The zero Map is kept in
// memory only. It is safe for concurrent use.
type Map struct {
	mu   sync.Mutex
	bad  map[fileID]map[int64]bool
	file *os.File // nil if nothing is kept
	seen bool     // a block of an earlier run was skipped
	old  map[fileID]bool
}

// fileID tells a file from a later copy at the same path.
type fileID struct {
	Path     string `json:"path"`
	Size     int64  `json:"size"`
	Modified int64  `json:"modified"` // nanoseconds since 1970
}

func idOf(path string, info fs.FileInfo) fileID {
	return fileID{path, info.Size(), info.ModTime().UnixNano()}
}

// mapLine is one line of a map's file.
type mapLine struct {
	fileID
	Block int64 `json:"block"` // of 4 KiB, or wrongBytes
}

const (
	// wrongBytes stands for a block in the line of a file that can be read but is not what it should be.
	wrongBytes = -1

	maxMap = 64 << 20
)

// Keep reads the map at a path, and appends to it what is noted, also before the call.
// A line that a crash has cut is skipped. It is called before the map is shared.
func (m *Map) Keep(path string) error {
	if err := linkguard.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := linkguard.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	early := m.bad
	m.bad, m.old = nil, map[fileID]bool{}
	m.load(io.LimitReader(f, maxMap))
	m.file = f
	for id, blocks := range early {
		for block := range blocks {
			m.note(id, block)
		}
	}
	return nil
}

func (m *Map) load(r io.Reader) {
	for lines := bufio.NewScanner(r); lines.Scan(); {
		var l mapLine
		if json.Unmarshal(lines.Bytes(), &l) == nil {
			m.note(l.fileID, l.Block)
			m.old[l.fileID] = true
		}
	}
}

// Close closes the map's file.
func (m *Map) Close() error {
	if m.file == nil {
		return nil
	}
	return m.file.Close()
}

// Skipped reports whether a block was not tried because an earlier run could not read it.
func (m *Map) Skipped() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen
}

func (m *Map) note(id fileID, block int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.bad[id][block] {
		return
	}
	if m.bad == nil {
		m.bad = map[fileID]map[int64]bool{}
	}
	if m.bad[id] == nil {
		m.bad[id] = map[int64]bool{}
	}
	m.bad[id][block] = true
	if m.file != nil {
		line, _ := json.Marshal(mapLine{id, block}) // strings and numbers
		m.file.Write(append([]byte{'\n'}, line...)) // a line that is lost costs one more read
	}
}

// damaged reports whether anything is wrong with a file.
func (m *Map) damaged(id fileID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.bad[id]) > 0
}

// before returns how many of the n bytes at off come before the first bad block.
func (m *Map) before(id fileID, off int64, n int) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	bad := m.bad[id]
	for block := off / blockSize; len(bad) > 0 && block*blockSize < off+int64(n); block++ {
		if bad[block] {
			m.seen = m.seen || m.old[id]
			return int(max(0, block*blockSize-off))
		}
	}
	return n
}
