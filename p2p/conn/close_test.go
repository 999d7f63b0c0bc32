//go:build slow

package conn

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"

	"github.com/libp2p/go-libp2p/core/sec"
)

// farewell is a channel that passes its bytes on, and notes that it was asked for a last record.
type farewell struct {
	sec.SecureConn
	below net.Conn
	said  bool
}

func (f *farewell) Write(p []byte) (int, error) { return f.below.Write(p) }

func (f *farewell) Close() error {
	f.said = true
	return f.below.Close()
}

func TestCloseDoesNotWaitForAFullLine(t *testing.T) {
	for _, isFull := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			near, _ := net.Pipe() // the far end reads nothing
			below := &batched{Conn: near}
			secure := &farewell{below: below}
			c := &tlsConn{SecureConn: secure, below: below}
			if isFull {
				go func() {
					if _, err := c.Write([]byte("frame")); !errors.Is(err, io.ErrClosedPipe) {
						t.Errorf("the waiting write ends with %v", err)
					}
				}()
				synctest.Wait()
			}
			if err := c.Close(); err != nil || secure.said == isFull {
				t.Errorf("the line is full: %v; the last record is sent: %v; %v", isFull, secure.said, err)
			}
			if _, err := c.Write([]byte("late")); !errors.Is(err, net.ErrClosed) {
				t.Errorf("a later write ends with %v", err)
			}
		})
	}
}
