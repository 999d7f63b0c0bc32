package charters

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

// frozen is a member's freeze, as it signed it and as it was verified.
type frozen struct {
	signed ident.Signed
	freeze ledger.Freeze
	shown  map[ledger.LaneStart]ledger.Link // claims that the member has proved
}

// Freeze has members freeze the charter in force for a successor, and returns the
// freezes of a quorum, sorted by operator. All members that answer hold or keep
// every start of them then. A claim of a member that nobody can prove
// makes its freeze count for nothing.
func (chg *Changer) Freeze(ctx context.Context, successor ident.Signed) ([]ident.Signed, error) {
	return chg.freeze(ctx, successor, chg.TransferLimit)
}

// freeze is Freeze with a limit for fetching the starts, and for handing them on.
func (chg *Changer) freeze(ctx context.Context, successor ident.Signed, limit time.Duration) ([]ident.Signed, error) {
	for range maxRounds {
		answers, err := chg.askFreezes(ctx, successor)
		if err != nil {
			return nil, err
		}
		if chg.lacks(answers) {
			if err := chg.syncWithAll(ctx); err != nil {
				return nil, err
			}
		}
		usable := chg.prove(ctx, answers, limit)
		chosen, starts := chg.choose(usable)
		if len(chosen) < chg.Charter().Quorum() {
			return nil, fmt.Errorf("%w: %d of the %d needed freezes can be proved", poll.ErrNoQuorum, len(chosen), chg.Charter().Quorum())
		}
		if err := chg.level(ctx, answers, starts, shownIn(usable), limit); err != nil {
			return nil, err
		}
		// The charter stands on the head of the owner's lane: if that has gone on, the
		// members are asked again.
		head, _ := chg.History.Head(chg.Charter().Owner)
		if starts[chg.Charter().Owner].Height == head.Entry.Height {
			return chosen, nil
		}
		for _, m := range chg.Charter().Members {
			if err := chg.handLane(ctx, m, chg.Charter().Owner); err != nil && ctx.Err() == nil {
				chg.Options.Log.Debug("a member did not accept the owner's lane", "member", m.Name, "error", err)
			}
		}
	}
	return nil, fmt.Errorf("%w: members do not agree on the owner's lane", poll.ErrNoQuorum)
}

// syncWithAll is Sync under the whole charter, also during a rescue: by the thresholds of its smaller
// electorate, liars alone could settle what this machine keeps of releases and moves.
func (chg *Changer) syncWithAll(ctx context.Context) error {
	electorate := chg.Charter()
	chg.VoteAs(chg.Chain().Current())
	_, err := chg.Sync(ctx)
	if chg.Charter().CID() == electorate.CID() {
		chg.VoteAs(electorate)
	}
	return err
}

// askFreezes asks all members, and returns when they have answered: freezes of a quorum
// at least.
func (chg *Changer) askFreezes(ctx context.Context, successor ident.Signed) ([]poll.Answer[frozen], error) {
	quorum := chg.Charter().Quorum()
	wait := poll.Wait{Enough: quorum, Grace: poll.WriteGrace, Limit: poll.WriteLimit}
	answers := poll.Gather(ctx, chg.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (frozen, error) {
		signed, err := chg.Member(m).Freeze(ctx, chg.Vault(), successor)
		if err != nil {
			return frozen{}, err
		}
		f, err := ledger.VerifyFreeze(signed, chg.Charter())
		if err == nil && f.Operator != m.Operator {
			err = fmt.Errorf("freeze of %s: %w", m.Name, poll.ErrFork)
		}
		return frozen{signed: signed, freeze: f}, err
	})
	chg.freezes.note(answers)
	if have := poll.Succeeded(answers); have < quorum {
		return nil, poll.TooFew(answers, have, quorum)
	}
	return answers, nil
}

// has reports whether an entry that somebody claims is in the history.
func (chg *Changer) has(l ledger.LaneStart) bool {
	links := chg.History.Lanes[l.Lane]
	return l.Height <= int64(len(links)) && links[l.Height-1].CID == l.Entry
}

// lacks reports whether a freeze names an entry that is not in the history.
func (chg *Changer) lacks(answers []poll.Answer[frozen]) bool {
	for _, a := range answers {
		if a.Err == nil && !chg.agreesWith(a.Value.freeze) {
			return true
		}
	}
	return false
}

func (chg *Changer) agreesWith(f ledger.Freeze) bool {
	for _, l := range f.Lanes {
		if !chg.has(l) {
			return false
		}
	}
	return true
}

// freezeForRescue is Freeze for a rescue. Its freezes are too few to name every final entry, so the voters
// are given the history's heads first. It cannot insist on those: a liar may have shown one without its body.
func (chg *Changer) freezeForRescue(ctx context.Context, successor ident.Signed, limit time.Duration) ([]ident.Signed, error) {
	answers, err := chg.askFreezes(ctx, successor)
	if err != nil {
		return nil, err
	}
	if err := chg.level(ctx, answers, chg.DeviceHeads(), nil, limit); err != nil {
		chg.Options.Log.Debug("not all voters accepted the newest entries", "error", err)
	}
	return chg.freeze(ctx, successor, limit)
}

// isCommon reports whether so many freezes name an entry, or a higher one, that an honest member has it.
func (chg *Changer) isCommon(l ledger.LaneStart, answers []poll.Answer[frozen]) bool {
	covers := func(o ledger.LaneStart) bool { return o.Lane == l.Lane && (o.Entry == l.Entry || o.Height > l.Height) }
	named := 0
	for _, a := range answers {
		if a.Err == nil && slices.ContainsFunc(a.Value.freeze.Lanes, covers) {
			named++
		}
	}
	return named > chg.Chain().Current().Faults()
}

// canHand reports whether an entry that a freeze names can be given to others without that member.
func (chg *Changer) canHand(l ledger.LaneStart, answers []poll.Answer[frozen]) bool {
	if !chg.HasCertificate(l) {
		return false
	}
	if chg.isCommon(l, answers) {
		return true
	}
	_, cached := chg.History.CachedBody(chg.History.Lanes[l.Lane][l.Height-1])
	return cached
}

// prove turns the freezes that cannot be used into errors. Whoever hoards certificates can keep the history
// and the members' heads of a device's lane apart, so each member may prove its own claims.
func (chg *Changer) prove(ctx context.Context, answers []poll.Answer[frozen], limit time.Duration) []poll.Answer[frozen] {
	ch := chg.Charter()
	wait := poll.Wait{Enough: ch.Quorum(), Grace: poll.AskGrace, Limit: limit}
	return poll.Gather(ctx, ch.Members, wait, func(ctx context.Context, m ledger.Member) (frozen, error) {
		i := slices.IndexFunc(answers, func(a poll.Answer[frozen]) bool { return a.Err == nil && a.Member.Operator == m.Operator })
		if i < 0 {
			return frozen{}, poll.ErrNoQuorum
		}
		f := answers[i].Value
		f.shown = map[ledger.LaneStart]ledger.Link{}
		for _, l := range f.freeze.Lanes {
			var err error
			switch {
			case l.Lane == ch.Owner && !chg.has(l):
				err = poll.ErrFork
			case l.Lane != ch.Owner && !chg.canHand(l, answers):
				f.shown[l], err = chg.FetchStart(ctx, m, l)
			}
			if err != nil {
				return frozen{}, err
			}
		}
		return f, nil
	})
}

// shownIn returns the links by which members have proved their claims.
func shownIn(answers []poll.Answer[frozen]) map[ledger.LaneStart]ledger.Link {
	shown := map[ledger.LaneStart]ledger.Link{}
	for _, a := range answers {
		maps.Copy(shown, a.Value.shown)
	}
	return shown
}

// choose takes the freezes of a quorum whose claims are proved, in the members' order,
// and returns where the successor starts.
func (chg *Changer) choose(answers []poll.Answer[frozen]) ([]ident.Signed, map[ident.PublicKey]ledger.LaneStart) {
	var signed []ident.Signed
	var freezes []ledger.Freeze
	for _, a := range answers {
		if a.Err == nil && len(signed) < chg.Charter().Quorum() {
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
func (chg *Changer) level(ctx context.Context, answers []poll.Answer[frozen], starts map[ident.PublicKey]ledger.LaneStart, shown map[ledger.LaneStart]ledger.Link, limit time.Duration) error {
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
		return struct{}{}, chg.levelOne(ctx, m, freezes[m.Operator], starts, shown)
	})
	if have := poll.Succeeded(levelled); have < chg.Charter().Quorum() {
		return poll.TooFew(levelled, have, chg.Charter().Quorum())
	}
	return nil
}

func (chg *Changer) levelOne(ctx context.Context, m ledger.Member, f ledger.Freeze, starts map[ident.PublicKey]ledger.LaneStart, shown map[ledger.LaneStart]ledger.Link) error {
	at := map[ident.PublicKey]ledger.LaneStart{}
	for _, l := range f.Lanes {
		at[l.Lane] = l
	}
	var failed error
	for lane, start := range starts {
		has := at[lane]
		if has.Height > start.Height || has.Entry == start.Entry && has.Attempt >= start.Attempt {
			continue
		}
		// At the height of its head, it is for the member's vote to say whether it has enough.
		err := chg.handStart(ctx, m, has.Height, start, shown[start])
		if errors.Is(err, ledger.ErrFork) && has.Height > 0 { // it has seen now that its head is void
			err = chg.handStart(ctx, m, has.Height-1, start, shown[start])
		}
		if has.Height < start.Height {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// handStart gives a member the entries of a lane above a height, up to a start, and that in any case.
// Link is the start's, or zero if the history has it.
func (chg *Changer) handStart(ctx context.Context, m ledger.Member, above int64, start ledger.LaneStart, link ledger.Link) error {
	links := chg.History.Lanes[start.Lane][:start.Height]
	for _, l := range links[min(above, start.Height-1) : start.Height-1] {
		if err := chg.HandOver(ctx, m, l); err != nil {
			return err
		}
	}
	var err error
	if link.Cert.IsZero() {
		err = chg.HandOver(ctx, m, links[start.Height-1])
	} else {
		err = chg.Adopt(ctx, m, link)
	}
	if errors.Is(err, ledger.ErrStale) || errors.Is(err, ledger.ErrFrozen) {
		return nil // it has got a rival since its freeze, and keeps the start beside that
	}
	return err
}
