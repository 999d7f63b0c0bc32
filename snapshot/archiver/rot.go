package archiver

import (
	"io"
	"slices"
	"strings"
	"sync"

	"holdfast/snapshot/fileset"
	"holdfast/snapshot/pieces"
)

// This file holds the rule for files that may have rotted on their disk.
//
// SPEC: A backup names a file whose bytes have changed under the same size and date, unless that is a database or a mapped file.

// Altered is such a file.
type Altered struct {
	Path string // in the snapshot
	// Untouched says that its ctime is the same too, so no program has written it.
	Untouched bool
}

// alteredFiles is shared by all passes, since a later one does not read those files again.
type alteredFiles struct {
	mu    sync.Mutex
	first []Altered
	more  int
}

func (l *alteredFiles) add(a Altered) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case slices.Contains(l.first, a):
	case len(l.first) < mostDrops:
		l.first = append(l.first, a)
	default:
		l.more++
	}
}

func (l *alteredFiles) list() (first []Altered, more int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.SortedFunc(slices.Values(l.first), func(a, b Altered) int { return strings.Compare(a.Path, b.Path) }), l.more
}

// noteAltered compares a file that has just been read with the predecessor's.
func (r *archiving) noteAltered(j *fileJob, file io.ReaderAt) {
	if j.before.Look == 0 || j.dir.kind() == fileset.DatabaseServer {
		return
	}
	now := traceOf(&j.node, r.clock.span())
	if now.Look != j.before.Look || now.Content == j.before.Content {
		return
	}
	head := make([]byte, 4<<10)
	n, _ := file.ReadAt(head, 0) // a short file ends with an error
	if !pieces.Detect(head[:n]).IsDatabase() {
		r.altered.add(Altered{Path: j.path, Untouched: now.CTime == j.before.CTime})
	}
}
