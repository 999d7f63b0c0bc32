package logstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/store/logs"
)

// Admit judges whether the logs may take more space. It may be asked more than once, and must call no method
// of the Store but Total and Unclosed.
type Admit func(more Load) error

// Appending is one request to append.
type Appending struct {
	Log    logs.Name
	Offset int64
	Bytes  []byte
	Gap    int64 // what a new log leaves for its shard's header. If that is wrong, the log's close copies it
}

// Extend is the Append of a logs.Holder, for the lane's own device. Admit is not asked about bytes that are here already.
func (s *Store) Extend(ctx context.Context, vault ident.CID, a Appending, admit Admit) error {
	id := laneID{vault, a.Log.Lane}
	l := s.lane(id)
	if l == nil {
		if a.Offset > 0 {
			return logs.ErrDiverged
		}
		err := admit(Load{1, int64(len(a.Bytes))})
		if err == nil {
			l, err = s.ensureLane(id, true)
		}
		if err != nil {
			return err
		}
	}
	r := &request{log: a.Log, offset: a.Offset, p: a.Bytes, gap: a.Gap, admit: admit, flushed: make(chan struct{})}
	l.backlog.add(r)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.awaitPredecessor(ctx, r)
	waiting := l.backlog.remove(r)
	// SPEC: No append of a fenced epoch succeeds
	if a.Log.Epoch <= l.fenced {
		return logs.ErrFenced
	}
	s.hear(id)
	if !waiting { // it was flushed with an earlier one
		return nil
	}
	return l.appendGroup(ctx, r)
}

// append writes p, which begins with the request's own bytes.
func (l *lane) append(ctx context.Context, r *request, p []byte) error {
	e, offset := l.find(r.log), r.offset
	if e.size == 0 {
		e.layout.Gap = r.gap
	}
	before, end := *e, offset+int64(len(p))
	extendsClosed := end > e.size && !e.mayGrow()
	if offset > e.size || extendsClosed {
		return logs.ErrDiverged
	}
	overlap := min(end, e.size) - offset
	if err := l.compare(ctx, e, offset, p[:overlap]); err != nil || end == 0 || e.inShard() {
		return err
	}
	if end <= e.size {
		_, err := l.write(e, nil)
		return err
	}
	// SPEC: From then on it refuses all new bytes of that epoch (29), also after a restart.
	if r.log.Epoch <= l.abandoned {
		return logs.ErrLeaving
	}
	more := Load{1 - e.load().Files, end - e.size}
	if err := r.admit(more); err != nil {
		return err
	}
	if err := l.room(ident.PublicKey{}, more); err != nil {
		return err
	}
	// The bytes are charged before they are written, so that other lanes do not take the same room meanwhile.
	after := before
	after.size, after.written = end, l.store.config.Now().UnixMilli()
	l.set(e, after)
	digest, err := l.write(&before, p[overlap:])
	if err != nil {
		after = before
	}
	after.digest = digest
	l.set(e, after)
	return err
}

// compare refuses bytes that differ from those of the log.
//
// SPEC: Bytes that overlap must be equal
func (l *lane) compare(ctx context.Context, e *entry, offset int64, p []byte) error {
	if len(p) == 0 {
		return nil
	}
	log, err := l.open(ctx, e)
	if errors.Is(err, logs.ErrNotFound) {
		return logs.ErrDiverged
	}
	if err != nil {
		return err
	}
	defer log.Close()
	same, err := Equal(log.Section(offset, int64(len(p))), bytes.NewReader(p), int64(len(p)))
	if err == nil && !same {
		return logs.ErrDiverged
	}
	return err
}

// write adds p, which may be empty, and flushes the whole file: a killed process may have left some unflushed.
// It returns the log's new digest, which may be nil.
func (l *lane) write(e *entry, p []byte) (*digest, error) {
	f, err := l.openToAppend(e)
	if errors.Is(err, fs.ErrNotExist) && e.size > 0 {
		return nil, fmt.Errorf("%w: its file is gone", logs.ErrDiverged)
	}
	if err != nil {
		return nil, unwritable(err)
	}
	defer f.Close() // all that counts is flushed before
	end := e.layout.Gap + e.size
	before, err := f.Stat()
	if err != nil || before.Size() < end {
		return nil, errors.Join(logs.ErrDiverged, err) // a write would leave a hole
	}
	err = l.store.writeAt(f, p, end)
	if err == nil {
		err = syncData(f)
	}
	if err == nil && e.size == 0 {
		err = atomicfile.SyncDir(l.dir)
	}
	if err == nil {
		return l.store.hash(e, f, before, p), nil
	}
	// After a failed flush the cache may show bytes that the disk lacks. They were never acknowledged.
	if e.mayGrow() {
		_ = f.Truncate(end)
	}
	return nil, unwritable(err)
}

// openToAppend makes the file of a new log, with its gap.
func (l *lane) openToAppend(e *entry) (*os.File, error) {
	if err := l.root(); err != nil {
		return nil, err
	}
	if e.size > 0 {
		return linkguard.OpenFile(l.path(e.fileName()), os.O_RDWR, 0)
	}
	if err := l.guard(); err != nil {
		return nil, err
	}
	f, err := linkguard.OpenFile(l.path(e.fileName()), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := f.Truncate(e.layout.Gap); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
