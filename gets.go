package holdfast

import (
	"bytes"
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/vault/catalog"
)

// This file holds how calls of Get share a session. A call waits for the next look at the ledger that begins after
// it, so it sees all that was stored before. No caller's pace decides how long the index in the cache is held.

const (
	// smallObject is the size up to which an object is fetched into memory while the session has the index.
	smallObject = 1 << 20
	// indexPatience is how long a look waits for the index of the look before it.
	indexPatience = time.Second
)

// get is one call of Get.
type get struct {
	ctx    context.Context
	id     ID
	opened chan error // gets one value: what Get returns
	to     io.Writer
	finish func(error) // is called once, and ends the call
}

func (g *get) fail(err error) {
	g.opened <- explain(g.ctx, err)
	g.finish(err)
}

// enqueue adds a call to the next look. The call has begun, so Close is still waiting.
func (v *Vault) enqueue(g *get) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.gets = append(v.gets, g)
	if !v.looking {
		v.looking = true
		v.running.Go(v.serveGets)
	}
}

// serveGets takes one look after another, until no call waits.
func (v *Vault) serveGets() {
	for {
		if v.lastIndex != nil {
			select {
			case <-v.lastIndex:
			case <-time.After(indexPatience):
			}
		}
		v.mu.Lock()
		gets := v.gets
		v.gets, v.looking = nil, len(gets) > 0
		v.mu.Unlock()
		if len(gets) == 0 {
			return
		}
		v.lastIndex = v.look(gets)
	}
}

// look is a session that some calls of Get share. The last one to leave closes it.
type look struct {
	session
	ctx     context.Context // ends when all calls have
	users   atomic.Int64
	indexed sync.WaitGroup // calls that may still use the index in the cache
	leaving sync.Once
}

// look finds the objects, and returns when they are being fetched. The channel is closed when the index is
// given back, and nil if the vault cannot be reached.
func (v *Vault) look(gets []*get) <-chan struct{} {
	ctx, cancel := context.WithCancel(context.WithoutCancel(v.alive)) // Close ends it through the calls
	var open atomic.Int64
	open.Store(int64(len(gets)))
	ended := func() {
		if open.Add(-1) == 0 {
			cancel()
		}
	}
	for _, g := range gets {
		context.AfterFunc(g.ctx, ended)
	}
	s, err := v.connect(ctx, toRead)
	if err != nil {
		for _, g := range gets {
			g.fail(err)
		}
		return nil
	}
	l, indexFree := &look{session: s, ctx: ctx}, make(chan struct{})
	l.release = sync.OnceFunc(func() { s.release(); close(indexFree) })
	l.users.Store(int64(len(gets)))
	found, failed := make([]catalog.Snapshot, len(gets)), make([]error, len(gets))
	for i, g := range gets { // the catalog reads side by side, but does not search so
		found[i], failed[i] = s.Catalog.FindObject(g.ctx, g.id.cid)
	}
	l.indexed.Add(len(gets))
	for i, g := range gets {
		v.running.Go(func() { l.serve(g, found[i], failed[i]) })
	}
	return indexFree
}

// serve writes an object to its reader, unless the search for it has failed.
func (l *look) serve(g *get, snap catalog.Snapshot, err error) {
	small := &smallBuffer{full: snap.Info.Stats.Bytes > smallObject}
	var view *catalog.View
	var unread error
	if err == nil && !small.full {
		if view, err = l.Catalog.Read(g.ctx, snap, nil); err == nil {
			unread = view.WriteObject(g.ctx, g.id.cid, small)
			view.Close()
		}
	}
	l.indexed.Done()
	if err == nil && small.full {
		l.leaving.Do(l.leaveIndex)
		view, err = l.Catalog.Read(g.ctx, snap, nil)
	}
	switch {
	case err != nil:
		l.leave()
		g.fail(err)
	case small.full:
		g.opened <- nil
		err = view.WriteObject(g.ctx, g.id.cid, g.to)
		view.Close()
		l.leave()
		g.finish(err)
	default:
		l.leave()
		g.opened <- nil
		if unread == nil {
			_, unread = small.content.WriteTo(g.to)
		}
		g.finish(unread)
	}
}

// leaveIndex goes on with a temporary index, once the small objects are in memory.
func (l *look) leaveIndex() {
	l.indexed.Wait()
	l.Replica.LeaveIndex(l.ctx)
	l.release()
}

func (l *look) leave() {
	if l.users.Add(-1) == 0 {
		l.close()
	}
}

// smallBuffer holds a small object. The size in a snapshot's description is only its writer's claim.
type smallBuffer struct {
	content bytes.Buffer
	full    bool
}

func (b *smallBuffer) Write(p []byte) (int, error) {
	if b.full = b.full || b.content.Len()+len(p) > smallObject; b.full {
		return 0, io.ErrShortBuffer
	}
	return b.content.Write(p)
}
