package drain

import (
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/release"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/store"
)

// This file holds how a Giver asks where its shards and their segments are. It need not be a member of their vaults.

// shard is one of this node's, as it was last examined.
type shard struct {
	key      store.Key
	size     int64 // in a forecast: of all shards that it stands for
	position int64
	code     erasure.Code // zero until it is read

	state      shardState
	isDisputed bool         // members differ about a row of its segment, as during a move
	obstacle   ObstacleKind // that keeps its space; empty for none
	trash      time.Duration
}

type shardState int

const (
	unanswered shardState = iota // too few members have answered
	unplaced                     // no quorum names one holder, or the shard cannot be read
	heldHere
	elsewhere
)

// How many vaults are asked about at a time, and how many nodes of each.
const (
	vaultsAtOnce = 16
	nodesAtOnce  = 8
)

// examine updates some shards, and returns a plan for their moves. A node that has answered within lately counts as up.
func (g *Giver) examine(ctx context.Context, shards []*shard, lately time.Duration) *movePlan {
	byVault := map[ident.CID][]*shard{}
	for _, s := range shards {
		s.state, s.isDisputed, s.obstacle = unanswered, false, Unanswered
		byVault[s.key.Vault] = append(byVault[s.key.Vault], s)
	}
	plan := &movePlan{self: g.Self(), vaults: map[ident.CID]*vaultPlan{}, taken: map[ident.PublicKey]int64{}}
	asking, cancel := ctx, func() {}
	if deadline, ok := ctx.Deadline(); ok { // a dead vault must leave time for the search
		asking, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
	}
	defer cancel()
	for _, v := range fan.Map(slices.Collect(maps.Values(byVault)), vaultsAtOnce, func(some []*shard) *vaultPlan { return g.locate(asking, some) }) {
		if v != nil {
			plan.vaults[v.chain.ID()] = v
		}
	}
	up := g.nodesOf(ctx, plan, lately)
	for id, v := range plan.vaults {
		v.seat(up, g.Drains(id), g.Now())
		for _, s := range byVault[id] {
			v.judge(s)
		}
	}
	limited, stop := context.WithTimeout(ctx, roomLimit)
	defer stop()
	fan.Each(slices.Collect(maps.Values(plan.vaults)), vaultsAtOnce, func(v *vaultPlan) { g.askRoom(limited, v, plan.self.Certificate.Node) })
	return plan
}

// roomLimit is how long one look waits for the takers of all vaults.
const roomLimit = 5 * time.Second

// askRoom lowers the space of a vault's takers to what their quotas leave. A taker that does not answer keeps
// the space that it has announced.
func (g *Giver) askRoom(ctx context.Context, v *vaultPlan, self ident.PublicKey) {
	v.room = fan.Map(v.up, nodesAtOnce, func(n p2p.Node) int64 {
		node := n.Certificate.Node
		isTaker := n.Space != 0 && node != self && !v.drains[node].Active
		if v.obstacle != "" || !isTaker {
			return 0
		}
		room, err := g.Room(ctx, v.chain, node)
		if err != nil {
			return n.Space
		}
		return room
	})
}

// locate asks a vault's members who holds the segments of some shards. It returns nil if the charter is unknown.
func (g *Giver) locate(ctx context.Context, shards []*shard) *vaultPlan {
	chain, err := g.Charters.Newest(ctx, shards[0].key.Vault)
	if err != nil {
		return nil
	}
	v := &vaultPlan{chain: chain, rows: map[ident.CID][]ident.PublicKey{}}
	var some []*shard
	rows := 0
	for _, s := range shards {
		if !g.readCode(ctx, s) {
			s.state, s.obstacle = unplaced, NoTaker
			continue
		}
		if rows+s.code.N > ledger.MaxNames {
			if !g.askRows(ctx, v, some) {
				return v
			}
			some, rows = nil, 0
		}
		some, rows = append(some, s), rows+s.code.N
	}
	if len(some) > 0 {
		g.askRows(ctx, v, some)
	}
	return v
}

func (g *Giver) readCode(ctx context.Context, s *shard) (known bool) {
	return s.code.N > 0 || g.Volume.Use(ctx, func(p *volume.Stores) error {
		info, err := p.Shelf.Stat(ctx, s.key)
		if err != nil {
			return err
		}
		d, err := erasure.ParseDescriptor(info.Descriptor)
		if err == nil {
			s.code = d.Code()
		}
		return err
	}) == nil
}

// askRows is one question of locate.
func (g *Giver) askRows(ctx context.Context, v *vaultPlan, shards []*shard) (answered bool) {
	var keys []store.Key
	first := map[ident.CID]int{}
	for _, s := range shards {
		if _, asked := first[s.key.Segment]; asked {
			continue
		}
		first[s.key.Segment] = len(keys)
		for row := range s.code.N {
			keys = append(keys, store.Key{Vault: s.key.Vault, Segment: s.key.Segment, Index: row})
		}
	}
	charter, self := v.chain.Current(), g.Self().Certificate.Node
	answers, err := release.AskPlaced(ctx, g.Members, charter, keys)
	if err != nil || len(answers) < charter.Quorum() {
		return false
	}
	trash := ledger.Strictest(v.chain.Since(v.chain.ID())...).Trash
	for _, s := range shards {
		at, holders := first[s.key.Segment], make([]ident.PublicKey, s.code.N)
		for row := range holders {
			var agreed bool
			holders[row], agreed = ledger.Moved(charter, answers, at+row)
			isNamed := slices.ContainsFunc(answers, func(a ledger.Placed) bool { return !a.Shards[at+row].Node.IsZero() })
			if isNamed && !agreed {
				s.isDisputed = true
			}
		}
		v.rows[s.key.Segment], s.obstacle = holders, ""
		s.trash = max(trash, min(g.MovedAfter, 2*ledger.OldestLater))
		switch holder := holders[s.key.Index]; {
		case holder.IsZero():
			s.state = unplaced
		case holder == self:
			s.state = heldHere
		default:
			s.state = elsewhere
		}
		s.obstacle = g.logObstacle(ctx, v.chain, s, answers, at+s.key.Index)
	}
	return true
}

// logObstacle returns what keeps the space of a bucket's shard once it has moved.
func (g *Giver) logObstacle(ctx context.Context, chain ledger.Chain, s *shard, answers []ledger.Placed, i int) ObstacleKind {
	if s.state == elsewhere && g.KeepsLog(ctx, chain, s.key, answers, i) {
		return NotChosen
	}
	return ""
}

// nodesOf finds the nodes of a plan's vaults, this one too.
func (g *Giver) nodesOf(ctx context.Context, plan *movePlan, lately time.Duration) []p2p.Node {
	operators := map[ident.PublicKey][]ident.PublicKey{}
	for _, v := range plan.vaults {
		charter := v.chain.Current()
		for _, o := range charter.Admitted {
			operators[o] = slices.Clip(operators[o])
		}
		for _, m := range charter.Members {
			if !slices.Contains(operators[m.Operator], m.Node) {
				operators[m.Operator] = append(operators[m.Operator], m.Node)
			}
		}
	}
	if len(operators) == 0 {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, members.AskLimit)
	defer cancel()
	found, _ := g.Search(limited, operators) // nodes that it has missed count as down
	recent := slices.DeleteFunc(g.Known(), func(n p2p.Node) bool { return n.Seen.IsZero() || g.Now().Sub(n.Seen).Abs() >= lately })
	return p2p.Union(append([]p2p.Node{plan.self}, found...), recent)
}
