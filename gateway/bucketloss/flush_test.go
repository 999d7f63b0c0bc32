//go:build slow

package bucketloss

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"holdfast/snapshot/loss"
)

// watch runs the writer's Watch in place of the trustee.
func (p *platform) watch(w *Watch) {
	p.stop()
	ctx, cancel := context.WithCancel(p.t.Context())
	var running sync.WaitGroup
	running.Go(func() { w.Run(ctx, func(loss.Book) {}) })
	p.stop = func() { cancel(); running.Wait() }
}

func TestNoRowFollowsAFlush(t *testing.T) {
	for name, write := range map[string]func(*platform){
		"one object": func(p *platform) { p.fill("new/", "good", 1) },
		"a series, for which the saves become rare": func(p *platform) {
			for i := range 10 {
				p.fill(fmt.Sprint("new/", i), "good", 1)
				p.pass(2 * time.Second)
			}
		},
		"so many that the commit writes a base": func(p *platform) { p.fill("new/", "good", 3*objects) },
		"a sudden loss":                         func(p *platform) { p.remove("m/") },
	} {
		t.Run(name, func(t *testing.T) {
			onPlatform(t, func(p *platform) {
				w := New(p.writer, p)
				p.watch(w)
				p.pass(time.Minute)
				_, err := p.writer.Commit(p.t.Context())
				p.check(err)
				p.pass(time.Minute + 300*time.Millisecond)

				write(p)
				w.Flush(p.t.Context())
				_, err = p.writer.Commit(p.t.Context())
				p.check(err)
				p.pass(time.Minute)
				if n := p.writer.Stats().Uncommitted; n > 0 {
					p.t.Errorf("%d bytes were written after the commit", n)
				}
			})
		})
	}
}

func TestAFlushLeavesALongLookBehind(t *testing.T) {
	onPlatform(t, func(p *platform) {
		w := New(p.writer, p)
		w.interrupting.Add(1) // the look pauses at its first page
		p.watch(w)
		began := time.Now()
		w.Flush(p.t.Context())
		if waited := time.Since(began); waited != flushTime {
			p.t.Errorf("the flush has returned after %v", waited)
		}

		w.interrupting.Add(-1)
		w.changed.Broadcast()
		p.pass(time.Minute)
		w.lock()
		defer w.mu.Unlock()
		if b := w.buckets[shop]; b.unsaved || b.Tracker.Scanned != began.UnixMilli() {
			p.t.Errorf("unsaved: %v; the listing is of %d, not of %d", b.unsaved, b.Tracker.Scanned, began.UnixMilli())
		}
	})
}
