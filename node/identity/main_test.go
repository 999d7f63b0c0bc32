//go:build slow

package identity

import (
	"os"
	"testing"

	"holdfast/internal/dev/leaktest"
	"holdfast/node/nodeconfig"
)

func TestMain(m *testing.M) { os.Exit(leaktest.Run(m)) }

func must(t interface{ Fatal(...any) }, err error) {
	if err != nil {
		t.Fatal(err)
	}
}

const someNode = "/ip4/192.0.2.1/tcp/4710/p2p/12D3KooWAedwHhuSiqSzFCoDw7FmjaVyk8SjaCDSysupczA2VLAC"

func goodConfig() nodeconfig.Config {
	return nodeconfig.Config{
		Network: "test-net", Zone: "rack 1", Listen: []string{"/ip4/127.0.0.1/tcp/0", "/ip6/::1/tcp/4710"},
		Bootstrap: []string{someNode, "/dns4/node.example/tcp/1/p2p/x"}, Capacity: 1 << 30, Admin: nodeconfig.DefaultAdmin,
	}
}
