package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/pinning"
	"holdfast/gateway/ipfs/trustless"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/p2p/bitswap"
	"holdfast/vault/buckets/bucketview"
)

// IPFSDoor is the name of the door with the Pinning Service API and the trustless gateway.
const IPFSDoor = "ipfs"

const (
	firstCollect = 10 * time.Minute // after the start, so that a restart does not begin with it
	collectEvery = 24 * time.Hour
)

// IPFS says how pins are fetched.
type IPFS struct {
	Gateways []*url.URL    // are asked after a request's origins
	Stall    time.Duration // how long a source may take for one block; above 0
	Limits   ipfs.FetchLimits
	Finished func(ipfs.Pin) // gets each pin that is pinned or has failed, concurrently; may be nil
}

// TokenFile returns the file with the tokens of the Pinning Service API.
func (c Config) TokenFile() string { return accesskeys.TokenFile(c.Home.VaultDir(c.Name)) }

// IPFS returns the door for IPFS clients. It fails if the file of tokens is invalid.
func (g *Gateway) IPFS(at *Listener, c IPFS) (Door, error) {
	tokens, err := accesskeys.Watch(g.cfg.TokenFile(), func(err error) { g.warn("%v", err) })
	if err != nil {
		return Door{}, err
	}
	working := g.revoked.Guard(tokens.Current, func(k accesskeys.Key) {
		g.warn("the token %s was removed, so it is refused; remove it here too: %v", k.Name, remedy.Command{"ipfs", "token", "remove", k.ID})
	})
	failures := &throttle{warn: g.cfg.Options.Warn}
	report := func(err error) {
		g.noteLoss(err)
		if !errors.Is(err, table.ErrUnavailable) { // the gateway's state shows that
			failures.tell(fmt.Sprintf("an IPFS request has failed: %v", err))
		}
	}
	origins := func(p ipfs.Pin) ([]ipfs.Origin, func()) {
		if at.External != nil { // the proxy's address says nothing about its client
			p.From = netip.Addr{}
		}
		return c.origins(p)
	}
	return at.Door(IPFSDoor, func(s table.Store) (http.Handler, func(context.Context)) {
		pins := pinning.New(pinning.Config{Store: s, Tokens: working, Origins: origins, Limits: c.Limits, Finished: c.Finished, Report: report})
		blocks := trustless.NewHandler(s, report)
		blocks.SpoolDir = g.spoolDir()
		if present := g.present.Load(); present != nil {
			blocks.LimitTo(present)
		}
		return g.routeIPFS(g.lookFirst(s, pins), blocks), pins.Run
	}), nil
}

// routeIPFS uses no ServeMux, which would redirect paths with . or .. in them.
func (g *Gateway) routeIPFS(pins, blocks http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path := r.URL.Path; {
		case strings.HasPrefix(path, "/ipfs/"):
			blocks.ServeHTTP(w, r)
		case path == "/pins", strings.HasPrefix(path, "/pins/"):
			pins.ServeHTTP(w, r)
		case path == "/_livez":
			answerHealth(w, !g.stopping.Load(), "")
		case path == "/_readyz":
			answerHealth(w, g.Status().Ready, "")
		default:
			http.Error(w, "this server has /pins and /ipfs/CID", http.StatusNotFound)
		}
	})
}

func (c IPFS) origins(p ipfs.Pin) (all []ipfs.Origin, done func()) {
	peers := bitswap.Peers(p.Origins, p.From, c.Stall)
	for _, peer := range peers {
		all = append(all, peerOrigin{peer})
	}
	for _, u := range c.Gateways {
		all = append(all, &trustless.Origin{Gateway: u, Root: p.Root, Limits: c.Limits.Limits, Stall: c.Stall})
	}
	return all, func() {
		for _, peer := range peers {
			peer.Close()
		}
	}
}

// peerOrigin tells which of a peer's failures last.
type peerOrigin struct{ peer *bitswap.Peer }

func (o peerOrigin) Fetch(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
	err := o.peer.Fetch(ctx, want, got)
	if errors.Is(err, bitswap.ErrScope) {
		return &ipfs.Fault{Err: err, Lasting: true}
	}
	return err
}

// collect removes unused IPFS blocks daily, by the members' time.
func (g *Gateway) collect(ctx context.Context, s *bucketvault.Store) error {
	blocks := &chore{kind: bucketview.GatewayCollect, severity: concern.Warning, undone: "unused IPFS blocks are not removed"}
	return g.whenDue(ctx, s, "collect IPFS blocks", firstCollect, func() time.Duration {
		_, err := ipfs.Collect(ctx, s, s.Vault.Now(), ipfs.DefaultKeep)
		if ctx.Err() == nil {
			g.attempted(blocks, err)
		}
		if err != nil {
			return expireEvery
		}
		return collectEvery
	})
}
