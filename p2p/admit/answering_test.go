//go:build slow

package admit

import (
	"fmt"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// unread is a stream whose peer reads nothing.
type unread struct {
	idleStream
	late chan struct{}
}

func (u unread) Write([]byte) (int, error) {
	<-u.late
	return 0, os.ErrDeadlineExceeded
}

func (u unread) SetWriteDeadline(time.Time) error {
	u.late <- struct{}{}
	return nil
}

func TestUnreadDHTAnswersLeaveRoom(t *testing.T) {
	const largeAnswers, largeAnswersPerPeer = 32, 4
	synctest.Test(t, func(t *testing.T) {
		large, answer := NewGate(largeAnswers, largeAnswersPerPeer), make([]byte, largeAnswer+1)
		var writers sync.WaitGroup
		var streams []unread
		ended := make(chan string, 2*largeAnswers)
		write := func(ip string) {
			u := unread{idleStream{conn: idleConn{peer: peer.ID(fmt.Sprint(len(streams))), from: at(t, ip, 1)}}, make(chan struct{})}
			streams = append(streams, u)
			writers.Go(func() {
				_, err := large.Answering(u).Write(answer)
				ended <- fmt.Sprint(ip, ": ", err)
			})
			synctest.Wait()
		}
		for range largeAnswers + 1 {
			write("203.0.113.1")
		}
		write("198.51.100.1")
		var got []string
		for len(ended) > 0 {
			got = append(got, <-ended)
		}
		if want := fmt.Sprintf("[203.0.113.1: %v 203.0.113.1: %v]", ErrBusy, os.ErrDeadlineExceeded); fmt.Sprint(got) != want {
			t.Errorf("ended: %v, want %s", got, want)
		}
		for _, u := range streams {
			close(u.late)
		}
		writers.Wait()
		if large.total != 0 {
			t.Errorf("%d places are still taken", large.total)
		}
	})
}
