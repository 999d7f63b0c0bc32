//go:build slow

package release

import (
	"context"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/node/nodetest"
	"holdfast/p2p/shardrpc"
	"holdfast/store/logs"
)

// ofLogs is the verbs of logs and of builds, aimed at a shard that is there. They are sent in the order of their names.
func (s *servedStage) ofLogs(p persona) map[string]func(ctx context.Context) error {
	cred := shardrpc.Credential{Charter: s.Vault.Signed, Grant: p.grant}
	client := shardrpc.NewClient(s.net.Host(p.key.Public()), shardrpc.Limits{})
	s.T.Cleanup(client.Close)
	node, vault, g := s.Me.Node.Public(), s.Vault.ID(), s.Certified
	h, name, row := client.Logs(node, vault, cred), logs.Name{Lane: p.key.Public(), Epoch: 1, Number: 1, Row: 3}, g.Rows[3]
	handed := name
	handed.Copy = logs.CopyOf(blake3.Sum256(row))
	build := shardrpc.Build{Nonce: nodetest.Nonce, Index: 3, Descriptor: g.Descriptor}
	for i := range g.Parsed.Code().N {
		if i != build.Index && len(build.Sources) < g.Parsed.Code().K {
			build.Sources = append(build.Sources, shardrpc.Source{Row: i, Node: node})
		}
	}
	closing := logs.Closing{Nonce: nodetest.Nonce, Descriptor: g.Descriptor, Index: 3, Size: int64(len(row))}
	all := map[string]func(ctx context.Context) error{}
	for verb, send := range map[string]func(ctx context.Context) error{
		"append":   func(ctx context.Context) error { return h.Append(ctx, name, 0, row) },
		"build":    func(ctx context.Context) error { return client.Build(ctx, node, vault, cred, build) },
		"close":    func(ctx context.Context) error { return h.Close(ctx, name, closing) },
		"fence":    func(ctx context.Context) error { return h.Fence(ctx, name.Lane, 1, ident.Signed{}) },
		"handover": func(ctx context.Context) error { return client.Handover(ctx, node, vault, cred, handed, row) },
		"logs":     func(ctx context.Context) error { _, err := h.List(ctx, logs.Query{From: name}); return err },
		"read":     func(ctx context.Context) error { _, err := h.Read(ctx, name, 0, 9); return err },
	} {
		all["shard "+verb] = func(ctx context.Context) error {
			s.seen["shard "+verb] = true
			return send(ctx)
		}
	}
	return all
}
