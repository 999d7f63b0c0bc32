//go:build slow

package conn

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// muxer is a queue without a limit, in front of a connection with a rate.
type muxer struct {
	conn         *Metered
	frames       chan int
	queued, most atomic.Int64
}

// line takes its time for each write.
type line struct {
	net.Conn
	rate int64
	cut  chan struct{}
}

func (l line) Write(p []byte) (int, error) {
	select {
	case <-time.After(time.Duration(int64(len(p)) * int64(time.Second) / l.rate)):
	case <-l.cut:
	}
	return len(p), nil
}

func newMuxer(t *testing.T, rate int64) *muxer {
	near, _ := net.Pipe()
	l := line{near, rate, make(chan struct{})}
	m := &muxer{conn: NewTraffic(0, 0).meter(l), frames: make(chan int, 1<<16)}
	var sending sync.WaitGroup
	sending.Go(func() {
		frame := make([]byte, MuxFrame)
		for n := range m.frames {
			_, _ = m.conn.Write(frame[:n])
			m.queued.Add(-int64(n))
		}
	})
	t.Cleanup(func() { close(l.cut); close(m.frames); sending.Wait() })
	return m
}

func (m *muxer) Write(p []byte) (int, error) {
	m.most.Store(max(m.most.Load(), m.queued.Add(int64(len(p)))))
	for left := len(p); left > 0; left -= MuxFrame {
		m.frames <- min(left, MuxFrame)
	}
	return len(p), nil
}

func TestStreamsKeepTheQueueShortAndTheLineBusy(t *testing.T) {
	const streams, size = 4, 4 << 20
	for _, rate := range []int64{125_000, 12_500_000} {
		synctest.Test(t, func(t *testing.T) {
			m, begun := newMuxer(t, rate), time.Now()
			var all sync.WaitGroup
			for range streams {
				all.Go(func() { _, _ = m.conn.Sender().Write(m, make([]byte, size)) })
			}
			all.Wait()
			least := time.Duration(streams * size * int64(time.Second) / rate)
			if took := time.Since(begun); took > least || m.most.Load() > rate {
				t.Errorf("at %d bytes a second, it took %v of %v, and %d bytes were queued", rate, took, least, m.most.Load())
			}
		})
	}
}

func TestASenderCausesNoTimeoutAndEndsWithItsStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, begun := newMuxer(t, 1), time.Now()
		s := m.conn.Sender()
		s.SetDeadline(begun.Add(time.Minute))
		if n, err := s.Write(m, make([]byte, 1<<20)); n != 1<<20 || err != nil || time.Since(begun) != time.Minute/2 {
			t.Errorf("%d bytes after %v: %v", n, time.Since(begun), err)
		}
		s.SetDeadline(time.Time{})
		time.AfterFunc(time.Second, s.End)
		_, _ = s.Write(m, make([]byte, 1<<20))
		if time.Since(begun) != time.Minute/2+time.Second {
			t.Errorf("the write of an ended stream returns after %v", time.Since(begun))
		}
	})
}
