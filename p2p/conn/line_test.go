package conn

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

func TestOnlyALoneNodeBesideOtherMachinesIsNoSignOfTheLine(t *testing.T) {
	for name, c := range map[string]struct {
		near, far []peer.ID
		counts    bool
	}{
		"a shop":                       {[]peer.ID{"own", "own"}, []peer.ID{"cafe"}, false},
		"a shop that has reached none": {[]peer.ID{"own"}, nil, true},
		"a store with a friend's seat": {[]peer.ID{"own", "seat"}, []peer.ID{"friend"}, true},
		"a store that is on its own":   {[]peer.ID{"own", "seat"}, nil, true},
	} {
		traffic := NewTraffic(0, 0)
		for _, p := range c.near {
			traffic.line.meet(p, true)
		}
		for _, p := range c.far {
			traffic.line.meet(p, false)
		}
		traffic.line.hear(1, true, 1)
		if counts := traffic.SignsOfLine() > 0; counts != c.counts || traffic.IsLoneNode("own") == c.counts {
			t.Errorf("%s: its own bytes count: %v", name, counts)
		}
		before := traffic.SignsOfLine()
		traffic.line.hear(1, false, 1)
		if traffic.SignsOfLine() == before || traffic.IsLoneNode("cafe") {
			t.Errorf("%s: another machine does not count", name)
		}
	}
}
