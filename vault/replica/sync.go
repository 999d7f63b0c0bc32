package replica

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/lookup"
)

// AskHeads asks all members of the newest charter for their heads with a fresh nonce.
// One who signs under another charter is asked for that as well, or is given the newest.
func (rep *Replica) AskHeads(ctx context.Context) ([]poll.Answer[ledger.Heads], poll.Standing, error) {
	told := false
	for {
		known := rep.chain.Current().CID()
		answers, err := rep.askHeadsTwice(ctx)
		if err != nil {
			return nil, poll.Standing{}, err
		}
		st := rep.StandingOf(answers)
		err = rep.followMoved(ctx, answers, st)
		if err == nil && rep.chain.Current().CID() == known && (st.Freshness != ledger.FreshProven || rep.asksOthers()) {
			err = rep.followAnybody(ctx)
		}
		switch {
		case err != nil:
			return nil, poll.Standing{}, err
		case rep.chain.Current().CID() != known: // its members are asked
		case !told && rep.isAhead(answers, st):
			told = true
			rep.tellAgain(ctx)
		case st.Answers == 0:
			return answers, st, fmt.Errorf("ask for the newest snapshots: %w", denial.Wrap(poll.ErrNetwork, poll.NoneAnswers(answers)))
		default:
			return answers, st, nil
		}
	}
}

// followMoved asks the members for charters that may have gone over to another one.
func (rep *Replica) followMoved(ctx context.Context, answers []poll.Answer[ledger.Heads], st poll.Standing) error {
	var nodes []ident.PublicKey
	for _, a := range answers {
		if moved(a.Err) {
			nodes = append(nodes, a.Member.Node)
		}
	}
	if st.Freshness == ledger.FreshProven {
		// If there is a successor, most members lack it: who withholds it must not keep Sync from completing it.
		ctx, cancel := context.WithTimeout(ctx, poll.WriteLimit)
		defer cancel()
		return rep.followNodes(ctx, nodes, poll.BesideOthers)
	}
	return rep.followNodes(ctx, nodes, poll.AskLimit)
}

// askHeadsOnce asks the members of the charter that this machine knows.
func (rep *Replica) askHeadsOnce(ctx context.Context) ([]poll.Answer[ledger.Heads], error) {
	var nonce [16]byte
	if _, err := rand.Read(nonce[:]); err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var ahead []time.Duration // the members' clocks
	at := rep.clock.look()
	answers := poll.Gather(ctx, rep.charter.Members, rep.Council().Patience(), func(ctx context.Context, m ledger.Member) (ledger.Heads, error) {
		h, err := rep.Driver().HeadsOf(ctx, m, nonce)
		if err == nil {
			mu.Lock()
			ahead = append(ahead, rep.clock.ahead(at, h.Clock))
			mu.Unlock()
		}
		if err == nil && h.Charter != rep.charter.CID() {
			err = fmt.Errorf("heads of %s: %w", m.Name, ledger.ErrCharter)
		}
		return h, err
	})
	rep.clock.hear(at, ahead, rep.Council().Liars())
	return answers, nil
}

// StandingOf says how much the answers of members are worth.
func (rep *Replica) StandingOf(answers []poll.Answer[ledger.Heads]) poll.Standing {
	n := len(rep.charter.Members)
	st := poll.Standing{Answers: poll.Succeeded(answers), Members: n, Clock: -rep.clock.offset()}
	st.Freshness = ledger.Judge(n, st.Answers)
	for _, a := range answers {
		switch {
		case errors.Is(a.Err, errUnproved):
			st.Unproved = append(st.Unproved, a.Member.Name)
		case a.Err != nil:
			st.Miss(a.Member.Name, a.Err)
		}
	}
	return st
}

// Sync brings this machine's view of the vault up to what the members answer, and
// says how sure that is. Every link is verified from the charter on; the DHT and the
// cache decide nothing.
func (rep *Replica) Sync(ctx context.Context) (poll.Standing, error) {
	if rep.Copy != nil {
		return rep.standingOfCopy(), nil
	}
	before := rep.rememberedHeads()
	answers, st, got, err := rep.askAll(ctx, before)
	if err != nil {
		return st, err
	}
	shown, moves := got.released, got.moves
	clear(rep.overdue)
	if err := rep.follow(ctx, answers); err != nil {
		return st, err
	}
	if st, err = rep.Pull(ctx, answers); err != nil {
		return st, err
	}
	done, err := rep.completeCharter(ctx)
	if errors.Is(err, lookup.ErrTwoChains) {
		return st, err
	}
	if err != nil {
		rep.Warn("a change of the rules is under way and could not be completed: %v", err)
	}
	if done {
		return rep.Sync(ctx)
	}
	if err := rep.takeEnrolment(ctx, st); err != nil {
		rep.Warn("the owner's changes for this device were not applied: %v", err)
	}
	rep.takeReleased(ctx, shown)
	st = poll.AlsoAsked(st, shown)
	rep.takeMoves(ctx, moves, rep.movesOf)
	rep.Spread(ctx, answers)
	rep.Flush()
	if err := rep.Home.CheckCurrent(rep.Profile); err != nil { // its heads must not get into another vault's folder
		return st, err
	}
	older, err := rememberHeads(rep.Home, rep.Profile.Name, rep.History.Heads(), func(l history.Link) bool { return rep.mayReplace(ctx, l) })
	st.Older = before.above(rep.History.Heights(), older)
	if owner := rep.charter.Owner.String(); rep.CheckCharter() != nil && !slices.Contains(st.Older, owner) {
		st.Older = append(st.Older, owner)
	}
	if len(st.Older) > 0 {
		st.Freshness = ledger.FreshUnknown
	}
	if err != nil && !errors.Is(err, poll.ErrFork) { // a full disk keeps nobody from his data
		rep.Warn("the newest entries could not be saved on this machine: %v", err)
		err = nil
	}
	rep.heard, rep.doubt = answers, st.Enough()
	return st, err
}

// Doubt says why the last Sync may have missed entries; nil if it cannot have.
func (rep *Replica) Doubt() error { return rep.doubt }

// FindDevice is History.FindDevice that says history.ErrNoDevice only if the last Sync leaves no doubt.
func (rep *Replica) FindDevice(ref string) (history.Device, error) {
	d, err := rep.History.FindDevice(ref)
	if errors.Is(err, history.ErrNoDevice) {
		err = poll.Absent("device "+ref, err, rep.doubt)
	}
	return d, err
}

// Spread hands what a quorum may not have to members that lack it, so that what this
// reader acts on is final. Those that lack least come first: one that says that it has
// nothing is not handed everything in place of them. Each has poll.WriteLimit for all lanes
// together, the owner's first, and gets the rest from the other members.
func (rep *Replica) Spread(ctx context.Context, answers []poll.Answer[ledger.Heads]) {
	spent := map[ident.PublicKey]time.Duration{}
	for _, lane := range append([]ident.PublicKey{rep.charter.Owner}, rep.DeviceLanes()...) {
		height, lacking := rep.History.Height(lane), rep.charter.Quorum()
		var behind []poll.Answer[ledger.Heads]
		for _, a := range answers {
			switch {
			case a.Err != nil:
			case rep.Driver().Agrees(a.Value.Lane(lane)) && laneHeight(a.Value, lane) >= height:
				lacking--
			case spent[a.Member.Node] < poll.WriteLimit:
				behind = append(behind, a)
			}
		}
		slices.SortStableFunc(behind, func(a, b poll.Answer[ledger.Heads]) int {
			return cmp.Compare(rep.Driver().Below(b.Value.Lane(lane)), rep.Driver().Below(a.Value.Lane(lane)))
		})
		for _, a := range behind {
			if lacking <= 0 {
				break
			}
			begun := time.Now()
			limited, cancel := context.WithTimeout(ctx, poll.WriteLimit-spent[a.Member.Node])
			err := rep.Driver().CatchUp(limited, a.Member, lane, rep.Driver().Below(a.Value.Lane(lane)))
			cancel()
			spent[a.Member.Node] += time.Since(begun)
			if err != nil {
				rep.Warn("%s could not be brought up to date: %v", a.Member.Name, err)
				continue
			}
			lacking--
		}
	}
}

func laneHeight(h ledger.Heads, lane ident.PublicKey) int64 { return h.Lane(lane).Height }

// EncodedEntry returns the bytes that an entry's CID names. The signature beside them may be unchecked.
func (rep *Replica) EncodedEntry(ctx context.Context, l history.Link) (ident.Signed, error) {
	link, err := ledger.ParseLink(rep.History.CachedLink(l.Entry.Lane, l.Entry.Height))
	if err == nil && link.Entry.CID() == l.CID {
		return link.Entry, nil
	}
	p, err := rep.encodedLink(ctx, l)
	if err == nil {
		link, err = ledger.ParseLink(p)
	}
	return link.Entry, err
}

// encodedLink returns an entry with its certificate as it came, from the cache or
// from a member.
func (rep *Replica) encodedLink(ctx context.Context, l history.Link) ([]byte, error) {
	is := func(p []byte) bool {
		got, err := rep.verifyLink(p)
		return err == nil && got.CID == l.CID
	}
	if p := rep.History.CachedLink(l.Entry.Lane, l.Entry.Height); p != nil && is(p) {
		return p, nil
	}
	var failed error
	for _, m := range rep.readiest() {
		begun := time.Now()
		limited, cancel := context.WithTimeout(ctx, linksLimit)
		links, err := rep.Member(m).Links(limited, rep.vault, l.Entry.Lane, l.Entry.Height, 1)
		cancel()
		rep.paces.note(m.Node, time.Since(begun), err)
		if err == nil && len(links) == 1 && is(links[0]) {
			return links[0], nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err == nil {
			err = fmt.Errorf("%s: %w", m.Name, poll.ErrFork)
		}
		failed = errors.Join(failed, err)
	}
	return nil, fmt.Errorf("fetch entry %.8s: %w", l.CID.Hex(), denial.Wrap(poll.ErrNetwork, failed))
}
