package pace

import (
	"testing"
	"testing/synctest"
	"time"
)

// A node that has withstood a trial is left alone only with the downloads that move.
func TestStuckReadGetsATrialWhileItsNodeRests(t *testing.T) {
	for _, moves := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			reads, done := NewReads(func() int64 { return 0 }), make(chan struct{})
			close(done)
			other := Download{Meter: download(t, 1<<20), Done: done, Err: func() error { return nil }}
			if reads.Try(other, func() (Download, bool) { return Download{}, true }) {
				t.Fatal("a download that has succeeded has lost its trial")
			}
			slow := download(t, 1<<20)
			slow.Open(busy{since: time.Now()})
			time.Sleep(trialTime)
			if moves {
				slow.Received(1)
			}
			tried := false
			reads.Try(Download{Meter: slow}, func() (Download, bool) {
				tried = true
				return Download{}, false
			})
			if tried == moves {
				t.Errorf("the download moves: %v; it got a trial: %v", moves, tried)
			}
		})
	}
}
