//go:build slow

package drill

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestPaceOfSegmentsThatArriveWhole(t *testing.T) {
	const segment, chunk = 32 << 20, 1 << 20
	for _, each := range []time.Duration{100 * time.Millisecond, 7 * time.Second, 5 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			ctx, enough := context.WithCancel(t.Context())
			defer enough()
			w := stopwatch{begun: time.Now(), enough: enough}
			for read := int64(0); read < 10*segment; read += chunk {
				if read%segment == 0 {
					time.Sleep(each)
				}
				if ctx.Err() != nil {
					break
				}
				w.lap(read + chunk)
			}
			bytes, spent := w.stop()
			if got := scale(spent, 10*segment, bytes); got != 10*each || bytes > probeBytes {
				t.Errorf("%v a segment: ten are estimated at %v, after reading %d bytes", each, got, bytes)
			}
		})
	}
}
