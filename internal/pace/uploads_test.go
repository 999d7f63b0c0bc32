package pace

import (
	"io"
	"testing"
	"testing/synctest"
	"time"
)

// An upload that is repeated fills the buffers again. Only bytes beyond them show that its node reads.
func TestBytesInBuffersAreNoProgress(t *testing.T) {
	for taken, want := range map[int]Verdict{100: Hangs, window: Hangs, window + 1: Behind} {
		synctest.Test(t, func(t *testing.T) {
			u := Uploads{Count: 2, Patience: 15 * time.Second}
			u.Succeeded(Finish{Far: true})
			_, m := StartUpload(t.Context(), 4*window)
			for _, wait := range []time.Duration{10 * time.Second, 5 * time.Second} {
				m.Open(io.Discard)
				m.Sent(taken)
				time.Sleep(wait)
			}
			if got, _ := u.Judge(m); got != want {
				t.Errorf("%d bytes were taken: the verdict is %d, not %d", taken, got, want)
			}
		})
	}
}

// Only the node on this machine has finished, and a row may still be in the buffers of the other's connection.
func TestAnEarlierUploadShortensTheWaitForBuffers(t *testing.T) {
	const patience = 15 * time.Second
	for earlier, most := range map[time.Duration]time.Duration{0: patience + 2*time.Minute, 100 * time.Millisecond: patience} {
		synctest.Test(t, func(t *testing.T) {
			u := Uploads{Count: 2, Patience: patience, Earlier: &Uplink{}}
			if earlier > 0 {
				(&Uploads{Earlier: u.Earlier}).Succeeded(Finish{Took: earlier, Far: true, Bytes: 4 << 20})
			}
			u.Succeeded(Finish{Bytes: window})
			_, m := StartUpload(t.Context(), window)
			m.Open(io.Discard)
			m.Sent(window)
			for verdict, again := u.Judge(m); verdict != Hangs; verdict, again = u.Judge(m) {
				time.Sleep(again)
			}
			if (m.Age() - most).Abs() > uploadLook {
				t.Errorf("after an upload of %v, it hangs after %v, not %v", earlier, m.Age(), most)
			}
		})
	}
}

// busy is a connection that carries other transfers all the time.
type busy struct {
	io.Writer
	since time.Time
	rate  float64 // bytes a second that it sends
	down  float64 // and receives
}

func (busy) IsNear() bool                             { return false }
func (busy) Idle() (sending, receiving time.Duration) { return 0, 0 }
func (b busy) Written() int64                         { return int64(time.Since(b.since).Seconds() * b.rate) }
func (b busy) Moved() int64                           { return b.Written() + int64(time.Since(b.since).Seconds()*b.down) }

// A request without an answer may wait behind what was queued before it, and behind nothing else. Downloads do not count.
func TestOtherTrafficIsProgressOnlyForWhatWasQueued(t *testing.T) {
	const patience, queued = 15 * time.Second, 4 << 20
	for _, rate := range []float64{16 << 10, 300 << 10, 100 << 20} {
		for _, size := range []int{0, 2 * window} {
			synctest.Test(t, func(t *testing.T) {
				u := Uploads{Count: 2, Patience: patience, Queued: queued}
				u.Succeeded(Finish{Far: true})
				_, m := StartUpload(t.Context(), int64(size))
				m.Open(busy{since: time.Now().Add(-time.Hour), rate: rate, down: 1 << 20})
				m.Sent(size)
				for verdict, again := u.Judge(m); verdict != Hangs; verdict, again = u.Judge(m) {
					time.Sleep(again)
				}
				want := patience + 2*timeFor(int64(size+queued), rate)
				if (m.Age() - want).Abs() > uploadLook {
					t.Errorf("%d bytes at %.0f a second hang after %v, not %v", size, rate, m.Age(), want)
				}
			})
		}
	}
}
