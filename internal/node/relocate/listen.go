package relocate

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// portsTried keeps a machine's nodes close enough to find each other behind one router.
const portsTried = 16

// FitListen returns valid addresses of node.toml as this machine can listen on them. An IP address that it lacks
// becomes all of its addresses, and a port that is taken becomes the next free one. It leaves out what nothing mends.
func FitListen(listen []string) (fitted []string) {
	for _, addr := range listen {
		parts := strings.Split(addr, "/") // "", ip4, HOST, tcp, PORT
		family, host := parts[1], parts[2]
		first, err := strconv.Atoi(parts[4])
		if err != nil || !strings.HasPrefix(family, "ip") {
			fitted = append(fitted, addr)
			continue
		}
		if !canListen(family, host, 0) {
			host = map[string]string{"ip4": "0.0.0.0", "ip6": "::"}[family]
		}
		for port := first; port < first+portsTried; port++ {
			if canListen(family, host, port) {
				fitted = append(fitted, fmt.Sprintf("/%s/%s/tcp/%d", family, host, port))
				break
			}
		}
	}
	return slices.Compact(fitted)
}

func canListen(family, host string, port int) bool {
	l, err := net.Listen("tcp"+strings.TrimPrefix(family, "ip"), net.JoinHostPort(host, strconv.Itoa(port)))
	return err == nil && l.Close() == nil
}
