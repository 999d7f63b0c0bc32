package succession

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/p2p/driver"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
)

// drive is one turn in one vault.
type drive struct {
	*Manager
	chain   ledger.Chain
	charter ledger.Charter
	turn    ledger.Turn
	key     ident.PrivateKey // this member's vote key; zero before claim

	signing []ledger.Member                     // that have signed their heads in this turn
	heads   map[ident.PublicKey]ledger.LaneHead // of this node's ledger, at the last sync
	memory  driver.Memory
	failed  map[stepName]*ledger.Obstacle // why steps were not made
}

// noteFailure remembers for people why a step was not made. Without a named obstacle, too few members have taken part.
func (d *drive) noteFailure(p planned, err error) {
	if d.failed == nil {
		d.failed = map[stepName]*ledger.Obstacle{}
	}
	d.failed[nameOf(p.Step)] = orObstacle(err, ledger.AwaitsQuorum)
}

// orObstacle returns the obstacle in a refusal, or else the refusal as one of a kind.
func orObstacle(refusal error, kind ledger.ObstacleKind) *ledger.Obstacle {
	if o, ok := ledger.ObstacleOf(refusal); ok {
		return o
	}
	return &ledger.Obstacle{Kind: kind, Err: refusal}
}

// errSucceeded ends a drive that finds a later charter in force.
var errSucceeded = errors.New("another rule set has come into force")

func (d *drive) turnLength() time.Duration { return d.turn.End.Sub(d.turn.Start) }

func (d *drive) driver() driver.Driver {
	return driver.Driver{Ledger: storeLedger{d}, Memory: &d.memory, Log: d.Log}
}

func (d *drive) writer() ledger.Writer { return ledger.DriverOf(d.charter, d.key) }

// claim takes the turn from the store, which hands it out once. That is left until it is needed, so that a
// motion which fails early in a turn can be made again.
func (d *drive) claim(ctx context.Context) error {
	if !d.key.IsZero() {
		return nil
	}
	taken, err := fromStore(ctx, d.Volume, func(s *member.Store) (member.Driving, error) { return s.TakeTurn(d.chain.ID()) })
	if err != nil {
		return fmt.Errorf("take the turn: %w", err)
	}
	d.turn = taken.Turn
	d.key = taken.Key
	return nil
}

// run finishes what is begun, or else takes the first step that gets a mandate.
//
// SPEC: A driver that has stored a mandate finishes it, without judging it again.
func (d *drive) run(ctx context.Context, t todo) error {
	// The turn may be over before a mandate is complete, and the next driver may be absent.
	if d.turn.End.Sub(d.Now()) < poll.WriteLimit {
		if err := d.claim(ctx); err != nil {
			return err
		}
	}
	if err := d.callRoll(ctx); err != nil {
		for _, p := range t.steps {
			d.noteFailure(p, err)
		}
		return err
	}
	switch done, err := d.completeCertified(ctx); {
	case done:
		return err
	case !t.frozenFor.IsZero(): // members that have promised a later attempt give no ack, and vote again
		return d.finish(ctx, t.frozenFor)
	case err != nil:
		return err
	}
	var refused error
	for _, p := range t.steps {
		successor, err := d.mandate(ctx, p, t.leaves)
		if err == nil {
			return d.enact(ctx, successor)
		}
		d.noteFailure(p, err)
		refused = errors.Join(refused, fmt.Errorf("%s: %w", p.Step.Kind, err))
		if !d.Now().Before(d.turn.End) { // the next driver has begun
			break
		}
	}
	return refused
}

// finish enacts a stored mandate, or a renewal of keys if it is too old for a member. A quorum of freezes is not
// enough for an old one: a liar among them could withhold its vote in every turn, and the others give none.
//
// SPEC: If the mandate is over a day old and a member refuses it, it moves a renewal.
func (d *drive) finish(ctx context.Context, successor ident.Signed) error {
	next, err := ledger.VerifyNextCharter(successor, d.charter)
	if err != nil {
		return err
	}
	if next.FreshMandate(d.Now()) || d.allFreezeFor(ctx, successor) {
		return d.enact(ctx, successor)
	}
	renewal, err := d.endorsed(ctx, ledger.Step{Kind: ledger.StepRenew}, ledger.Motion{Stale: successor})
	if err != nil { // a renewal needs more than a quorum of votes: no stranger endorses it
		d.Log.Debug("a renewal has got no mandate", "vault", d.chain.ID().String(), "reason", err)
		return d.enact(ctx, successor)
	}
	return d.enact(ctx, renewal)
}

// allFreezeFor reports whether every member that signs in this turn freezes for a successor.
func (d *drive) allFreezeFor(ctx context.Context, successor ident.Signed) bool {
	wait := poll.Wait{Enough: len(d.signing), Limit: min(poll.AskLimit, d.turnLength()/4)}
	answers := poll.Gather(ctx, d.signing, wait, func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		return d.At(m.Node).FreezeFor(ctx, d.chain.ID(), successor)
	})
	return poll.Succeeded(answers) == len(d.signing)
}

// callRoll finds the members that sign now, and catches up with them. Without a quorum nothing is begun.
func (d *drive) callRoll(ctx context.Context) error {
	if err := d.readHeads(ctx); err != nil {
		return err
	}
	quorum := d.charter.Quorum()
	wait := poll.Wait{Enough: quorum, Grace: min(poll.WriteGrace, d.turnLength()/4), Limit: poll.AskLimit}
	answers := poll.Gather(ctx, d.charter.Members, wait, d.headsInForce)
	var ahead []ledger.Member
	var clocks []int64
	for _, a := range answers {
		if a.Err != nil {
			continue
		}
		d.signing = append(d.signing, a.Member)
		clocks = append(clocks, a.Value.Clock)
		if slices.ContainsFunc(a.Value.Lanes, func(l ledger.LaneHead) bool { return l.Height > d.heads[l.Lane].Height }) {
			ahead = append(ahead, a.Member)
		}
	}
	if len(d.signing) < quorum {
		d.Puller.HurryVault(d.chain.ID()) // they may have a later charter
		return poll.TooFew(answers, len(d.signing), quorum)
	}
	// Members report only once their own clocks have opened the attempt.
	slices.Sort(clocks)
	if early := d.turn.Start.Sub(ledger.Time(clocks[len(clocks)-quorum])); early > 0 && !bg.Sleep(ctx, min(early, d.turnLength()/2)) {
		return ctx.Err()
	}
	return d.syncWith(ctx, ahead)
}

// headsInForce has a member sign its heads. One that answers otherwise may have missed the last charter, and is given it.
func (d *drive) headsInForce(ctx context.Context, m ledger.Member) (ledger.Heads, error) {
	h, err := d.headsOf(ctx, d.charter, m)
	var failed *rpc.PeerError
	var refusal *rpc.Refusal
	isSilent := errors.As(err, &failed) && !errors.As(err, &refusal)
	if err == nil || isSilent {
		return h, err
	}
	if d.driver().HandLane(ctx, m, d.charter.Owner) != nil {
		return h, err
	}
	return d.headsOf(ctx, d.charter, m)
}

// isAbsent reports whether a member has not signed its heads in this turn.
func (d *drive) isAbsent(m ledger.Member) bool { return !slices.Contains(d.signing, m) }

// syncWith pulls the lanes of some members into this node's ledger.
func (d *drive) syncWith(ctx context.Context, from []ledger.Member) error {
	if len(from) > 0 {
		limited, cancel := context.WithTimeout(ctx, max(d.turnLength()/4, poll.AskLimit))
		defer cancel()
		if err := d.Puller.PullLanes(limited, d.chain.ID(), from); err != nil {
			return err
		}
	}
	return d.readHeads(ctx)
}

func (d *drive) readHeads(ctx context.Context) error {
	heads, err := fromStore(ctx, d.Volume, func(s *member.Store) ([]ledger.LaneHead, error) {
		if chain, err := s.Chain(d.chain.ID()); err == nil && chain.Len() != d.chain.Len() {
			return nil, errSucceeded
		}
		return s.LaneHeads(d.chain.ID())
	})
	d.heads = map[ident.PublicKey]ledger.LaneHead{}
	for _, h := range heads {
		if h.Height > 0 {
			d.heads[h.Lane] = h
		}
	}
	return err
}

// certified returns the head of the owner's lane, and whether it is a successor of the charter in force.
func (d *drive) certified(ctx context.Context) (e ledger.Entry, link ledger.Link, succeeds bool, err error) {
	head, ok := d.heads[d.charter.Owner]
	if !ok {
		return e, link, false, nil
	}
	e, link, err = d.driver().WholeLink(ctx, head.Lane, head.Height)
	return e, link, err == nil && e.Kind.Succeeds() && e.Charter == d.charter.CID(), err
}

// completeCertified brings a successor into force that lacks only its acks, also one that another member has proposed.
func (d *drive) completeCertified(ctx context.Context) (done bool, err error) {
	_, link, succeeds, err := d.certified(ctx)
	if !succeeds {
		return false, err
	}
	if link.Acks, err = d.driver().AcksOf(ctx, link); err != nil {
		return false, fmt.Errorf("complete a certified rule set: %w", err)
	}
	return true, d.announce(ctx, link)
}

// enact takes a successor with a mandate through freezes, votes and acks.
func (d *drive) enact(ctx context.Context, successor ident.Signed) error {
	if err := d.claim(ctx); err != nil {
		return err
	}
	freezes, err := d.driver().Freeze(ctx, driver.Freezing{
		Ask: func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
			return d.At(m.Node).FreezeFor(ctx, d.chain.ID(), successor)
		},
		Sync:   func(ctx context.Context) error { return d.syncWith(ctx, d.signing) },
		Absent: d.isAbsent,
		Limit:  max(d.turnLength()/2, poll.AskLimit),
	})
	if err != nil {
		return fmt.Errorf("collect freezes: %w", err)
	}
	e, link, err := d.entryFor(ctx, successor, freezes)
	if err != nil {
		return err
	}
	decision, err := d.driver().Offer(d.writer(), e, link).RunAt(ctx, d.turn.Attempt)
	if err != nil {
		return fmt.Errorf("collect votes: %w", err)
	}
	if !decision.Entry().Kind.Succeeds() {
		return fmt.Errorf("%w: the next turn goes on above it", driver.ErrOvertaken)
	}
	return d.announce(ctx, decision.Final())
}

// entryFor returns the entry to offer. Nothing follows a certified successor, so one that is the head is decided again.
func (d *drive) entryFor(ctx context.Context, successor ident.Signed, freezes []ident.Signed) (ledger.Entry, ledger.Link, error) {
	e, link, succeeds, err := d.certified(ctx)
	if succeeds || err != nil {
		return e, ledger.Link{V: 1, Entry: link.Entry, Body: link.Body}, err
	}
	body, err := ledger.CharterBody{Charter: successor, Freezes: freezes}.Encode()
	if err != nil {
		return e, link, err
	}
	head := d.heads[d.charter.Owner]
	signed, err := d.writer().SignEntry(ledger.Entry{
		Kind: ledger.KindMandate, Vault: d.chain.ID(), Charter: d.charter.CID(), Height: head.Height + 1, Prev: head.Entry,
		Body: ident.SumDagCBOR(body), Clock: ledger.Millis(d.Now()),
	})
	if err != nil {
		return e, link, err
	}
	e, err = ledger.VerifyEntry(signed)
	return e, ledger.Link{V: 1, Entry: signed, Body: body}, err
}

// announce hands a final successor to the members before and after it, this one too.
func (d *drive) announce(ctx context.Context, final ledger.Link) error {
	chain, err := d.chain.Append(final)
	if err != nil {
		return err
	}
	next := chain.Current()
	d.Log.Info("the members have changed a vault's rules", "vault", chain.ID().String(), "number", next.Number, "step", string(next.Mandate.Step.Kind))
	d.driver().Tell(ctx, driver.Union(d.charter.Members, next.Members), final)
	return nil
}
