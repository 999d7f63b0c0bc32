package remotetest

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/hex"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"holdfast/offsite/remote"
)

// Request is the kind of a call.
type Request string

// The requests.
const (
	Put      Request = "put"
	Get      Request = "get"
	List     Request = "list"
	ReadLock Request = "read lock"
	Lock     Request = "lock"
	Delete   Request = "delete"
)

// Memory is a bucket with versions and compliance locks. Set its fields while no call runs.
type Memory struct {
	Now     func() time.Time
	NoLocks bool // it has neither locks nor versions
	// Before may refuse a request. After may fail one that has taken effect, as a lost answer does. Each may be nil.
	Before, After func(r Request, name string) error

	mu       sync.Mutex
	objects  map[string][]*object // oldest first
	serial   int
	requests map[Request]int
}

type object struct {
	remote.Version
	content []byte
	until   time.Time
}

// NewMemory returns an empty bucket.
func NewMemory(now func() time.Time) *Memory {
	return &Memory{Now: now, objects: map[string][]*object{}, requests: map[Request]int{}}
}

// Close does nothing.
func (m *Memory) Close() error { return nil }

// Requests returns the number of calls since it was last called.
func (m *Memory) Requests() map[Request]int {
	m.mu.Lock()
	defer m.mu.Unlock()
	counted := m.requests
	m.requests = map[Request]int{}
	return counted
}

func (m *Memory) serve(ctx context.Context, r Request, name string, do func() error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests[r]++
	err := ctx.Err()
	if err == nil && m.Before != nil {
		err = m.Before(r, name)
	}
	if err == nil {
		err = do()
	}
	if err == nil && m.After != nil {
		err = m.After(r, name)
	}
	return err
}

// withObject serves a request about one version, or about the newest if the ID is empty.
func (m *Memory) withObject(ctx context.Context, r Request, v remote.Version, do func(*object) error) error {
	return m.serve(ctx, r, v.Name, func() error {
		if o := m.find(v); o != nil && !o.Marker {
			return do(o)
		}
		return remote.ErrNotFound
	})
}

func (m *Memory) find(v remote.Version) *object {
	for _, o := range slices.Backward(m.objects[v.Name]) {
		if v.ID == "" || o.ID == v.ID {
			return o
		}
	}
	return nil
}

func (m *Memory) add(o *object) remote.Version {
	o.Uploaded = m.Now()
	if m.serial++; m.NoLocks {
		delete(m.objects, o.Name)
	} else {
		o.ID = strconv.Itoa(m.serial)
	}
	m.objects[o.Name] = append(m.objects[o.Name], o)
	return o.Version
}

func (m *Memory) remove(o *object) {
	if m.objects[o.Name] = slices.DeleteFunc(m.objects[o.Name], func(other *object) bool { return other == o }); len(m.objects[o.Name]) == 0 {
		delete(m.objects, o.Name)
	}
}

// Put adds a version.
func (m *Memory) Put(ctx context.Context, name string, content []byte, lockUntil time.Time) (v remote.Version, err error) {
	err = m.serve(ctx, Put, name, func() error {
		if m.NoLocks && !lockUntil.IsZero() {
			return remote.ErrNoLocks
		}
		sum := md5.Sum(content)
		v = m.add(&object{remote.Version{Name: name, Size: int64(len(content)), ETag: hex.EncodeToString(sum[:])}, bytes.Clone(content), lockUntil})
		v.Uploaded = time.Time{}
		return nil
	})
	return v, err
}

// Get reads a range.
func (m *Memory) Get(ctx context.Context, v remote.Version, offset, length int64) (r io.ReadCloser, err error) {
	err = m.withObject(ctx, Get, v, func(o *object) error {
		if length == remote.ToEnd {
			length = max(0, o.Size-offset)
		}
		r = io.NopCloser(io.NewSectionReader(bytes.NewReader(o.content), offset, length))
		return nil
	})
	return r, err
}

// List yields the versions by name, and of one name the newest first.
func (m *Memory) List(ctx context.Context, folder string) iter.Seq2[remote.Version, error] {
	return func(yield func(remote.Version, error) bool) {
		var all []remote.Version
		err := m.serve(ctx, List, folder, func() error {
			for _, name := range slices.Sorted(maps.Keys(m.objects)) {
				for _, o := range slices.Backward(m.objects[name]) {
					if strings.HasPrefix(name, folder) {
						all = append(all, o.Version)
					}
				}
			}
			return nil
		})
		if err != nil {
			yield(remote.Version{}, err)
			return
		}
		for _, v := range all {
			if !yield(v, nil) {
				return
			}
		}
	}
}

// LockedUntil returns the end of a lock.
func (m *Memory) LockedUntil(ctx context.Context, v remote.Version) (until time.Time, err error) {
	err = m.withObject(ctx, ReadLock, v, func(o *object) error { until = o.until; return nil })
	return until, err
}

// Lock extends a lock, and refuses to shorten one.
func (m *Memory) Lock(ctx context.Context, v remote.Version, until time.Time) error {
	return m.withObject(ctx, Lock, v, func(o *object) error {
		switch {
		case m.NoLocks:
			return remote.ErrNoLocks
		case until.Before(o.until):
			return remote.ErrLocked
		}
		o.until = until
		return nil
	})
}

// Delete removes a version that is not locked. Without an ID it adds a delete marker, as S3 does.
func (m *Memory) Delete(ctx context.Context, v remote.Version) error {
	return m.serve(ctx, Delete, v.Name, func() error {
		switch o := m.find(v); {
		case v.ID == "" && !m.NoLocks:
			m.add(&object{Version: remote.Version{Name: v.Name, Marker: true}})
		case o == nil:
		case o.until.After(m.Now()):
			return remote.ErrLocked
		default:
			m.remove(o)
		}
		return nil
	})
}

// Lose removes a version whatever its lock, as a provider's fault would.
func (m *Memory) Lose(v remote.Version) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if o := m.find(v); o != nil {
		m.remove(o)
	}
}

// Rot inverts every byte of a version, and leaves its size, ETag and lock.
func (m *Memory) Rot(v remote.Version) {
	m.mu.Lock()
	defer m.mu.Unlock()
	o := m.find(v)
	o.content = bytes.Clone(o.content)
	for i := range o.content {
		o.content[i] ^= 0xff
	}
}
