//go:build slow

package commandtest

import (
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/testnet"
)

var dayRecords = flag.Int("day-records", 17_280, "the records of BenchmarkBusyDay")

// BenchmarkBusyDay restores a day's log on an empty machine: a record of 3 kB every five seconds, in 24 commits, from
// nodes that are 50 ms away. The nodes run in this process.
func BenchmarkBusyDay(b *testing.B) {
	const size, commits = 3000, 24
	var oneWay atomic.Int64
	s := newLogShop(b, testnet.Config{Front: func(port int) (int, error) { return delayed(b, port, &oneWay) }})
	data := clitest.Noise(size * *dayRecords)
	for i := range *dayRecords {
		s.send(data[i*size:][:size], time.Now())
		if i%(*dayRecords/commits) == 0 {
			s.commit()
		}
	}
	s.killGateway()
	oneWay.Store(int64(25 * time.Millisecond))
	for i := 0; b.Loop(); i++ {
		s.On(fmt.Sprint("empty-", i))
		target := b.TempDir()
		s.Run(0, "recover", "--phrase-file", s.Kit, "--database", "orders", "--target", target)
		if log, err := os.ReadFile(filepath.Join(target, "log", binlog)); err != nil || string(log) != string(data) {
			b.Fatalf("the log has %d of %d bytes: %v", len(log), len(data), err)
		}
	}
}

// delayed returns a port of loopback that leads to another, with a delay in each direction.
func delayed(b *testing.B, port int, delay *atomic.Int64) (int, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	b.Cleanup(func() { l.Close() })
	go func() {
		for near, err := l.Accept(); err == nil; near, err = l.Accept() {
			far, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
			if err != nil {
				near.Close()
				continue
			}
			go relay(near, far, delay)
			go relay(far, near, delay)
		}
	}()
	return l.Addr().(*net.TCPAddr).Port, nil
}

func relay(from, to net.Conn, delay *atomic.Int64) {
	type packet struct {
		due  time.Time
		data []byte
	}
	line := make(chan packet, 4096)
	go func() {
		defer close(line)
		for buffer := make([]byte, 64<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			line <- packet{time.Now().Add(time.Duration(delay.Load())), append([]byte(nil), buffer[:n]...)}
		}
	}()
	defer to.Close()
	for p := range line {
		time.Sleep(time.Until(p.due)) // the delay of the line
		if _, err := to.Write(p.data); err != nil {
			from.Close()
		}
	}
}
