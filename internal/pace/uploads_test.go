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
