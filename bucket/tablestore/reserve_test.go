package tablestore

import (
	"testing"
	"time"

	"holdfast/bucket/journal"
)

// A table weighs 1000 until some day, and 10 after it.
func TestTheReserveRemembersAnEmptiedTable(t *testing.T) {
	const retention = 30
	day := func(n int) time.Time { return time.Date(2026, 1, 1+n, 0, 0, 0, 0, time.UTC) }
	for emptied := range 3 * retention {
		var s scales
		var m manifest
		for n := range emptied + 3*retention {
			weight := int64(1000)
			if n > emptied {
				weight = 10
			}
			m.Peak = m.Peak.with(weight, day(n), retention*24*time.Hour)
			m.Peak.Now = weight
			s.adopt(m, 0)
			if rows := s.reserve(journal.Extent{})[journal.RoomForDeletions]; n <= emptied+retention && rows < 2000 || n > emptied+2*retention+2 && rows != 60 {
				t.Fatalf("emptied on day %d: the reserve is %d on day %d", emptied, rows, n)
			}
		}
	}
}
