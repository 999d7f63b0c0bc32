package thisnode

import (
	"slices"
	"strings"

	"holdfast/node/nodeconfig"
)

func OnLoopbackOnly(c nodeconfig.Config) bool {
	return !slices.ContainsFunc(c.Listen, func(addr string) bool {
		return !strings.HasPrefix(addr, "/ip4/127.") && !strings.HasPrefix(addr, "/ip6/::1/")
	})
}

// RouterOf returns the router setting of a new node. By default it is off in test networks, on
// loopback, and for a node that announces its own address.
func RouterOf(flag string, c nodeconfig.Config) string {
	switch {
	case flag == "off":
		return ""
	case flag != "":
		return flag
	case strings.HasPrefix(c.Network, "test-"), len(c.Announce) > 0, OnLoopbackOnly(c):
		return ""
	}
	return "auto"
}
