package p2p

import (
	"net/netip"
	"testing"
)

func TestNodesOnThisMachineAreToldFromOthers(t *testing.T) {
	own := []netip.Addr{netip.MustParseAddr("192.168.1.2")}
	node := func(proved string, told ...string) (n Node) {
		if proved != "" {
			n.Proved = "/ip4/" + proved + "/tcp/4710"
		}
		for _, ip := range told {
			n.Addrs = append(n.Addrs, "/ip4/"+ip+"/tcp/4710")
		}
		return n
	}
	local := node("127.0.0.1", "127.0.0.1")
	for name, c := range map[string]struct {
		nodes []Node
		want  bool
	}{
		"none":                  {nil, false},
		"loopback":              {[]Node{local, node("127.0.0.2", "127.0.0.2")}, true},
		"the machine's address": {[]Node{local, node("192.168.1.2", "203.0.113.7", "192.168.1.2")}, true},
		"one is away":           {[]Node{local, node("", "192.168.1.2")}, true},
		"one outer address":     {[]Node{node("127.0.0.1", "203.0.113.7"), node("127.0.0.1", "203.0.113.7")}, true},
		"one is distant":        {[]Node{local, node("192.168.1.3", "192.168.1.3", "127.0.0.1")}, false},
		"one is relayed":        {[]Node{local, node("")}, false},
		"a tunnel":              {[]Node{local, node("127.0.0.1", "10.0.0.5", "127.0.0.1")}, false},
	} {
		if got := allAt(own, c.nodes); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
