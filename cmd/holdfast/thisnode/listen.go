package thisnode

import (
	"fmt"
	"net/netip"
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/reach"
)

// ListenForms names what --listen takes for a node.
const ListenForms = "IP:PORT, IP, PORT or multiaddr to listen on"

// Multiaddrs returns the values of --listen as node.toml has them. An IP address alone gets the default port.
// What begins like a multiaddr stays as it is, for the configuration to check.
func Multiaddrs(listen []string) (all []string, _ error) {
	for _, text := range listen {
		if text == "" || strings.HasPrefix(text, "/") {
			all = append(all, text)
			continue
		}
		at, err := reach.ParseListen(text)
		if err != nil {
			return nil, exit.BadValuef("listen", "%.80q is not an address such as 0.0.0.0:%[2]d or /ip4/0.0.0.0/tcp/%[2]d", text, nodeconfig.DefaultPort)
		}
		if _, notIP := netip.ParseAddr(text); notIP == nil {
			at = netip.AddrPortFrom(at.Addr(), nodeconfig.DefaultPort)
		}
		ip, version := at.Addr().Unmap(), 6
		if ip.Is4() {
			version = 4
		}
		all = append(all, fmt.Sprintf("/ip%d/%v/tcp/%d", version, ip, at.Port()))
	}
	return all, nil
}
