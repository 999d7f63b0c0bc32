package testnet

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
)

// Ports are taken from below those that systems give to outgoing connections, so
// that a node finds its own free when it is started again.
const (
	firstPort = 20000
	lastPort  = 32000
)

var errNoPort = errors.New("no free port")

// FreePorts reserves unused TCP ports of 127.0.0.1 until Down or the end of the process. The UDP port
// of the same number stands for the reservation, so that no other test network takes the port of a
// node that has not started yet or is down for a while.
func (n *Network) FreePorts(count int) ([]int, error) {
	var ports []int
	start := rand.IntN(lastPort - firstPort)
	for i := range lastPort - firstPort {
		if len(ports) == count {
			return ports, nil
		}
		if port := firstPort + (start+i)%(lastPort-firstPort); n.reserve(port) {
			ports = append(ports, port)
		}
	}
	return nil, errNoPort
}

func (n *Network) reserve(port int) bool {
	addr := fmt.Sprintf("127.0.0.1:%d", port)
	token, err := net.ListenPacket("udp4", addr)
	if err != nil {
		return false
	}
	l, err := net.Listen("tcp4", addr)
	if err != nil || l.Close() != nil {
		token.Close()
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.reserved = append(n.reserved, token)
	return true
}

func (n *Network) releasePorts() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, token := range n.reserved {
		token.Close()
	}
	n.reserved = nil
}
