package archtest

import (
	"slices"
	"strings"
	"testing"
)

// lightFolders have no package that links libp2p's host. Such a test program takes seconds to link, and stands behind
// the tag slow. One careless import would make that of all packages above.
var lightFolders = []string{
	"bucket", "chunker", "erasure", "ledger", "s3key", "seal", "snapshot", "store",
	"app/backup/servers", "gateway/bucketaccess", "gateway/ipfs", "gateway/revocations", "gateway/s3", "gateway/spool",
	"node/audit", "node/backupwatch", "node/book", "node/order", "node/repair", "offsite/branch", "offsite/layout", "offsite/verify",
	"p2p/conn", "p2p/friendrpc", "p2p/ledgerrpc", "p2p/rpc", "p2p/shardrpc", "placement/holdings", "placement/margin",
	"recovery/disks", "recovery/putback", "vault/index", "vault/jobs", "vault/object",
}

func TestLightPackagesLinkNoHost(t *testing.T) {
	const host = module + "/p2p"
	eachSystem(t, func(t *testing.T, goos string) {
		g := graph(t, goos)
		ways := map[string][]string{host: {host}} // to the host; nil for a package without one
		var wayOf func(pkg string) []string
		wayOf = func(pkg string) []string {
			if way, isKnown := ways[pkg]; isKnown {
				return way
			}
			ways[pkg] = nil
			for _, imported := range g[pkg] {
				if way := wayOf(imported); way != nil {
					ways[pkg] = slices.Concat([]string{pkg}, way)
					break
				}
			}
			return ways[pkg]
		}
		if wayOf(module+"/node") == nil {
			t.Fatal("a node must link the host, so the search is wrong")
		}
		for _, folder := range lightFolders {
			if _, exists := g[module+"/"+folder]; !exists {
				t.Errorf("there is no package %s", folder)
			}
			for pkg := range g {
				if strings.HasPrefix(pkg+"/", module+"/"+folder+"/") && wayOf(pkg) != nil {
					t.Errorf("%s must stay light: %s", folder, strings.Join(wayOf(pkg), " imports "))
				}
			}
		}
	})
}
