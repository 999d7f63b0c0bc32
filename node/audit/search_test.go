package audit

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// strategy is how a holder that has dropped shards gives each of its answers.
type strategy struct {
	dropped  int      // percent of its shards
	answers  []string // to a challenge that it does not prove; one is chosen in each round
	feigns   int      // percent of the shards that it has, which it does not prove when first asked
	lists    string   // what its inventory says
	receipts bool     // it signs one for whatever is found missing
	every    int      // it is silent for audits, and answers probes, in all but one of so many rounds
}

func anyStrategy(random *rand.Rand) strategy {
	answers := []string{"deny", "lie", "excuse", "excuse", "silence", "silence", "busy"}
	random.Shuffle(len(answers), func(i, j int) { answers[i], answers[j] = answers[j], answers[i] })
	return strategy{
		dropped: oneOf(random, 3, 10, 20, 40, 90, 90), answers: answers[:oneOf(random, 1, 1, 2, 3)], feigns: oneOf(random, 0, 10, 30),
		lists:    oneOf(random, "all", "nothing", "the truth", "the truth once", "a half in turn", "a half in turn, breaking off"),
		receipts: oneOf(random, false, false, true), every: oneOf(random, 1, 1, 1, 2, 11),
	}
}

func oneOf[T any](random *rand.Rand, some ...T) T { return some[random.IntN(len(some))] }

// player is a holder that follows a strategy.
type player struct {
	Peers
	strategy
	holder *holder
	random *rand.Rand
	all    []custody.Shard
	gone   map[custody.Shard]bool
	asked  map[custody.Shard]bool

	answer      string // of this round
	absent      bool   // in this round
	inventories int
	listing     bool // what is asked now follows from its inventory
	buckets     [custody.Buckets][]shardrpc.Ref
	caught      []custody.Shard // dropped shards that it was asked for in this round, or has admitted for good
}

func (p *player) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	if node == p.holder.key.Public() {
		return p, nil
	}
	return p.Peers.Peer(ctx, vault, node)
}

func (p *player) Info(context.Context, ...ident.PublicKey) (shardrpc.Info, error) {
	if p.absent {
		return shardrpc.Info{}, rpc.ErrTimeout
	}
	return shardrpc.Info{}, nil
}

func (p *player) Audit(_ context.Context, challenges []shardrpc.Challenge) (out []shardrpc.Outcome, err error) {
	if p.absent {
		return nil, rpc.ErrTimeout
	}
	for _, c := range challenges {
		s, outcome := custody.Shard(c.Ref), shardrpc.Proved
		if p.gone[s] || !p.asked[s] && p.random.IntN(100) < p.feigns {
			outcome = map[string]shardrpc.Outcome{"deny": shardrpc.Missing, "lie": shardrpc.Lied, "excuse": shardrpc.Unproved}[p.answer]
			err = map[string]error{"silence": rpc.ErrTimeout, "busy": shardrpc.ErrBusy}[p.answer]
		}
		if p.asked[s] = true; p.gone[s] && !p.listing && p.answer != "busy" { // of refused ones only some are repeated
			p.caught = append(p.caught, s)
		}
		out = append(out, outcome)
	}
	return out, err
}

func (p *player) Inventory(_ context.Context, nonce shardrpc.Nonce) (ident.Signed, error) {
	p.inventories, p.listing = p.inventories+1, true
	if p.lists == "nothing" || p.lists == "the truth once" && p.inventories > 1 {
		return ident.Signed{}, shardrpc.ErrBusy
	}
	var rows [custody.Buckets][]byte
	clear(p.buckets[:])
	for i, s := range p.all {
		switch p.lists {
		case "the truth", "the truth once":
			if p.gone[s] {
				p.caught = append(p.caught, s)
				continue
			}
		case "a half in turn", "a half in turn, breaking off":
			if i%2 == (p.inventories-1)%3 {
				continue
			}
		}
		b := s.Segment.Hash()[0]
		rows[b], p.buckets[b] = append(rows[b], shardKey(s)...), append(p.buckets[b], shardrpc.Ref(s))
	}
	var d custody.Digests
	for i := range rows {
		d.Buckets[i] = custody.SumBucket(rows[i])
	}
	w := p.holder.world
	return ledger.SignInventory(p.holder.vote, ledger.Inventory{
		Vault: w.vault.ID, Node: p.holder.key.Public(), Nonce: nonce, Time: ledger.Millis(w.now), Buckets: d.Encode(),
	})
}

func (p *player) InventoryBucket(_ context.Context, bucket byte, _ shardrpc.Ref) ([]shardrpc.Ref, bool, error) {
	if p.lists == "a half in turn, breaking off" && bucket == byte(256-p.inventories) {
		return nil, false, shardrpc.ErrBusy
	}
	return p.buckets[bucket], false, nil
}

// newPlayer has a holder of a new world follow a strategy.
func newPlayer(t *testing.T, how strategy, random *rand.Rand) *player {
	const segments = 1000
	w := newWorld(t, 2, 1, segments, 1<<20)
	h, m := w.holders[1], w.members[0]
	p := &player{
		Peers: m.auditor.Peers, strategy: how, holder: h, random: random,
		all: h.any(segments), gone: map[custody.Shard]bool{}, asked: map[custody.Shard]bool{},
	}
	for _, i := range random.Perm(segments)[:segments*how.dropped/100] {
		p.gone[p.all[i]] = true
	}
	m.auditor.Peers = p
	return p
}

// round plays one round, and returns what repair and status are then told is lost.
func (p *player) round(t *testing.T, round int) map[custody.Shard]bool {
	w, node := p.holder.world, p.holder.key.Public()
	m := w.members[0]
	p.answer, p.absent, p.listing, p.caught = oneOf(p.random, p.answers...), round%p.every != 0, false, nil
	w.round()
	p.absent = false
	must(t, m.auditor.Probe(t.Context(), m.board))
	lost, missing, got := map[custody.Shard]bool{}, m.missing(w, p.holder), w.of(m, p.holder)
	shown, failed := m.board.Failed(w.vault.ID)[node]
	for _, s := range p.all {
		if got.State == ledger.HolderGone || failed && !shown[s] {
			lost[s] = true
		}
	}
	for _, s := range missing {
		lost[s] = true
	}
	if got.State != ledger.HolderGone && got.Missing != int64(len(lost)) {
		t.Fatalf("%d shards are lost for repair, and status is told %+v", len(lost), got)
	}
	if p.receipts {
		must(t, m.board.Promised(w.vault.ID, node, w.now.Add(time.Minute), missing...))
	}
	return lost
}

// play checks the two bounds that hold whatever a holder does.
func play(t *testing.T, how strategy, random *rand.Rand) {
	const grace, twoDays = int(DefaultRepair / DefaultEvery), int(2 * day / DefaultEvery)
	p, since, most := newPlayer(t, how, random), map[custody.Shard]int{}, 0
	for round := 1; round <= twoDays; round++ {
		lost := p.round(t, round)
		for _, s := range p.caught {
			if since[s] == 0 {
				since[s] = round
			}
		}
		for s, first := range since {
			if lost[s] {
				delete(since, s)
			} else if round-first > grace+silences*how.every {
				t.Fatalf("a dropped shard that failed in round %d is not lost in round %d", first, round)
			}
		}
		most = max(most, len(lost))
	}
	if how.dropped == 90 && most < len(p.all)*8/10 {
		t.Errorf("it keeps a tenth, and at most %d of %d shards were lost in two days", most, len(p.all))
	}
}

// Whatever a holder answers, a dropped shard that it was asked for or has admitted is lost three
// answered rounds after the grace, and if it keeps a tenth nearly all is lost within two days.
func TestNoStrategyHidesALoss(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 1))
	all := []strategy{
		{dropped: 20, answers: []string{"silence"}, lists: "all", every: 1},
		{dropped: 10, answers: []string{"excuse"}, lists: "the truth once", every: 1},
		{dropped: 90, answers: []string{"excuse"}, lists: "a half in turn, breaking off", every: 11},
	}
	for range effort.Pick(2, 8) {
		all = append(all, anyStrategy(random))
	}
	for _, how := range all {
		t.Run(fmt.Sprintf("%+v", how), func(t *testing.T) { play(t, how, random) })
	}
}

// Neither doubts nor missing shards keep a shard for which a receipt was believed from being asked for.
func TestDoubtsHideNoFalseReceipt(t *testing.T) {
	w := newWorld(t, 2, 1, 300, 1<<20)
	w.round()
	h, m := w.holders[1], w.members[0]
	at, all := place{w.vault.ID, h.key.Public()}, h.any(300)
	gone, excused, missing := all[:1], all[1:100], all[100:]
	h.drop(all...)
	h.away, m.auditor.Samples = map[custody.Shard]bool{}, 0
	for _, s := range excused {
		h.away[s] = true
	}
	must(t, m.board.Lost(at.vault, at.node, slices.Concat(gone, missing)...))
	must(t, m.board.Promised(at.vault, at.node, w.now.Add(time.Minute), gone...))
	_, err := m.board.doubted(at, fromExcuse, excused)
	must(t, err)
	for range 2 {
		m.board.holders[at].Alert, m.board.holders[at].Hurry = 0, false // nothing is drawn
		w.round()
	}
	if !m.board.knows(at, gone[0]) {
		t.Errorf("%+v", w.of(m, h))
	}
}

// Doubts about an honest holder end before the grace, also if they are many.
func TestManyDoubtsAreCleared(t *testing.T) {
	w := newWorld(t, 2, 1, 200, 1<<20)
	w.round()
	h, m := w.holders[1], w.members[0]
	_, err := m.board.doubted(place{w.vault.ID, h.key.Public()}, fromSilence, h.any(200))
	must(t, err)
	w.rounds(4)
	if anyDoubts(w, h) {
		t.Errorf("%+v", w.of(m, h))
	}
}
