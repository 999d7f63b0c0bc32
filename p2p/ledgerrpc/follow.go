package ledgerrpc

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// Successions may be large and many, and the line slow. So all nodes are asked only for the proof that
// there is a next charter, which is small. Those that have it then send charters in turns, one node at a time.
//
// SPEC: They ask all nodes with `short`, and fetch the bodies from one node at a time, among those that prove a successor.

const (
	firstTurn   = time.Minute      // a node's; each turn that is too short for one charter makes it four times as long
	longestTurn = 16 * time.Minute // 4 MiB at the slowest pace that rpc allows
	fruitless   = 30 * time.Minute // no turn begins so long after the last new charter
)

// offerGrace is how long the others may still answer after a member whose turn it could be.
const offerGrace = 500 * time.Millisecond

// Teller is a node that is asked for charters. *Member is one, and any other is taken to be close by.
type Teller interface {
	Successions(ctx context.Context, vault ident.CID, from int64) ([][]byte, error)
}

// Follower finds the newest charter.
type Follower struct {
	Nodes func(newest ledger.Charter) []ident.PublicKey // who is asked for its successor
	At    func(node ident.PublicKey) Teller
	Limit time.Duration            // for the proof
	Keep  func(ledger.Chain) error // is given each longer chain, also when the context has ended; it may be nil

	// Missed is given the entry of a successor that was proved and has not arrived; it may be nil.
	Missed func(ledger.Entry)

	except []ident.CID // entries that are not followed: see rival.go
}

// turns is how a node has done so far.
type turns struct {
	spent time.Duration
	cut   int // turns that were too short for one charter
	out   bool
}

func (t turns) next() time.Duration { return firstTurn << (2 * t.cut) }

// Follow returns the longest chain that the nodes prove. Its errors are those of Keep.
func (f Follower) Follow(ctx context.Context, chain ledger.Chain) (ledger.Chain, error) {
	past := map[ident.PublicKey]turns{}
	var next ledger.Entry
	for grew := time.Now(); ctx.Err() == nil && time.Since(grew) < fruitless; {
		begun := time.Now()
		o, ok := f.best(ctx, chain, past)
		if !ok {
			break
		}
		next = o.next
		t, late := past[o.node], false
		if m, far := f.At(o.node).(*Member); far && o.chain.Len() == chain.Len() {
			turn, cancel := context.WithTimeout(ctx, t.next())
			o.chain = m.chainAfter(turn, chain, f.except)
			late = turn.Err() != nil
			cancel()
		}
		t.spent += time.Since(begun)
		if o.chain.Len() == chain.Len() {
			t.cut++
			t.out = !late || t.next() > longestTurn
			past[o.node] = t
			continue
		}
		past[o.node] = t
		chain, grew = o.chain, time.Now()
		if f.Keep != nil {
			if err := f.Keep(chain); err != nil {
				return chain, err
			}
		}
	}
	if f.Missed != nil && next.Charter == chain.Current().CID() {
		f.Missed(next)
	}
	return chain, nil
}

// offer is a node's answer to the question for the next charter.
type offer struct {
	node   ident.PublicKey
	proved bool
	known  bool         // it has shown an entry that is not followed
	next   ledger.Entry // if it has sent only the proof
	chain  ledger.Chain // longer if it has sent bodies unasked
	rank   time.Duration
}

// best asks all nodes at once, and returns the one whose turn it is: who has taken the least time, members
// before others. Among equals it draws lots: a caller may have time for one turn only, and a liar
// that always answers first would get it every time.
func (f Follower) best(ctx context.Context, chain ledger.Chain, past map[ident.PublicKey]turns) (best offer, ok bool) {
	ctx, cancel := pace.Within(ctx, f.Limit)
	defer cancel()
	nodes := slices.DeleteFunc(slices.Clone(f.Nodes(chain.Current())), func(n ident.PublicKey) bool { return past[n].out })
	equals := 0
	for _, o := range fan.Out(nodes, func(node ident.PublicKey) offer { return f.ask(ctx, node, chain) }) {
		if !o.proved {
			continue
		}
		o.rank = past[o.node].spent
		if _, member := chain.Current().MemberByNode(o.node); !member {
			o.rank += firstTurn
		}
		if !ok || o.rank < best.rank {
			best, ok, equals = o, true, 0
		}
		if o.rank != best.rank {
			continue
		}
		if equals++; rand.IntN(equals) == 0 {
			best = o
		}
		if o.rank == 0 && equals == 1 {
			defer time.AfterFunc(offerGrace, cancel).Stop()
		}
	}
	return best, ok
}

func (f Follower) ask(ctx context.Context, node ident.PublicKey, chain ledger.Chain) offer {
	o, from := offer{node: node, chain: chain}, int64(chain.Len()+1)
	take := func(l ledger.Link) error {
		if slices.Contains(f.except, l.Entry.CID()) {
			o.known = true
			return errKnown
		}
		if l.Body != nil {
			next, err := o.chain.Append(l)
			if err == nil {
				o.chain, o.proved = next, true
			}
			return err
		}
		e, _, err := l.Verify(chain.Current())
		// A former quorum can certify anything in a lane of its own.
		if err == nil && (o.proved || !e.Kind.Succeeds() || len(l.Acks) == 0 || e.Lane != chain.Current().Owner) {
			err = rpc.ErrProtocol
		}
		if err == nil {
			o.proved, o.next = true, e
		}
		return err
	}
	// Whoever breaks off has proved what came before.
	teller := f.At(node)
	if m, far := teller.(*Member); far {
		_ = m.eachSuccession(ctx, successionsRequest{Op: Successions, Vault: chain.ID(), From: from, Short: true}, take)
		return o
	}
	links, _ := teller.Successions(ctx, chain.ID(), from)
	for _, p := range links {
		if l, err := ledger.ParseLink(p); err != nil || take(l) != nil {
			break
		}
	}
	return o
}

// chainAfter returns a chain with the charters after it, as far as they arrive and verify. It stops after
// about one largest body, so that Keep can refuse a chain before it fills the memory.
func (m *Member) chainAfter(ctx context.Context, chain ledger.Chain, except []ident.CID) ledger.Chain {
	for size := 0; ; {
		known := chain.Len()
		err := m.eachSuccession(ctx, successionsRequest{Op: Successions, Vault: chain.ID(), From: int64(known + 1)}, func(l ledger.Link) error {
			if slices.Contains(except, l.Entry.CID()) {
				return errKnown
			}
			next, err := chain.Append(l)
			if err == nil {
				chain, size = next, size+len(l.Body)+len(l.Cert)
			}
			return err
		})
		if err != nil || chain.Len() == known || size >= ledger.MaxBody {
			return chain
		}
	}
}

// eachSuccession hands on the links of one page as they arrive.
func (m *Member) eachSuccession(ctx context.Context, r successionsRequest, take func(ledger.Link) error) error {
	r.Zstd = true
	return m.pool.Do(ctx, func(c *rpc.Call) error {
		var a answer
		if err := c.Ask(refusals, r, &a); err != nil {
			return err
		}
		number := r.From
		for p, err := range eachPart(c, a, successionsAnswer) {
			if err != nil {
				return err
			}
			l, err := ledger.ParseLink(p)
			if err == nil {
				err = take(l)
			}
			if err != nil {
				return fmt.Errorf("take rule set %d: %w", number, err)
			}
			number++
		}
		c.Settle()
		return nil
	})
}
