package participants

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
	"holdfast/p2p/rpc"
)

// SPEC: A node makes a round when it starts, when its list changes, and about every minute.
const roundEvery = time.Minute

// lostEvery is how often a lost list is asked for.
const lostEvery = 2 * time.Second

// Serve answers peers on a host. It is called once, before Run and Invite.
func (k *Keeper) Serve(h *p2p.Host) {
	k.host = h
	networkrpc.Serve(rpc.Over[p2p.Stream](h), k)
}

// Run keeps the list in step with the other nodes until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	tick := time.NewTicker(lostEvery)
	defer tick.Stop()
	for k.List() == nil && !k.fetchLost(ctx) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
	return k.rounds.Run(ctx)
}

// Sync makes a round and waits for it, or for the end of ctx.
func (k *Keeper) Sync(ctx context.Context) error {
	if k.List() == nil {
		return networkrpc.ErrNoList
	}
	k.thorough.Store(true)
	return k.rounds.TriggerWait(ctx)
}

// SPEC: It leaves out the nodes that would need a new circuit, unless a person asks or a removal is about to become final.
func (k *Keeper) round(ctx context.Context) error {
	self := k.config.Speaker.Node.Public()
	all := k.thorough.Swap(false) || k.List().Unsettled()
	round := networkrpc.Over(k.host).RoundWithout(ctx, k, self, func(node ident.PublicKey) bool { return !all && k.host.Rests(node) })
	if ctx.Err() != nil {
		return ctx.Err()
	}
	err := k.learn(func(l *network.List) (*network.List, error) {
		next := l.Settle(round)
		for _, p := range next.Participants() {
			if before, _ := l.Participant(p.Key); p.State == network.Removed && before.State != network.Removed {
				k.config.Log.Info("participant removed from the network", "name", p.Name, "key", p.Key, "votes", len(p.Against))
			}
		}
		return next.Confirm(k.config.Speaker)
	})
	for _, node := range k.List().Nodes() {
		if _, asked := round[node]; !asked && k.host.Rests(node) {
			round[node] = true // its relays tell it
		}
	}
	k.retry.note(k.List(), round)
	// A node that refused this one's hello has its admission by now.
	for _, n := range k.host.Greeted() {
		delete(round, n.Certificate.Node)
	}
	heard := slices.DeleteFunc(k.List().Nodes(), func(node ident.PublicKey) bool { return node == self || !round[node] || k.host.Rests(node) })
	fan.Each(heard, networkrpc.AtOnce, func(node ident.PublicKey) { _, _ = k.host.Greet(ctx, node) })
	return err
}

// retry repeats a round sooner while a node has missed a start or a change.
type retry struct {
	digest ident.CID
	wait   time.Duration // 0 after a round that has reached all nodes
}

func (r *retry) note(l *network.List, round network.Round) {
	switch {
	case !slices.ContainsFunc(l.Nodes(), func(node ident.PublicKey) bool { return !round[node] }):
		r.wait = 0
	case r.digest != l.Digest():
		r.wait = time.Second
	default:
		r.wait = min(2*r.wait, 2*roundEvery)
	}
	r.digest = l.Digest()
}

func (r *retry) after(usual time.Duration) <-chan time.Time {
	return time.After(min(usual, cmp.Or(r.wait, usual)))
}

// fetchLost asks the known nodes for the list. One that admits this node is of its network, since
// the node's own request names the network's ID.
func (k *Keeper) fetchLost(ctx context.Context) bool {
	lists := fan.Map(k.host.Known(), networkrpc.AtOnce, func(n p2p.Node) *network.List {
		ctx, cancel := context.WithTimeout(ctx, networkrpc.AskLimit)
		defer cancel()
		c, err := networkrpc.Over(k.host).Fetch(ctx, n.Certificate.Node)
		if err != nil {
			return nil
		}
		c.Removed = nil // this node counts the votes itself
		l, _ := c.List()
		return l
	})
	for _, l := range lists {
		if l == nil {
			continue
		}
		if p, ok := l.OfNode(k.config.Speaker.Node.Public()); ok && p.Key == k.config.Speaker.Operator {
			k.list.Store(l) // the first round saves it
			k.config.Changes.Report()
			k.config.Log.Info("fetched the list of participants again", "network", l.ID())
			return true
		}
	}
	return false
}

// Survey asks the nodes of all operators that are not removed about themselves, this one included.
func (k *Keeper) Survey(ctx context.Context) []networkrpc.Report {
	l, self := k.List(), k.config.Speaker.Node.Public()
	if l == nil {
		return nil
	}
	others := slices.DeleteFunc(l.Nodes(), func(node ident.PublicKey) bool { return node == self })
	own := networkrpc.Report{Node: self, Answered: true, About: k.About(ctx)}
	return append(networkrpc.Over(k.host).Survey(ctx, others), own)
}
