package tree

import (
	"slices"
	"sync"

	"holdfast/vault/catalog"
)

// keptSources is how many snapshots stay open while nothing reads them: each has buffers for segments.
const keptSources = 3

// sources opens snapshots when they are read. An open one keeps the connection that it was opened with.
type sources struct {
	read    func(Vault, catalog.Snapshot) (Source, error)
	buckets buckets

	mu      sync.Mutex
	current *connection
	open    []*source // the one that was used last comes last
}

type connection struct {
	Vault
	users int // its sources, and one while it is current
}

type source struct {
	snap *catalog.Snapshot
	from *connection

	once sync.Once
	src  Source
	err  error

	// Under the lock of sources.
	users   int
	used    bool // since the connection was last switched
	retired bool // takes no new users
}

// with calls f with a snapshot's data. A source that fails is not used again, since it remembers what was
// out of reach. If it was of an earlier connection, f is called once more: shards may have moved.
func (p *sources) with(snap *catalog.Snapshot, f func(Source) error) (err error) {
	if snap.Bucket != "" {
		return p.buckets.with(snap, f)
	}
	for range 2 {
		s := p.acquire(snap)
		s.once.Do(func() { s.src, s.err = p.read(s.from.Vault, *snap) })
		if err = s.err; err == nil {
			err = f(s.src)
		}
		outdated := false
		p.change(func() {
			s.users--
			s.retired = s.retired || err != nil
			outdated = s.from != p.current
		})
		if err == nil || !outdated {
			break
		}
	}
	return err
}

func (p *sources) acquire(snap *catalog.Snapshot) (s *source) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.open, func(s *source) bool { return !s.retired && s.snap.Link.CID == snap.Link.CID }); i >= 0 {
		s = p.open[i]
		p.open = slices.Delete(p.open, i, i+1)
	} else {
		s = &source{snap: snap, from: p.current}
		p.current.users++
	}
	s.users++
	s.used = true
	p.open = append(p.open, s)
	return s
}

// switchTo makes c the connection of new sources, and closes those that were idle since the last
// switch. Nil closes everything; nothing may be read then or later.
func (p *sources) switchTo(c *connection) {
	var old *connection
	p.change(func() {
		old, p.current = p.current, c
		for _, s := range p.open {
			s.retired, s.used = s.retired || !s.used || c == nil, false
		}
	})
	if old != nil {
		p.leave(old)
	}
}

// change runs f under the lock, and then closes what is no longer needed.
func (p *sources) change(f func()) {
	var ended []*source
	p.mu.Lock()
	f()
	excess := len(p.open) - keptSources
	p.open = slices.DeleteFunc(p.open, func(s *source) bool {
		if s.users > 0 || !s.retired && len(ended) >= excess {
			return false
		}
		ended = append(ended, s)
		return true
	})
	p.mu.Unlock()
	for _, s := range ended {
		if s.err == nil {
			s.src.Close()
		}
		p.leave(s.from)
	}
}

func (p *sources) leave(c *connection) {
	p.mu.Lock()
	c.users--
	last := c.users == 0
	p.mu.Unlock()
	if last {
		c.Close()
	}
}
