package audit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// Config is how an auditor works.
type Config struct {
	Me        ident.PublicKey // this node
	Samples   int             // groups a day, of each holder and vault, by all members together
	Inventory time.Duration   // between two inventories of a holder
	Patience  time.Duration   // with one request

	Vaults Vaults
	Peers  Peers
	Rand   io.Reader // of nonces, which nobody must guess: crypto/rand outside tests
	Log    *slog.Logger
}

// Auditor asks the holders of vaults in rounds, and enters what it finds into a board.
type Auditor struct{ Config }

// limits of one round.
const (
	askAtOnce    = 8                      // holders
	retestLimit  = shardrpc.MaxChallenges // shards in doubt, asked for again together
	furtherLimit = 4 * retestLimit        // further groups that had failed, of shards that were proved again
	silentLimit  = 4                      // shards that are asked for one by one and not proved
	failureLimit = 16                     // requests without an answer, after which no halves are asked for
	strikes      = 3                      // wrong answers for one group, one after another
)

// challengeLimit is how long a holder is asked for groups in one round. Together with an inventory
// it fits into the half hour after which a busy node ends the round.
const challengeLimit = 15 * time.Minute

// Round asks every holder of every vault once. What cannot be reached or does not
// answer is entered, and is no error; what this node's own disk says is one.
func (a *Auditor) Round(ctx context.Context, b *Board) error {
	var errs []error
	for v, err := range a.Vaults(ctx) {
		if err == nil {
			err = a.vault(ctx, b, v)
			limited, cancel := context.WithTimeout(ctx, challengeLimit)
			a.probe(limited, b, b.emptied(v.ID))
			cancel()
		}
		errs = append(errs, err)
	}
	return errors.Join(append(errs, b.Flush())...)
}

// vault audits the holders of one vault.
func (a *Auditor) vault(ctx context.Context, b *Board, v Vault) error {
	nodes := stocks(v.Map)
	b.relieve(v.ID, nodes)
	visits, err := a.plan(b, v, nodes)
	if err != nil {
		return err
	}
	find(v.Map, nodes)
	answered := a.ask(ctx, b, visits)
	if ctx.Err() != nil && answered == 0 {
		return ctx.Err()
	}
	if ctx.Err() == nil && answered > 0 {
		b.leftOut(visits)
	}
	// A busy node may end every round early: what is complete counts all the same.
	visits = slices.DeleteFunc(visits, func(w *visit) bool { return !w.complete })
	others := 0
	for _, w := range visits {
		if w.at.node != a.Me {
			others++
		}
	}
	// Where none of several answers it is more likely that this node is cut off: that
	// says nothing about anybody.
	if others > 1 && answered == 0 {
		a.Log.Warn("no holder answers: this node may be cut off", "vault", v.ID.String(), "holders", others)
		return nil
	}
	errs := []error{ctx.Err(), b.forgetMoved(v)} // first: holders are weighed by the shards that they hold now
	for _, w := range visits {
		errs = append(errs, w.enter(b))
	}
	a.askShardless(ctx, b, v, nodes)
	return errors.Join(errs...)
}

// plan decides what each holder is asked.
func (a *Auditor) plan(b *Board, v Vault, nodes map[ident.PublicKey]*stock) ([]*visit, error) {
	var nonce [32]byte
	if _, err := io.ReadFull(a.Rand, nonce[:]); err != nil {
		return nil, fmt.Errorf("choose audit samples: %w", err)
	}
	var visits []*visit
	operators := map[ident.PublicKey][]ident.PublicKey{} // by node
	for _, h := range v.Map.Holders() {
		operators[h.Node] = append(operators[h.Node], h.Operator)
	}
	for node, k := range nodes {
		of := operators[node]
		w := b.begin(place{v.ID, node}, of, k)
		if k.shards == 0 {
			continue
		}
		w.auditor, w.vault, w.operators, w.stock, w.random = a, v, of, k, randomOf(seed(v.Head, nonce, node))
		if node != a.Me {
			w.choose(b, share(a.Samples, v.Members, b.rules.Every))
		}
		visits = append(visits, w)
	}
	return visits, nil
}

// choose draws the challenges of a visit. usual is the average number by group, in millionths.
//
// SPEC: Where a holder's shards differ in size, a quarter as many again are drawn by shard
func (w *visit) choose(b *Board, usual int64) {
	k, byShard := w.stock, int(w.closerByShard)
	if k.uneven() {
		byShard += draw(usual/shardPart, w.random)
	}
	if w.presumed < k.shards && w.doubted {
		k.leaveOutLost(b, w.at, w.vault.Map)
	}
	k.draw(draw(usual, w.random)+int(max(w.alert, w.closer)), w.random)
	k.drawShards(byShard, w.random)
}

// ask visits holders, several at once, and returns how many others have answered.
func (a *Auditor) ask(ctx context.Context, b *Board, visits []*visit) (answered int) {
	visitAll(ctx, b, visits)
	for _, w := range visits {
		if w.at.node != a.Me && w.complete && w.contact != Silent {
			answered++
		}
	}
	return answered
}

// Probe asks the suspects of all vaults whether they serve again, and nothing else.
func (a *Auditor) Probe(ctx context.Context, b *Board) error {
	a.probe(ctx, b, b.suspects())
	return errors.Join(ctx.Err(), b.Flush())
}

// probe asks some holders for a sign of life, and enters those that give one.
func (a *Auditor) probe(ctx context.Context, b *Board, places []place) {
	fan.Each(places, askAtOnce, func(at place) {
		if ctx.Err() != nil {
			return
		}
		if c := a.sign(ctx, at); c != Silent {
			b.contactIn(at, c)
		}
	})
}

// sign asks a holder for a sign of life.
func (a *Auditor) sign(ctx context.Context, at place) Contact {
	ctx, cancel := context.WithTimeout(ctx, a.Patience)
	defer cancel()
	peer, err := a.Peers.Peer(ctx, at.vault, at.node)
	if err == nil {
		_, err = peer.Info(ctx)
	}
	return contactOf(err)
}

// contactOf says what an error means for how a node is reached. A refusal is an answer
// of a node that serves, but for those that say that it does not serve now.
func contactOf(err error) Contact {
	switch {
	case err == nil, errors.Is(err, rpc.ErrQueued), errors.Is(err, shardrpc.ErrForbidden), errors.Is(err, shardrpc.ErrUnknownVault):
		return Served
	case errors.Is(err, shardrpc.ErrPaused):
		return Paused
	}
	return Silent
}

// begin brings the board up to date with what the ledger places with a holder.
func (b *Board) begin(at place, operators []ident.PublicKey, k *stock) *visit {
	b.mu.Lock()
	defer b.mu.Unlock()
	if k.shards == 0 && b.holders[at] == nil {
		return &visit{}
	}
	b.reach(at.node, operators[len(operators)-1])
	v := b.record(at)
	v.claimed = len(operators) > 1
	v.Shards, v.unrecorded = k.shards, v.unrecorded && k.shards > 0
	return &visit{
		at: at, alert: min(v.Alert, alertShare), closer: v.Whole.closerLook(), closerByShard: v.ByShard.closerLook(), owed: v.unanswered.picks,
		hurry: v.Hurry, inventoried: v.Inventory, visited: v.visited, bucket: v.bucket, presumed: v.Shards - v.Missing,
		excusable: v.Excused <= (excusesMost-1)*excuseCost,
		doubted:   v.Whole.Failed > 0 || v.Whole.closerLook()+v.ByShard.closerLook() > 0,
	}
}

// closer says that so many challenges were asked besides the usual ones.
func (b *Board) closer(at place, alert int64) {
	if alert == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	v := b.record(at)
	v.Alert = max(v.Alert-alert, 0)
}

// emptied returns the nodes that do not serve and hold nothing of a vault any more. Repair gives them
// nothing until they serve, so the vault's round asks them: invented vaults can keep Probe busy for weeks.
func (b *Board) emptied(vault ident.CID) (all []place) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for at, v := range b.holdersOf(vault) {
		if r := b.nodes[at.node]; v.Shards == 0 && r != nil && (r.Last != Served || r.Up.seldom()) {
			all = append(all, at)
		}
	}
	return all
}

// suspects returns the nodes that did not answer, each with one of its vaults, and those that are
// paused or gone and hold nothing of a vault any more. Repair gives these nothing until they serve,
// so each such vault asks for itself.
func (b *Board) suspects() (all []place) {
	b.mu.Lock()
	defer b.mu.Unlock()
	seen := map[ident.PublicKey]bool{}
	for at, v := range b.holders {
		r := b.nodes[at.node]
		if r == nil || seen[at.node] && v.Shards > 0 {
			continue
		}
		if r.Last == Silent || v.Shards == 0 && (r.Last == Paused || r.Up.seldom()) {
			seen[at.node] = true
			all = append(all, at)
		}
	}
	return all
}

// forgetMoved forgets what is missing, or in doubt, of shards that the ledger does not
// place with that holder any more.
func (b *Board) forgetMoved(v Vault) error {
	moved := map[ident.PublicKey][]custody.Shard{}
	for _, bucket := range [][]byte{bucketMissing, bucketDoubts} {
		for e := range b.each(bucket, v.ID.Bytes()) {
			if !Holds(v.Map, e.at.node, e.shard) {
				moved[e.at.node] = append(moved[e.at.node], e.shard)
			}
		}
	}
	var errs []error
	for node, shards := range moved {
		errs = append(errs, b.Found(v.ID, node, shards...))
	}
	return errors.Join(append(errs, b.hideMoved(v))...)
}

// Holds reports whether the ledger places a shard with a node.
func Holds(m *custody.Map, node ident.PublicKey, s custody.Shard) bool {
	found, ok := m.Find(s.Segment)
	return ok && s.Index < len(found.Held) && found.Held[s.Index] != custody.Nowhere && m.Holders()[found.Held[s.Index]].Node == node
}
