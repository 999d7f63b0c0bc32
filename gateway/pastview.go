package gateway

import (
	"context"
	"errors"

	"holdfast/bucket/table"
	"holdfast/gateway/bucketaccess"
	"holdfast/gateway/bucketvault"
)

// This file holds a gateway that serves the past to the rule of every rewind.
//
// SPEC: A gateway that serves an earlier state also follows the newest one, and applies this rule to each request.

func (c Config) showsPast() bool { return c.ReadOnly && !c.At.IsZero() }

// open makes one attempt to open the store and, if that shows the past, the present beside it.
func (g *Gateway) open(ctx context.Context) (*bucketvault.Store, error) {
	s, err := g.cfg.open(ctx)
	if err != nil || !g.cfg.showsPast() {
		return s, err
	}
	present, err := g.cfg.openPresent(ctx)
	if err != nil {
		return nil, errors.Join(err, s.Close(ctx))
	}
	_ = g.revoked.Look(ctx, s) // a table that cannot be read fails each request
	if err := g.revoked.Look(ctx, present); err != nil {
		g.warn("until the newest state can be read, no policy or ACL opens anything here, "+
			"and keys that other machines have removed or revoked since that time may work: %v", err)
	}
	g.present.Store(present)
	return s, nil
}

// openPresent succeeds also if the newest state is garbage, since that may be why the past is served.
func (c Config) openPresent(ctx context.Context) (*bucketvault.Store, error) {
	c.Succession = Succession{}
	c.trustee = true
	c.CacheSize = -1                 // it reads no content
	c.Options.Warn = func(string) {} // the other store tells of the nodes
	return c.openStore(ctx)
}

// newest returns the table that says who has access now, given the one that is served.
func (g *Gateway) newest(served table.Reader) table.Reader {
	if present := g.present.Load(); present != nil {
		return present
	}
	return served
}

// shown returns the store as clients see it.
func (g *Gateway) shown(s *bucketvault.Store) table.Store {
	present := g.present.Load()
	if present == nil {
		return forClients{s}
	}
	return pastForClients{s, bucketaccess.Limited(s, present)}
}

type pastForClients struct {
	*bucketvault.Store
	limited table.Reader
}

func (s pastForClients) View(ctx context.Context, read func(table.View) error) error {
	return s.limited.View(ctx, read)
}
