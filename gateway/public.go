package gateway

import (
	"context"
	"errors"
	"fmt"

	"holdfast/bucket/table"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/bg"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/buckets/bucketview"
)

// This file tells the owner of buckets and objects that only their ACLs make public.

// watchPublic keeps a note for each such bucket. A standby leaves that to the writer.
func (g *Gateway) watchPublic(ctx context.Context, s *bucketvault.Store) error {
	if g.public == nil {
		g.report(bucketview.GatewayPublic)
		return nil
	}
	g.public.Assume(g.wasPublic)
	logged := map[string]bool{} // until the bucket is closed, so that objects that come and go do not fill the log
	for _, name := range g.wasPublic {
		logged[name] = true
	}
	log := func(c concern.Concern) {
		if !logged[c.Key] {
			logged[c.Key] = true
			g.warn("%s", c)
		}
	}
	warn := withoutRepeats(g.cfg.Options.Warn)
	return every(ctx, "look for public objects", watchEvery, func() {
		if s.Defers() {
			return
		}
		closed, err := g.public.Step(ctx, g.shown(s))
		if err != nil && ctx.Err() == nil && !errors.Is(err, table.ErrUnavailable) {
			warn("the gateway cannot tell which objects are public, and tries again: " + brief(err.Error()))
		}
		for _, name := range closed {
			delete(logged, name)
		}
		g.reportWith(log, bucketview.GatewayPublic, g.cfg.publicConcerns(g.public.Found()))
	}, bg.AtOnce())
}

// publicConcerns returns a note for each bucket. Its command names the vault where that is needed, since routes get it as it is.
func (c Config) publicConcerns(buckets []string) (all []concern.Concern) {
	if len(buckets) == 0 {
		return nil
	}
	where := prose.Mark(c.ReadOnly, " where the gateway that writes runs")
	for _, name := range buckets {
		next := remedy.Stepf("if that is meant, give the bucket a public policy; if not, close it%s, which breaks unsigned links to those objects and all other access by a public ACL: %v",
			where, c.forWriter(remedy.Command{"bucket", "create", name, "--ignore-public-acls"}))
		if c.showsPast() {
			next = remedy.Stepf("if that is not meant, serve this past state without --anonymous, which breaks all unsigned links")
		}
		all = append(all, concern.Concern{
			Kind: bucketview.GatewayPublic, Key: name, Severity: concern.Note,
			Subject: fmt.Sprintf("anyone can list or read some objects of bucket %s without a key, because they or the bucket have a public ACL", name),
		}.With(next))
	}
	return all
}

// forWriter makes a command name the vault, if this gateway writes and its machine has several.
func (c Config) forWriter(line remedy.Command) remedy.Command {
	if names, err := c.Home.Names(); err == nil && len(names) <= 1 {
		return line
	}
	return line.WithIf(!c.ReadOnly, "--vault", c.Name)
}
