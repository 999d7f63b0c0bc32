package testnet

import (
	"sync"
	"time"
)

// Line says how bytes pass between two places: how many in a second, each way, and how
// long one is under way. The zero value passes everything at once.
type Line struct {
	Rate  int64 // bytes a second; 0 for no limit
	Delay time.Duration
}

// pace is one direction of a line, which all connections share.
type pace struct {
	mu   sync.Mutex
	line Line
	free time.Time // when all that was sent has left
	sent int64     // bytes
}

func (p *pace) set(l Line) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.line, p.free = l, time.Time{}
}

// send takes n bytes at a time and returns when they have left, and when they arrive.
func (p *pace) send(n int, now time.Time) (left, there time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent += int64(n)
	if p.free.Before(now) {
		p.free = now
	}
	if p.line.Rate > 0 {
		p.free = p.free.Add(time.Duration(float64(n) / float64(p.line.Rate) * float64(time.Second)))
	}
	return p.free, p.free.Add(p.line.Delay)
}

func (p *pace) carried() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sent
}
