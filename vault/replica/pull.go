package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/driver"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// errUnproved says of a member that it names entries which it does not show.
var errUnproved = driver.ErrUnproved

// claim is the head that a member says it has in a lane.
type claim struct {
	member ledger.Member
	height int64
	entry  ident.CID
}

// claims lists, for each lane, what members say, the greatest height first.
func claims(answers []poll.Answer[ledger.Heads]) map[ident.PublicKey][]claim {
	out := map[ident.PublicKey][]claim{}
	for _, a := range answers {
		if a.Err != nil {
			continue
		}
		for _, l := range a.Value.Lanes {
			out[l.Lane] = append(out[l.Lane], claim{a.Member, l.Height, l.Entry})
		}
	}
	for _, list := range out {
		slices.SortStableFunc(list, func(a, b claim) int { return cmp.Compare(b.height, a.height) })
	}
	return out
}

// Pull fetches the entries that members say they have and that are not here yet. Each who
// says more than is here is asked: one that names entries which do not exist hides none of
// those that do. Its answer becomes an error, and counts for nothing in what is returned.
func (rep *Replica) Pull(ctx context.Context, answers []poll.Answer[ledger.Heads]) (poll.Standing, error) {
	all, unproved := claims(answers), map[ident.PublicKey]error{}
	// The owner's lane says whose the other lanes are.
	err := rep.pullLane(ctx, rep.charter.Owner, all[rep.charter.Owner], unproved)
	delete(all, rep.charter.Owner)
	for lane, list := range all {
		if err == nil {
			err = rep.pullLane(ctx, lane, list, unproved)
		}
	}
	rep.forbidding = 0
	for i, a := range answers {
		if failed := unproved[a.Member.Node]; failed != nil {
			if errors.Is(failed, ledger.ErrForbidden) {
				rep.forbidding++
			}
			answers[i].Err = fmt.Errorf("%w: %w", errUnproved, failed)
			if !errors.Is(err, ledger.ErrRevoked) { // members rightly refuse a revoked device
				rep.Warn("%s lists entries that it cannot send, and is not counted: %v", a.Member.Name, failed)
			}
		}
	}
	return rep.StandingOf(answers), err
}

// pullLane is takeTurns, once more if false entries were in the way. The head gets its time.
func (rep *Replica) pullLane(ctx context.Context, lane ident.PublicKey, list []claim, unproved map[ident.PublicKey]error) error {
	before := maps.Clone(unproved)
	if err := rep.takeTurns(ctx, lane, list, unproved); err != nil {
		return err
	}
	mended, err := rep.mendPast(ctx, lane, list, unproved)
	if mended && err == nil {
		clear(unproved)
		maps.Copy(unproved, before)
		err = rep.takeTurns(ctx, lane, list, unproved)
	}
	if head, ok := rep.History.Head(lane); ok && err == nil {
		_ = rep.ProveTime(ctx, &head) // whoever depends on it asks again
	}
	return err
}

// takeTurns fetches the links of a lane that are not here yet from those who say that they
// have them, and notes who did not show them. They take turns, a page each, those last that were
// slow before: one that hands them out slowly, or one by one, delays the others by no more than its
// turns, and not for each lane.
func (rep *Replica) takeTurns(ctx context.Context, lane ident.PublicKey, list []claim, unproved map[ident.PublicKey]error) error {
	revoked, took, turns := 0, rep.linkPaces.all(), slices.Clone(list)
	slices.SortStableFunc(turns, func(a, b claim) int {
		return cmp.Compare(took[a.member.Node].Truncate(noticedPace), took[b.member.Node].Truncate(noticedPace))
	})
	for ; len(turns) > 0; turns = turns[1:] {
		c := turns[0]
		if rep.History.Height(lane) >= c.height || unproved[c.member.Node] != nil {
			continue
		}
		err := rep.pullFrom(ctx, c.member, lane)
		if err != nil && ctx.Err() != nil {
			return err
		}
		if errors.Is(err, ledger.ErrRevoked) {
			revoked++
		}
		if err != nil {
			unproved[c.member.Node] = err
		}
		turns = append(turns, c)
		took = rep.linkPaces.all() // a very slow one gets no turn while others have the links
		slices.SortStableFunc(turns[1:], func(a, b claim) int {
			return cmp.Compare(took[a.member.Node].Truncate(poll.AskLimit), took[b.member.Node].Truncate(poll.AskLimit))
		})
	}
	if err := rep.revokedBy(revoked); err != nil {
		return err
	}
	return rep.settleHead(ctx, lane, list, unproved)
}

// settleHead asks each member that names another entry at the height of a lane's head for it: the
// head that was pulled may have lost its place. A member is asked once. It shows its latest
// certificate, and none is later than that of the final entry.
func (rep *Replica) settleHead(ctx context.Context, lane ident.PublicKey, list []claim, unproved map[ident.PublicKey]error) error {
	for left := slices.Clone(list); ; {
		head, _ := rep.History.Head(lane)
		height := head.Entry.Height
		i := slices.IndexFunc(left, func(c claim) bool {
			return c.height >= max(height, 1) && c.entry != head.CID && unproved[c.member.Node] == nil
		})
		if i < 0 {
			return nil
		}
		m := left[i].member
		if left[i].height > height { // the head was cut for an entry whose member then failed
			return rep.takeTurns(ctx, lane, list, unproved)
		}
		left = slices.Delete(left, i, i+1)
		if err := rep.replaceHead(ctx, m, lane, ident.CID{}); err != nil {
			if ctx.Err() != nil || errors.Is(err, errTwoCertificates) {
				return err
			}
			unproved[m.Node] = err
		}
	}
}

// pullFrom fetches one page of links from a member.
func (rep *Replica) pullFrom(ctx context.Context, m ledger.Member, lane ident.PublicKey) error {
	from, begun := rep.History.Height(lane)+1, time.Now()
	links, err := rep.linksFrom(ctx, m, lane, from, ledgerrpc.MaxLinks)
	rep.linkPaces.note(m.Node, time.Since(begun), err)
	if err != nil {
		return fmt.Errorf("fetch entries from %s: %w", m.Name, err)
	}
	if len(links) == 0 {
		return fmt.Errorf("fetch entries from %s: %w: none above %d", m.Name, poll.ErrFork, from-1)
	}
	if l, err := rep.verifyLink(links[0]); err == nil && rep.History.CheckNext(l.Entry) != nil {
		if err := rep.replaceHead(ctx, m, lane, l.Entry.Prev); err != nil {
			return fmt.Errorf("fetch entries from %s: %w", m.Name, err)
		}
	}
	if err := rep.takePage(ctx, lane, links, &m); err != nil {
		return fmt.Errorf("verify entry from %s: %w", m.Name, err)
	}
	rep.credit(m, len(links))
	return nil
}
