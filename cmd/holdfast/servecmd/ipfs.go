package servecmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/gateway/ipfs/trustless"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// ipfsListen is where the IPFS door listens by default.
const ipfsListen = "127.0.0.1:9097"

// finishedMessage is printed by serve when an IPFS pin is complete or has failed.
type finishedMessage struct {
	ID     string `json:"id"`            // the request ID of the pin
	Root   string `json:"root"`          // the root's CID
	Status string `json:"status"`        // pinned or failed
	Why    string `json:"why,omitempty"` // it has failed
	Blocks int64  `json:"blocks"`        // below the root
	Bytes  int64  `json:"bytes"`         // their size
}

func (finishedMessage) MessageType() string { return "ipfs_pin_finished" }

func serveIPFS(a *cli.App, update UpdateCopies) *cobra.Command {
	p := process{updateCopies: update}
	var d ipfsDoor
	c := &cobra.Command{
		Use: "ipfs", Short: "serve a vault as an IPFS pinning service and trustless gateway", Args: cli.Exactly(0),
		Long: "Runs until Ctrl-C. The first start makes a token, and prints the command for ipfs pin remote.\n" +
			"Blocks are fetched from a request's origins and from --gateway; no public network is joined.\n" +
			"Below /ipfs/ it serves only the roots that holdfast ipfs publish has named.\n\n" +
			"A vault has one gateway that writes. To serve S3 too, use holdfast serve s3 --ipfs-listen ADDRESS.",
		Example: "  holdfast serve ipfs\n  holdfast serve ipfs --gateway http://127.0.0.1:8080",
		RunE: func(c *cobra.Command, _ []string) error {
			doors, err := d.doors()
			if err != nil {
				return gateways.Explain(err)
			}
			return p.run(c.Context(), a, doors...)
		},
	}
	p.flags(c)
	d.flags(c)
	c.Flags().BoolVar(&d.noFirstToken, "no-first-token", false, "never make a token, so that no secret gets into a log")
	return c
}

// ipfsDoor is the door with the Pinning Service API and the trustless gateway.
type ipfsDoor struct {
	addressFlags
	prefix       string // of its flags' names
	gateways     []string
	stall        time.Duration
	limits       ipfs.FetchLimits
	noFirstToken bool
}

func (d *ipfsDoor) flags(c *cobra.Command) {
	d.add(c, ipfsListen)
	d.fetchFlags(c, "")
}

func (d *ipfsDoor) fetchFlags(c *cobra.Command, prefix string) {
	d.prefix = prefix
	c.Flags().StringArrayVar(&d.gateways, prefix+"gateway", nil, "`URL` of a trustless IPFS gateway to ask for blocks that a pin's origins lack; can be repeated")
	cli.SpanFlag(c.Flags(), &d.stall, prefix+"stall-timeout", time.Minute, "how long an IPFS origin may take for one block")
	cli.SpanFlag(c.Flags(), &d.limits.Time, prefix+"pin-timeout", ipfs.MaxPinTime, "how long one IPFS pin may take, with its retries")
	c.Flags().IntVar(&d.limits.Blocks, prefix+"max-blocks", dag.MaxBlocks, "how many blocks one IPFS pin may have")
	c.Flags().IntVar(&d.limits.Depth, prefix+"max-depth", dag.MaxDepth, "how many links deep one IPFS pin may be")
}

func (d *ipfsDoor) repeated(flag string) []string {
	if flag == d.prefix+"gateway" {
		return d.gateways
	}
	return nil
}

func (d *ipfsDoor) doors() ([]door, error) {
	if _, err := d.address(); err != nil {
		return nil, err
	}
	_, err := d.config()
	return []door{d}, err
}

func (d *ipfsDoor) config() (c gateway.IPFS, err error) {
	switch l := d.limits; {
	case d.stall <= 0:
		return c, exit.Usagef("--%sstall-timeout must be above 0", d.prefix)
	case l.Time <= 0 || l.Time > ipfs.MaxPinTime:
		return c, exit.Usagef("--%spin-timeout must be above 0, and at most %s", d.prefix, prose.FormatSpan(ipfs.MaxPinTime))
	case l.Blocks < 1 || l.Blocks > dag.MaxBlocks:
		return c, exit.Usagef("--%smax-blocks must be between 1 and %d", d.prefix, dag.MaxBlocks)
	case l.Depth < 1 || l.Depth > dag.MaxDepth:
		return c, exit.Usagef("--%smax-depth must be between 1 and %d", d.prefix, dag.MaxDepth)
	}
	c = gateway.IPFS{Stall: d.stall, Limits: d.limits}
	for _, text := range d.gateways {
		u, err := trustless.ParseGateway(text)
		if err != nil {
			return c, exit.Usagef("--%sgateway: %w", d.prefix, err)
		}
		c.Gateways = append(c.Gateways, u)
	}
	return c, nil
}

func (d *ipfsDoor) open(ctx context.Context, a *cli.App, g *gateway.Gateway, c gateway.Config) (opened gateway.Door, done func(), err error) {
	at, _ := d.address() // doors has checked both
	config, _ := d.config()
	l, err := gateway.Listen(ctx, at, c.Options.Warn)
	if err != nil {
		return opened, nil, err
	}
	done = func() { _ = l.Close() } // the gateway has closed the listener if it has started
	config.Finished = func(p ipfs.Pin) { tellPin(a, p) }
	if opened, err = g.IPFS(l, config); err != nil {
		done()
	}
	return opened, done, explainTokens(err)
}

func tellPin(a *cli.App, p ipfs.Pin) {
	a.Report(finishedMessage{p.ID, p.Root.String(), string(p.Status), p.Why, p.Blocks, p.Bytes}, func() {
		if p.Status == ipfs.Pinned {
			a.Say("pinned %s (%s, %s)", p.Root, prose.Plural(int(p.Blocks), "block"), prose.FormatSize(p.Bytes))
		} else {
			a.Warn("%s is not pinned: %s", p.Root, p.Why)
		}
	})
}

func (d *ipfsDoor) introduce(ctx context.Context, a *cli.App, opened gateway.Door, c gateway.Config) error {
	if !d.noFirstToken && !inJournal(a) {
		if made, err := makeFirstToken(ctx, a, c, opened.URL); made || err != nil {
			return err
		}
	}
	if set, err := accesskeys.Load(c.TokenFile()); err == nil && len(set.All()) == 0 {
		a.Warn("no token exists, so pin requests are refused; make one: %v", remedy.Command{"ipfs", "token", "add", "NAME"})
	}
	return nil
}
