package nodetest

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/policy"
)

// SomeNode is a well-formed bootstrap address in a documentation range.
const SomeNode = "/ip4/192.0.2.1/tcp/4710/p2p/12D3KooWAedwHhuSiqSzFCoDw7FmjaVyk8SjaCDSysupczA2VLAC"

func goodConfig() nodeconfig.Config {
	return nodeconfig.Config{
		Network: "test-net", Zone: "rack 1", Listen: []string{"/ip4/127.0.0.1/tcp/0", "/ip6/::1/tcp/4710"},
		Bootstrap: []string{SomeNode, "/dns4/node.example/tcp/1/p2p/x"}, Capacity: 1 << 30, Admin: nodeconfig.DefaultAdmin,
	}
}

// InitConfig describes a node in dir that listens on loopback and knows no other.
func InitConfig(dir string) identity.InitConfig {
	c := goodConfig()
	c.Listen, c.Bootstrap = []string{"/ip4/127.0.0.1/tcp/0"}, nil
	return identity.InitConfig{Dir: dir, Config: c, Operator: ledgertest.Key("operator"), OperatorName: "example", Now: ledgertest.Start}
}

// Init creates the node that InitConfig describes.
func Init(t testing.TB, dir string) ledger.NodeCertificate {
	t.Helper()
	cert, err := identity.Init(InitConfig(dir))
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

// Policy returns the policy of a new node whose operator has set nothing but c.
func Policy(t testing.TB, c nodeconfig.Config, now func() time.Time) *policy.Policy {
	t.Helper()
	return PolicyIn(t, t.TempDir(), c, now)
}

// PolicyIn is Policy with the node in dir, where a test can change the operator's files.
func PolicyIn(t testing.TB, dir string, c nodeconfig.Config, now func() time.Time) *policy.Policy {
	t.Helper()
	Init(t, dir)
	keys, err := identity.ReadKeys(dir)
	must(t, err)
	o, err := policy.Load(dir, c, keys, now, slog.New(slog.DiscardHandler))
	must(t, err)
	o.Announce = func(context.Context) error { return nil }
	o.Renew = func(ident.Signed) error { return nil }
	return o
}

// VaultA and VaultB name vaults that have no charter.
var VaultA, VaultB = ident.SumDagCBOR([]byte("vault a")), ident.SumDagCBOR([]byte("vault b"))
