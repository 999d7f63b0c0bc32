package nodeconfig

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"holdfast/internal/system/sockets"
)

const (
	// DefaultPort is the port of a machine's first node.
	DefaultPort = 4710
	// portsTried keeps a machine's nodes close enough to find each other behind one router.
	portsTried = 16
)

// FreeListen returns all of this machine's addresses, at the first port from DefaultPort on that is free now.
func FreeListen() ([]string, error) {
	hosts := []string{"0.0.0.0"}
	if tryPort("::", 0) == nil {
		hosts = append(hosts, "::")
	}
	return freeListen(hosts, tryPort)
}

func freeListen(hosts []string, try func(host string, port int) error) (listen []string, err error) {
	for port := DefaultPort; port < DefaultPort+portsTried; port++ {
		listen = nil
		for _, host := range hosts {
			if err = try(host, port); err != nil {
				break
			}
			listen = append(listen, fmt.Sprintf("/ip%s/%s/tcp/%d", ipVersion(host), host, port))
		}
		if err == nil {
			return listen, nil
		}
	}
	return nil, fmt.Errorf("no port from %d to %d is free: %w", DefaultPort, DefaultPort+portsTried-1, err)
}

func ipVersion(host string) string {
	if strings.Contains(host, ":") {
		return "6"
	}
	return "4"
}

func tryPort(host string, port int) error {
	return sockets.Try(sockets.System{}, "tcp"+ipVersion(host), net.JoinHostPort(host, strconv.Itoa(port)))
}
