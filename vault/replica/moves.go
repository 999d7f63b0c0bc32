package replica

import (
	"cmp"
	"context"
	"errors"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/index"
)

// What one member is asked for in one Sync. The next one goes on behind what has come by then.
const (
	maxMovePages = 4096
	movesLimit   = time.Minute
)

// movesPage is what a member shows at once of where shards have moved.
type movesPage struct {
	list  []ledger.Placement
	next  ledger.MovesCursor
	from  ledger.MovesCursor // where it was asked to begin
	again bool               // it is asked for again next time, since an earlier page is
}

// askMoves begins to ask every member where shards have moved since it was asked last.
// What it returns waits for the answers, and must be called.
func (rep *Replica) askMoves(ctx context.Context) func() []poll.Answer[movesPage] {
	from := map[ident.PublicKey]ledger.MovesCursor{}
	for _, m := range rep.charter.Members {
		from[m.Node] = rep.movesKnown(m)
	}
	answers := make(chan []poll.Answer[movesPage], 1)
	members, wait := rep.charter.Members, rep.Council().Patience()
	go func() {
		answers <- poll.Gather(ctx, members, wait, func(ctx context.Context, m ledger.Member) (movesPage, error) {
			return rep.movesOf(ctx, m, from[m.Node])
		})
	}()
	return func() []poll.Answer[movesPage] { return <-answers }
}

// movesKnown returns how far a member's moves are known. Without an index they are asked
// for from the beginning.
func (rep *Replica) movesKnown(m ledger.Member) ledger.MovesCursor {
	c, err := rep.Index.Cursor(m.Node)
	if err != nil {
		return ledger.MovesCursor{}
	}
	return ledger.MovesCursor(c)
}

func (rep *Replica) movesOf(ctx context.Context, m ledger.Member, from ledger.MovesCursor) (movesPage, error) {
	list, next, err := rep.Member(m).Moves(ctx, rep.vault, from)
	page := movesPage{next: next, from: from}
	for _, p := range list {
		page.list = append(page.list, ledger.Placement{V: 1, Receipt: p.Receipt, Cert: p.Certificate})
	}
	return page, err
}

// takeMoves takes in what the members have shown, and what they have behind it. A member
// that cannot be asked costs nothing but what it alone knows: the place that an entry
// names is tried then.
func (rep *Replica) takeMoves(ctx context.Context, shown []poll.Answer[movesPage], more askForMoves) {
	answered := 0
	for _, a := range shown {
		if a.Err == nil {
			answered++
		}
	}
	// SPEC: For a client, a placement counts if f+1 members count it, or all that answer if they are fewer.
	need := min(rep.charter.Faults()+1, max(answered, 1))
	news := false
	for _, a := range shown {
		some, err := rep.takeMovesOf(ctx, a, need, more)
		if news = news || some; err != nil {
			rep.Options.Log.Debug("cannot fetch shard moves from a member", "member", a.Member.Name, "error", err)
		}
	}
	for _, a := range shown {
		if a.Err != nil {
			continue
		}
		some, err := rep.takeRepeats(ctx, a.Member, need, len(a.Value.list) > 0, more)
		if news = news || some; err != nil {
			rep.Options.Log.Debug("cannot compare a member's shard moves with those of others", "member", a.Member.Name, "error", err)
		}
	}
	if news {
		rep.learnHolders()
	}
}

// takeMovesOf takes in what one member has shown, and by more what it has behind that. One that
// answers at the last moment, without end, keeps nobody from his data.
func (rep *Replica) takeMovesOf(ctx context.Context, a poll.Answer[movesPage], need int, more askForMoves) (news bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, movesLimit)
	defer cancel()
	page, err := a.Value, a.Err
	if at := rep.movesKnown(a.Member); err == nil && at != page.from { // the index was begun anew since, and knows nothing of what came before
		page, err = more(ctx, a.Member, at)
	}
	for range maxMovePages {
		if err != nil || len(page.list) == 0 {
			break
		}
		news = true
		err = rep.takePageOfMoves(a.Member, page, need)
		// Later pages still complete what other members have shown.
		if again := page.again || errors.Is(err, errNoRoom); err == nil || errors.Is(err, errNoRoom) {
			page, err = more(ctx, a.Member, page.next)
			page.again = again
		}
	}
	return news, err
}

// errMoves says that a member has shown nothing that verifies: it is asked for no more of it
// in this Sync.
var errMoves = errors.New("no later placement of a page verifies")

// errNoRoom says that too many of a member's receipts wait for other members.
var errNoRoom = errors.New("no space to remember a later placement")

// takePageOfMoves verifies a page and writes it down with the place where it ends. What
// does not verify, or too few members count, is left out: any holder may sign that it has a
// shard, and members know whether its holder had lost it. What is
// from the future by this machine's clock may be from now by everybody else's: then the
// page is asked for again, next time. So is one that the index has no room for.
func (rep *Replica) takePageOfMoves(m ledger.Member, page movesPage, need int) error {
	sorted := rep.sortMoves(page.list)
	good, late, bad, early := sorted.good, sorted.late, sorted.bad, sorted.early
	if bad != nil {
		rep.Warn("%s sent a later placement that does not verify: %v", m.Name, bad)
	}
	moves, holders, err := rep.countMoves(m, good, need)
	if len(late) > 0 && (err == nil || errors.Is(err, errNoRoom)) {
		more, theirs, failed := rep.countMoves(m, late, rep.charter.Faults()+1) // however few answer
		moves, holders, err = append(moves, more...), append(holders, theirs...), cmp.Or(failed, err)
	}
	if errors.Is(err, errNoRoom) {
		early = cmp.Or(early, err)
	} else if err != nil {
		return err
	}
	at := index.Cursor(page.next)
	if early != nil || page.again {
		at = index.Cursor(rep.movesKnown(m))
	}
	if err := rep.Index.AddMoves(m.Node, at, moves, holders); err != nil {
		return err
	}
	if sorted.worthless() {
		return errMoves
	}
	return early
}

// shownMove is a later placement that verifies.
type shownMove struct {
	name    ident.CID
	receipt ledger.Receipt
	cert    ledger.NodeCertificate
}

// claim names what members must agree on: the receipt and the holder's operator. The receipt does not
// name the operator, and anybody can certify its node.
func (l shownMove) claim() ident.CID {
	return ident.SumDagCBOR(append(l.name.Bytes(), l.cert.Operator.Bytes()...))
}

func namesOf(shown []shownMove) []ident.CID {
	names := make([]ident.CID, len(shown))
	for i, l := range shown {
		names[i] = l.claim()
	}
	return names
}

func (l shownMove) holder() index.Holder {
	c := l.cert
	return index.Holder{Node: c.Node, Operator: c.Operator, Zone: c.Zone, Name: c.Name, Serial: c.Serial}
}

func (l shownMove) moves() []index.Move {
	moves := make([]index.Move, len(l.receipt.Shards))
	for i, sh := range l.receipt.Shards {
		moves[i] = index.Move{
			Segment: sh.Segment, Shard: int(sh.Index), Node: l.cert.Node, Operator: l.cert.Operator, Time: l.receipt.Time, Receipt: l.name,
		}
	}
	return moves
}

// sortedMoves is a page of later placements after verification.
type sortedMoves struct {
	good, late []shownMove // late: dated after the successor of their charter
	bad, early error       // why one does not verify, or not yet
}

func (s sortedMoves) worthless() bool { return s.bad != nil && len(s.good)+len(s.late) == 0 }

func (rep *Replica) sortMoves(list []ledger.Placement) (s sortedMoves) {
	for _, l := range list {
		r, c, err := rep.chain.VerifyCounted(l)
		switch {
		case err != nil:
			s.bad = err
		case r.CheckTime(rep.Options.Now()) != nil:
			s.early = r.CheckTime(rep.Options.Now())
		case rep.chain.CheckLate(r) != nil:
			s.late = append(s.late, shownMove{l.Receipt.CID(), r, c})
		default:
			s.good = append(s.good, shownMove{l.Receipt.CID(), r, c})
		}
	}
	return s
}

// countMoves returns what so many members count as this one does, also with errNoRoom.
func (rep *Replica) countMoves(m ledger.Member, shown []shownMove, need int) (moves []index.Move, holders []index.Holder, err error) {
	counted, err := rep.Index.Tell(m.Node, namesOf(shown), need)
	if err != nil {
		return nil, nil, err
	}
	for _, l := range shown {
		counts, noted := counted[l.claim()]
		if !noted {
			err = errNoRoom
		}
		if counts {
			moves, holders = append(moves, l.moves()...), append(holders, l.holder())
		}
	}
	return moves, holders, err
}

// learnHolders reads whose nodes those are that shards have moved to. Without it such a
// node counts as its own operator.
func (rep *Replica) learnHolders() {
	moved, err := rep.Index.Holders()
	if err != nil {
		rep.Options.Log.Debug("cannot determine the operators of the nodes that shards moved to", "error", err)
	}
	for _, h := range moved {
		rep.History.Holders.Hear(h)
	}
}
