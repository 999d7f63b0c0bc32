package stall

import (
	"sync/atomic"
	"time"
)

// Call returns the result of a call to a mount, or ErrNoAnswer. The call may go on after that, so it must not write to
// memory that its caller uses.
func Call[T any](m *Mount, call func() (T, error)) (T, error) { return Open(m, call, nil) }

// Ask is Call for a question. Without an answer it returns the zero value.
func Ask[T any](m *Mount, question func() T) T {
	answer, _ := Call(m, func() (T, error) { return question(), nil })
	return answer
}

// Open is Call for a result that must be released. If the call succeeds after it was given up, release gets the result.
func Open[T any](m *Mount, call func() (T, error), release func(T)) (none T, _ error) {
	if m == nil {
		return call()
	}
	if err := m.Err(); err != nil {
		return none, err
	}
	p := begin(call, release)
	return p.result(m.await(p.done, m.probe))
}

// Close makes a call that releases something. On a mount that has hung, it starts the call and does not wait: the release
// may queue behind the call that was given up.
func Close(m *Mount, release func()) {
	if m == nil {
		release()
		return
	}
	p := begin(func() (struct{}, error) { release(); return struct{}{}, nil }, nil)
	if !m.HasHung() {
		m.await(p.done, nil)
	}
}

// Work is Open for many calls in one, which may take any time. It lasts as long as the mount answers a probe now and then,
// and at most a second after Hurry.
func Work[T any](m *Mount, work func() (T, error), release func(T), probe func()) (none T, _ error) {
	if m == nil {
		return work()
	}
	if err := m.Err(); err != nil {
		return none, err
	}
	p := begin(work, release)
	probes := time.NewTicker(min(m.watch.limit, hurriedLimit))
	defer probes.Stop()
	for {
		select {
		case <-p.done:
			return p.result(true)
		case <-m.watch.hurried:
			return p.result(p.endsSoon())
		case <-probes.C:
			if !Ask(m, func() bool { probe(); return true }) {
				return p.result(false)
			}
		}
	}
}

// pending is a call in a goroutine of its own.
type pending[T any] struct {
	value T
	err   error
	done  chan struct{} // closed when value and err are set
	// decided is set by the first of two: the call when it returns, and its caller when that gives up.
	decided atomic.Bool
}

func begin[T any](call func() (T, error), release func(T)) *pending[T] {
	p := &pending[T]{done: make(chan struct{})}
	go func() {
		p.value, p.err = call()
		wanted := p.decided.CompareAndSwap(false, true)
		close(p.done)
		if !wanted && p.err == nil && release != nil {
			release(p.value)
		}
	}()
	return p
}

func (p *pending[T]) hasEnded() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

func (p *pending[T]) endsSoon() bool {
	select {
	case <-p.done:
		return true
	case <-time.After(hurriedLimit):
		return false
	}
}

func (p *pending[T]) result(answered bool) (none T, _ error) {
	if !answered && p.decided.CompareAndSwap(false, true) {
		return none, ErrNoAnswer
	}
	<-p.done
	return p.value, p.err
}
