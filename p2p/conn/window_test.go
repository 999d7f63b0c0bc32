//go:build slow

package conn

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// relayed is a circuit whose relay takes all bytes at once, and passes them on at its own rate.
type relayed struct {
	rate int64 // bytes a second

	mu      sync.Mutex
	trip    time.Duration
	free    time.Time
	longest time.Duration // that a byte has waited at the relay
	pings   sync.WaitGroup
}

func (r *relayed) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	waits := max(time.Until(r.free), 0) + time.Duration(len(p))*time.Second/time.Duration(r.rate)
	r.free = time.Now().Add(waits)
	r.longest = max(r.longest, waits)
	return len(p), nil
}

func (r *relayed) ping(ended func(time.Duration)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	trip := max(time.Until(r.free), 0) + r.trip
	r.pings.Go(func() {
		<-time.After(trip)
		ended(trip)
	})
}

func TestACircuitFillsItsLineAndNotItsRelay(t *testing.T) {
	const lasts = 2 * time.Minute
	for name, c := range map[string]struct {
		rate int64
		trip time.Duration
	}{
		"thin":         {100 << 10, 80 * time.Millisecond},
		"fast":         {1 << 20, 30 * time.Millisecond},
		"a full queue": {200 << 10, 1500 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &relayed{rate: c.rate, trip: c.trip}
				defer r.pings.Wait()
				s, second, begun := new(Metered).CircuitSender(r.ping), make([]byte, c.rate), time.Now()
				for range lasts / time.Second {
					if _, err := s.Write(r, second); err != nil {
						t.Fatal(err)
					}
				}
				if took := r.free.Sub(begun); took > lasts+lasts/4 {
					t.Errorf("it took %v, and the line allows %v", took, lasts)
				}
				if most := 4*time.Second + 4*c.trip; r.longest > most {
					t.Errorf("bytes waited at the relay for %v, want at most %v", r.longest, most)
				}
			})
		})
	}
}

func TestAFullCircuitHoldsUpNoShortMessageAndCausesNoTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, r := new(Metered), &relayed{rate: 1}
		unanswered := func(func(time.Duration)) {}
		bulk, short, begun := m.CircuitSender(unanswered), m.CircuitSender(unanswered), time.Now()
		bulk.SetDeadline(begun.Add(time.Minute))
		for _, c := range []struct {
			sender *Sender
			size   int
			after  time.Duration
		}{{bulk, leastWindow, 0}, {short, 100, 0}, {short, 100, 0}, {bulk, leastWindow, 30 * time.Second}} {
			n, err := c.sender.Write(r, make([]byte, c.size))
			if took := time.Since(begun); err != nil || n != c.size || took != c.after {
				t.Errorf("%d of %d bytes were written after %v, want %v: %v", n, c.size, took, c.after, err)
			}
		}
	})
}
