package members

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/volume"
	"holdfast/p2p/ledgerrpc"
)

// Charters finds the newest charter of a vault, as a holder must before bytes leave:
// from what it remembers, and by asking the members for what has come since. Each
// charter proves itself by a quorum of the one before.
type Charters struct {
	Volume    *volume.Volume
	Witnesses Witnesses
	Shown     ShownCharters
	Log       *slog.Logger
}

// Newest returns the charters of a vault, as far as this node's own ledger or anybody knows who
// is asked and answers: see showncharter.go. With ErrOldCharter it returns those that it has.
func (c *Charters) Newest(ctx context.Context, vault ident.CID) (ledger.Chain, error) {
	return c.NewestIn(ctx, vault, nil)
}

// NewestIn is Newest, but does not ask members whose summary in a round names the newest charter known here.
// That may be minutes old, so no shard may leave on its result.
func (c *Charters) NewestIn(ctx context.Context, vault ident.CID, round *Round) (ledger.Chain, error) {
	chain, err := c.Remembered(ctx, vault)
	if err != nil {
		return chain, err
	}
	var shown []book.ShownMember
	err = c.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		shown, err = p.Book.Shown(vault)
		return err
	})
	if err != nil {
		return chain, err
	}
	saved, refused := chain.Len(), error(nil)
	keep := func(longer ledger.Chain) error {
		if refused = c.remember(context.WithoutCancel(ctx), longer, saved); refused == nil {
			saved = longer.Len()
		} else if sizeOf(longer) > book.MaxChain {
			return refused
		}
		return nil // a full disk must not keep releases from freeing it
	}
	for known := 0; known < chain.Len() && err == nil; {
		known = chain.Len()
		if chain = c.extend(chain, c.own(ctx, vault, known+1)); chain.Len() > known {
			err = keep(chain)
		}
	}
	missed, tellers := false, c.tellers(ctx, chain.Current(), shown, round)
	f := ledgerrpc.Follower{
		Nodes:  func(ch ledger.Charter) []ident.PublicKey { return tellers(ch, ch.Number+1) },
		At:     func(node ident.PublicKey) ledgerrpc.Teller { return c.Witnesses.At(node) },
		Limit:  AskLimit,
		Keep:   keep,
		Missed: func(ledger.Entry) { missed = true },
	}
	findRival := func(chain ledger.Chain) ledgerrpc.Rival { return c.findRival(ctx, f, chain, tellers) }
	known, rival := chain, ledgerrpc.NoRival
	if err == nil {
		var beside sync.WaitGroup // or a silent member would be waited for twice
		beside.Go(func() { rival = findRival(known) })
		chain, err = f.Follow(ctx, chain)
		beside.Wait()
	}
	if missed {
		err = c.noteMissed(context.WithoutCancel(ctx), chain)
	}
	if err == nil && chain.Len() > known.Len() && rival != ledgerrpc.Forked {
		rival = findRival(chain)
	}
	if err == nil && rival != ledgerrpc.NoRival || rival == ledgerrpc.Forked {
		err = c.noteRival(ctx, chain, rival)
	}
	if refused != nil {
		c.Log.Warn("rule set from a member not saved", "vault", vault.String(), "error", refused)
	}
	if err != nil {
		return chain, fmt.Errorf("%w: %w", ErrOldCharter, err)
	}
	if ctx.Err() != nil {
		return chain, ctx.Err()
	}
	return chain, c.checkProved(ctx, chain)
}

// tellersOf returns who is asked for charters from a number on, where ch is the newest that is known.
type tellersOf func(ch ledger.Charter, from int64) []ident.PublicKey

// tellers leaves out the members that have the known charter in force, for as long as that is the newest.
func (c *Charters) tellers(ctx context.Context, known ledger.Charter, shown []book.ShownMember, round *Round) tellersOf {
	agree := round.Of(ctx, known)
	return func(ch ledger.Charter, from int64) []ident.PublicKey {
		return slices.DeleteFunc(c.Shown.tellers(ch, from, shown), func(node ident.PublicKey) bool {
			_, agrees := agree[node]
			return agrees && ch.CID() == known.CID()
		})
	}
}

// checkProved returns ErrOldCharter if a charter was ever proved that the chain lacks.
func (c *Charters) checkProved(ctx context.Context, chain ledger.Chain) error {
	return c.Volume.Use(ctx, func(p *volume.Stores) error {
		if n := p.Book.ProvedCharters(chain.ID()); n == forked {
			return fmt.Errorf("%w: it has two chains of rule sets", ErrOldCharter)
		} else if n > chain.Len() {
			return fmt.Errorf("%w: no member sends rule set %d again", ErrOldCharter, n)
		}
		return nil
	})
}

// noteMissed remembers that a chain has a successor, and returns an error that says so.
//
// SPEC: A holder removes nothing until it has arrived.
func (c *Charters) noteMissed(ctx context.Context, chain ledger.Chain) error {
	next := chain.Len() + 1
	err := c.Volume.Use(ctx, func(p *volume.Stores) error { return p.Book.SetProvedCharters(chain.ID(), next) })
	return errors.Join(fmt.Errorf("rule set %d is proved and has not arrived", next), err)
}

// findRival asks the members of the newest charter, and of those that were shown in its place.
func (c *Charters) findRival(ctx context.Context, f ledgerrpc.Follower, chain ledger.Chain, tellers tellersOf) ledgerrpc.Rival {
	ch := chain.Current()
	f.Nodes = func(ledger.Charter) []ident.PublicKey { return tellers(ch, ch.Number) }
	return f.FindRival(ctx, chain)
}

// forked is a number of proved charters that no chain reaches.
const forked = ledger.MaxCharters + 2

// noteRival treats a newest charter that has a rival like one whose successor has not arrived. To go over
// to the rival would let a former quorum with the owner's key take holders away from the true chain.
//
// SPEC: A holder that finds one removes nothing until a further charter follows its own.
//
// SPEC: If it finds a rival of such a charter, it never again removes a shard of the vault.
func (c *Charters) noteRival(ctx context.Context, chain ledger.Chain, rival ledgerrpc.Rival) error {
	ch := chain.Current()
	proved, why := chain.Len()+1, fmt.Errorf("rule set %d has a rival", ch.Number)
	if rival == ledgerrpc.Forked {
		proved, why = forked, errors.New("it has two chains of rule sets")
	}
	c.Log.Warn("former members have certified two successors of one rule set; no shard of this vault is removed", "vault", chain.ID().String(), "number", ch.Number)
	err := c.Volume.Use(context.WithoutCancel(ctx), func(p *volume.Stores) error { return p.Book.SetProvedCharters(chain.ID(), proved) })
	return errors.Join(why, err)
}

// ErrOldCharter says that a newer charter is in force than the one at hand, whose members have no say.
var ErrOldCharter = errors.New("the vault's newest rule set is not saved here")

func sizeOf(chain ledger.Chain) (size int) {
	for _, l := range chain.Successions() {
		size += len(l.Entry.Object) + len(l.Cert) + len(l.Body)
		for _, ack := range l.Acks {
			size += len(ack.Object)
		}
	}
	return size
}

// remember notes the charters of a chain after those that are known, or else how many there are.
func (c *Charters) remember(ctx context.Context, chain ledger.Chain, known int) error {
	return c.Volume.Use(ctx, func(p *volume.Stores) error {
		for i, l := range chain.Successions()[known-1:] {
			encoded, err := l.Encode()
			if err == nil {
				err = p.Book.AddLink(chain.ID(), known+1+i, encoded)
			}
			if err != nil {
				return errors.Join(err, p.Book.SetProvedCharters(chain.ID(), chain.Len()))
			}
		}
		return nil
	})
}

// own returns the charters from a number on that this node's ledger has; none if it is no member.
func (c *Charters) own(ctx context.Context, vault ident.CID, from int) (links [][]byte) {
	err := c.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		links, err = p.Member.Successions(vault, int64(from))
		return err
	})
	if err != nil {
		return nil
	}
	return links
}

// Remembered returns the charters that this node has noted as a holder, the first at least.
func (c *Charters) Remembered(ctx context.Context, vault ident.CID) (chain ledger.Chain, err error) {
	err = c.Volume.Use(ctx, func(p *volume.Stores) error {
		var broken error
		if chain, broken, err = StoredChain(p, vault); broken != nil {
			c.Log.Warn("a saved rule set does not verify", "vault", vault.String(), "error", broken)
		}
		return err
	})
	return chain, err
}

// StoredChain returns the charters that this node knows as a holder, as far as they verify.
// Broken says why the next one does not: it is asked for again.
func StoredChain(p *volume.Stores, vault ident.CID) (chain ledger.Chain, broken, err error) {
	first, err := p.KnownCharter(vault)
	if err != nil {
		return chain, nil, fmt.Errorf("vault %v has no rule set here: %w", vault, err)
	}
	if chain, err = ledger.NewChain(first); err != nil {
		return chain, nil, err
	}
	links, err := p.Book.Links(vault)
	for _, l := range links {
		next, broken := AppendLink(chain, l)
		if broken != nil {
			return chain, broken, err
		}
		chain = next
	}
	return chain, nil, err
}

// extend appends what this node's ledger has, as far as it verifies.
func (c *Charters) extend(chain ledger.Chain, links [][]byte) ledger.Chain {
	for _, l := range links {
		next, err := AppendLink(chain, l)
		if err != nil {
			c.Log.Warn("rule set from a member rejected", "vault", chain.ID().String(), "error", err)
			return chain
		}
		chain = next
	}
	return chain
}

// AppendLink parses a link and appends its charter to the chain, if it verifies.
func AppendLink(chain ledger.Chain, encoded []byte) (ledger.Chain, error) {
	l, err := ledger.ParseLink(encoded)
	if err != nil {
		return chain, err
	}
	return chain.Append(l)
}
