//go:build slow

package conn

import (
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
