//go:build slow

package conn

import (
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyABacklogEarnsTime(t *testing.T) {
	for sent, want := range map[int]time.Duration{fairRate: 0, 3 * fairRate: 2 * time.Second, 1 << 30: mostBacklog} {
		synctest.Test(t, func(t *testing.T) {
			traffic := NewTraffic(0, 0)
			traffic.KeepLives()
			traffic.lifeOf("node").send(sent)
			if _, due := traffic.Life("node"); time.Until(due) != want {
				t.Errorf("%d bytes are due in %v", sent, time.Until(due))
			}
		})
	}
}

func TestDataOnASlowLineEarnsARoundTrip(t *testing.T) {
	for sent, want := range map[int]time.Duration{bulkWrite: 4 * time.Second, 0: -freeBacklog} {
		synctest.Test(t, func(t *testing.T) {
			traffic := NewTraffic(0, 0)
			traffic.KeepLives()
			life := traffic.lifeOf("node")
			traffic.NoteTrip("node", 4250*time.Millisecond)
			life.send(sent)
			if _, due := traffic.Life("node"); time.Until(due) != want {
				t.Errorf("%d bytes are due in %v", sent, time.Until(due))
			}
		})
	}
}

// fullBuffer is a connection that takes bytes only as fast as its line.
type fullBuffer struct {
	net.Conn
	rate int
}

func (b fullBuffer) Write(p []byte) (int, error) {
	<-time.After(time.Duration(len(p)) * time.Second / time.Duration(b.rate))
	return len(p), nil
}

func TestDataThatLeavesSlowlyEarnsTimeForAWholeBuffer(t *testing.T) {
	for name, c := range map[string]struct {
		size, rate int
		earns      bool
	}{
		"a thin line": {Piece, fairRate / 2, true},
		"a fast line": {Piece, 1 << 20, false},
		"a probe":     {100, fairRate / 2, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			traffic := NewTraffic(0, 0)
			traffic.KeepLives()
			m := &Metered{Conn: fullBuffer{rate: c.rate}, traffic: traffic, life: traffic.lifeOf("node")}
			if _, err := m.Write(make([]byte, c.size)); err != nil {
				t.Fatal(err)
			}
			if _, due := traffic.Life("node"); (time.Until(due) == mostBacklog) != c.earns {
				t.Errorf("%s: the bytes are due in %v", name, time.Until(due))
			}
		})
	}
}

func TestASecondConnectionIsNoSignOfLife(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		traffic, begun := NewTraffic(0, 0), time.Now()
		traffic.KeepLives()
		traffic.lifeOf("node")
		<-time.After(time.Second)
		traffic.lifeOf("node")
		if heard, _ := traffic.Life("node"); !heard.Equal(begun) {
			t.Errorf("heard %v after the first connection", heard.Sub(begun))
		}
	})
}
