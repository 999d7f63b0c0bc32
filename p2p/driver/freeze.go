package driver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// Frozen is a member's freeze, as it signed it and as it was verified.
type Frozen struct {
	signed ident.Signed
	freeze ledger.Freeze
	shown  map[ledger.LaneStart]ledger.Link // claims that the member has proved
}

// Freezing is how a driver has members freeze.
type Freezing struct {
	Ask    func(context.Context, ledger.Member) (ident.Signed, error) // shows a member the successor
	Sync   func(context.Context) error                                // brings the driver's ledger up to the members'
	Note   func([]poll.Answer[Frozen])                                // is told the answers of each round; may be nil
	Absent func(ledger.Member) bool                                   // see poll.Wait; may be nil
	Limit  time.Duration                                              // for fetching the starts, and for handing them on
}

// freezeRounds bounds how often members are asked again because the owner's lane has moved.
const freezeRounds = 4

// ErrUnproved says of a member that it names entries which it does not show.
var ErrUnproved = fmt.Errorf("%w: it lists entries that it cannot send", poll.ErrFork)

// Freeze has members freeze the charter in force for a successor, and returns the
// freezes of a quorum, sorted by operator. All members that answer hold or keep
// every start of them then. A claim of a member that nobody can prove
// makes its freeze count for nothing.
func (drv Driver) Freeze(ctx context.Context, how Freezing) ([]ident.Signed, error) {
	limit := how.Limit
	for range freezeRounds {
		answers, err := drv.askFreezes(ctx, how)
		if err != nil {
			return nil, err
		}
		if drv.lacks(answers) {
			if err := how.Sync(ctx); err != nil {
				return nil, err
			}
		}
		usable := drv.prove(ctx, answers, limit)
		chosen, starts := drv.choose(usable)
		if len(chosen) < drv.Charter().Quorum() {
			return nil, fmt.Errorf("%w: %d of the %d needed freezes can be proved", poll.ErrNoQuorum, len(chosen), drv.Charter().Quorum())
		}
		if err := drv.level(ctx, answers, starts, shownIn(usable), limit); err != nil {
			return nil, err
		}
		// The charter stands on the head of the owner's lane: if that has gone on, the
		// members are asked again.
		if starts[drv.Charter().Owner].Height == drv.Height(drv.Charter().Owner) {
			return chosen, nil
		}
		for _, m := range drv.Charter().Members {
			if err := drv.HandLane(ctx, m, drv.Charter().Owner); err != nil && ctx.Err() == nil {
				drv.Log.Debug("a member did not accept the owner's lane", "member", m.Name, "error", err)
			}
		}
	}
	return nil, fmt.Errorf("%w: members do not agree on the owner's lane", poll.ErrNoQuorum)
}

// askFreezes asks all members, and returns when they have answered: freezes of a quorum
// at least.
func (drv Driver) askFreezes(ctx context.Context, how Freezing) ([]poll.Answer[Frozen], error) {
	quorum := drv.Charter().Quorum()
	wait := poll.Wait{Enough: quorum, Grace: poll.WriteGrace, Limit: poll.WriteLimit, Absent: how.Absent}
	answers := poll.Gather(ctx, drv.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (Frozen, error) {
		signed, err := how.Ask(ctx, m)
		if err != nil {
			return Frozen{}, err
		}
		f, err := ledger.VerifyFreeze(signed, drv.Charter())
		if err == nil && f.Operator != m.Operator {
			err = fmt.Errorf("freeze of %s: %w", m.Name, poll.ErrFork)
		}
		return Frozen{signed: signed, freeze: f}, err
	})
	if how.Note != nil {
		how.Note(answers)
	}
	if have := poll.Succeeded(answers); have < quorum {
		return nil, poll.TooFew(answers, have, quorum)
	}
	return answers, nil
}

// has reports whether an entry that somebody claims is in the driver's ledger.
func (drv Driver) has(l ledger.LaneStart) bool {
	return drv.EntryAt(l.Lane, l.Height) == l.Entry
}

// lacks reports whether a freeze names an entry that is not in the driver's ledger.
func (drv Driver) lacks(answers []poll.Answer[Frozen]) bool {
	for _, a := range answers {
		if a.Err == nil && !drv.agreesWith(a.Value.freeze) {
			return true
		}
	}
	return false
}

func (drv Driver) agreesWith(f ledger.Freeze) bool {
	for _, l := range f.Lanes {
		if !drv.has(l) {
			return false
		}
	}
	return true
}

// FreezeForRescue is Freeze for a rescue. Its freezes are too few to name every final entry, so the voters
// are given the devices' heads first. It cannot insist on those: a liar may have shown one without its body.
func (drv Driver) FreezeForRescue(ctx context.Context, how Freezing, heads map[ident.PublicKey]ledger.LaneStart) ([]ident.Signed, error) {
	answers, err := drv.askFreezes(ctx, how)
	if err != nil {
		return nil, err
	}
	if err := drv.level(ctx, answers, heads, nil, how.Limit); err != nil {
		drv.Log.Debug("not all voters accepted the newest entries", "error", err)
	}
	return drv.Freeze(ctx, how)
}

// isCommon reports whether so many freezes name an entry, or a higher one, that an honest member has it.
func (drv Driver) isCommon(l ledger.LaneStart, answers []poll.Answer[Frozen]) bool {
	covers := func(o ledger.LaneStart) bool {
		reaches := o.Entry == l.Entry || o.Height > l.Height
		return o.Lane == l.Lane && reaches
	}
	named := 0
	for _, a := range answers {
		if a.Err == nil && slices.ContainsFunc(a.Value.freeze.Lanes, covers) {
			named++
		}
	}
	return named > drv.Chain().Current().Faults()
}

// canHand reports whether an entry that a freeze names can be given to others without that member.
func (drv Driver) canHand(l ledger.LaneStart, answers []poll.Answer[Frozen]) bool {
	if !drv.HasCertificate(l) {
		return false
	}
	if drv.isCommon(l, answers) {
		return true
	}
	return drv.HasBody(l.Lane, l.Height)
}

// prove turns the freezes that cannot be used into errors. Whoever hoards certificates can keep the driver's ledger
// and the members' heads of a device's lane apart, so each member may prove its own claims.
func (drv Driver) prove(ctx context.Context, answers []poll.Answer[Frozen], limit time.Duration) []poll.Answer[Frozen] {
	ch := drv.Charter()
	wait := poll.Wait{Enough: ch.Quorum(), Grace: poll.AskGrace, Limit: limit}
	return poll.Gather(ctx, ch.Members, wait, func(ctx context.Context, m ledger.Member) (Frozen, error) {
		i := slices.IndexFunc(answers, func(a poll.Answer[Frozen]) bool { return a.Err == nil && a.Member.Operator == m.Operator })
		if i < 0 {
			return Frozen{}, poll.ErrNoQuorum
		}
		f := answers[i].Value
		f.shown = map[ledger.LaneStart]ledger.Link{}
		for _, l := range f.freeze.Lanes {
			var err error
			switch {
			case l.Lane == ch.Owner && !drv.has(l):
				err = poll.ErrFork
			case l.Lane != ch.Owner && !drv.canHand(l, answers):
				f.shown[l], err = drv.fetchStart(ctx, m, l)
			}
			if err != nil {
				return Frozen{}, err
			}
		}
		return f, nil
	})
}

// shownIn returns the links by which members have proved their claims.
func shownIn(answers []poll.Answer[Frozen]) map[ledger.LaneStart]ledger.Link {
	shown := map[ledger.LaneStart]ledger.Link{}
	for _, a := range answers {
		maps.Copy(shown, a.Value.shown)
	}
	return shown
}

// choose takes the freezes of a quorum whose claims are proved, in the members' order,
// and returns where the successor starts.
func (drv Driver) choose(answers []poll.Answer[Frozen]) ([]ident.Signed, map[ident.PublicKey]ledger.LaneStart) {
	var signed []ident.Signed
	var freezes []ledger.Freeze
	for _, a := range answers {
		if a.Err == nil && len(signed) < drv.Charter().Quorum() {
			signed, freezes = append(signed, a.Value.signed), append(freezes, a.Value.freeze)
		}
	}
	starts := map[ident.PublicKey]ledger.LaneStart{}
	for _, l := range ledger.Starts(freezes) {
		starts[l.Lane] = l
	}
	return signed, starts
}

// level brings the members that have frozen up to the starts. A quorum has to hold them.
func (drv Driver) level(ctx context.Context, answers []poll.Answer[Frozen], starts map[ident.PublicKey]ledger.LaneStart, shown map[ledger.LaneStart]ledger.Link, limit time.Duration) error {
	freezes := map[ident.PublicKey]ledger.Freeze{}
	var members []ledger.Member
	for _, a := range answers {
		if a.Err == nil {
			freezes[a.Member.Operator] = a.Value.freeze
			members = append(members, a.Member)
		}
	}
	wait := poll.Wait{Enough: len(members), Limit: limit}
	levelled := poll.Gather(ctx, members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, drv.levelOne(ctx, m, freezes[m.Operator], starts, shown)
	})
	if have := poll.Succeeded(levelled); have < drv.Charter().Quorum() {
		return poll.TooFew(levelled, have, drv.Charter().Quorum())
	}
	return nil
}

func (drv Driver) levelOne(ctx context.Context, m ledger.Member, f ledger.Freeze, starts map[ident.PublicKey]ledger.LaneStart, shown map[ledger.LaneStart]ledger.Link) error {
	at := map[ident.PublicKey]ledger.LaneStart{}
	for _, l := range f.Lanes {
		at[l.Lane] = l
	}
	var failed error
	for lane, start := range starts {
		has := at[lane]
		hasCertificate := has.Entry == start.Entry && has.Attempt >= start.Attempt
		if has.Height > start.Height || hasCertificate {
			continue
		}
		// At the height of its head, it is for the member's vote to say whether it has enough.
		err := drv.handStart(ctx, m, has.Height, start, shown[start])
		if errors.Is(err, ledger.ErrFork) && has.Height > 0 { // it has seen now that its head is void
			err = drv.handStart(ctx, m, has.Height-1, start, shown[start])
		}
		if has.Height < start.Height {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// handStart gives a member the entries of a lane above a height, up to a start, and that in any case.
// Link is the start's, or zero if the driver's ledger has it.
func (drv Driver) handStart(ctx context.Context, m ledger.Member, above int64, start ledger.LaneStart, link ledger.Link) error {
	if err := drv.handRange(ctx, m, start.Lane, above, start.Height-1); err != nil {
		return err
	}
	var err error
	if link.Cert.IsZero() {
		err = drv.handOver(ctx, m, start.Lane, start.Height)
	} else {
		err = drv.Adopt(ctx, m, link)
	}
	if errors.Is(err, ledger.ErrStale) || errors.Is(err, ledger.ErrFrozen) {
		return nil // it has got a rival since its freeze, and keeps the start beside that
	}
	return err
}

// fetchStart has a member prove an entry of its freeze: a head of the driver's ledger, or a rival of one.
// It returns the link with the body, and a certificate of at least the attempt that is named.
func (drv Driver) fetchStart(ctx context.Context, m ledger.Member, l ledger.LaneStart) (ledger.Link, error) {
	head := drv.Height(l.Lane)
	if l.Height > head {
		return ledger.Link{}, fmt.Errorf("freeze of %s: %w", m.Name, ErrUnproved)
	}
	link, err := drv.lockedEntry(ctx, m, l.Entry)
	if err != nil {
		return ledger.Link{}, err
	}
	e, c, err := drv.Chain().Verify(link)
	if err != nil {
		return ledger.Link{}, err
	}
	placed := e.Lane == l.Lane && e.Height == l.Height && e.Prev == drv.EntryAt(l.Lane, l.Height-1)
	// Members keep no rival above MaxAttempt, nor one below the head.
	rival := l.Height == head && c.Attempt <= ledger.MaxAttempt
	fits := drv.has(l) || rival
	isProven := !link.Cert.IsZero() && link.Body != nil && c.Attempt >= l.Attempt
	if !isProven || !placed || !fits {
		return ledger.Link{}, fmt.Errorf("freeze of %s: %w", m.Name, poll.ErrFork)
	}
	return link, nil
}
