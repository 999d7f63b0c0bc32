package replica

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// A head that was certified and not final may lose its place to another entry, which
// was certified at a later attempt. A reader that has seen the one goes over to the
// other. Two certificates at one attempt are a fork, and an alarm.

// follow goes over to the heads that members have at the heights of this machine's.
func (rep *Replica) follow(ctx context.Context, answers []poll.Answer[ledger.Heads]) error {
	for _, a := range answers {
		if a.Err != nil {
			continue
		}
		for _, l := range a.Value.Lanes {
			if rep.Driver().Agrees(l) {
				continue
			}
			if err := rep.replaceHead(ctx, a.Member, l.Lane, ident.CID{}); err != nil && (ctx.Err() != nil || errors.Is(err, errTwoCertificates)) {
				return err
			}
		}
	}
	return nil
}

// errTwoCertificates says that more members than may lie have signed two entries at one
// place.
var errTwoCertificates = fmt.Errorf("%w: two conflicting certificates for one place in its history", poll.ErrFork)

// replaceHead asks a member for the entry at the height of a lane's head, and goes over
// to it if its certificate is of a later attempt, or if it is final: an entry that a certified one
// follows. A member may hold only an early certificate of that one.
func (rep *Replica) replaceHead(ctx context.Context, m ledger.Member, lane ident.PublicKey, final ident.CID) error {
	head, ok := rep.History.Head(lane)
	if !ok {
		return nil
	}
	links, err := rep.linksFrom(ctx, m, lane, head.Entry.Height, 1)
	if err != nil || len(links) != 1 {
		return err
	}
	other, err := rep.verifyLink(links[0])
	if err != nil || other.CID == head.CID || other.Entry.Lane != lane || other.Entry.Prev != head.Entry.Prev || other.Entry.Height != head.Entry.Height {
		return err
	}
	mine, err := rep.encodedLink(ctx, head)
	switch was, is := attemptOf(mine), attemptOf(links[0]); {
	case err != nil:
		if other.CID != final && !rep.isGivenUp(ctx, head) {
			return err
		}
	case is == was && head.Entry.Height < rep.chain.Start(rep.charter.CID(), lane).Height:
		// A former quorum can sign this at any time. It must not end a Sync: see mendPast.
		return fmt.Errorf("lane %s at height %d: %w", lane.Short(), head.Entry.Height, poll.ErrFork)
	case is == was:
		return fmt.Errorf("lane %s at height %d: %w", lane.Short(), head.Entry.Height, errTwoCertificates)
	case is < was && other.CID != final:
		return nil
	}
	rep.Warn("entry %.8s was certified but never became final; entry %.8s has taken its place", head.CID.Hex(), other.CID.Hex())
	if err := rep.cut(ctx, lane, head.Entry.Height-1); err != nil {
		return err
	}
	return rep.takeIn(ctx, links[0], &m)
}

// isGivenUp reports whether so many members show another entry in a head's place that the head cannot
// be final. It decides where the head's certificate is neither in the cache nor with any member.
func (rep *Replica) isGivenUp(ctx context.Context, head history.Link) bool {
	n := len(rep.charter.Members)
	wait := poll.Wait{Enough: n, Limit: poll.AskLimit}
	answers := poll.Gather(ctx, rep.charter.Members, wait, func(ctx context.Context, m ledger.Member) ([][]byte, error) {
		return rep.Member(m).Links(ctx, rep.vault, head.Entry.Lane, head.Entry.Height, 1)
	})
	others := 0
	for _, a := range answers {
		if a.Err != nil || len(a.Value) != 1 {
			continue
		}
		if l, err := rep.verifyLink(a.Value[0]); err == nil && l.CID != head.CID {
			others++
		}
	}
	return others >= ledger.Proven(n)
}

// mayReplace reports whether a head can have taken the place of another certified entry,
// which was never final and of which nothing but its name is known here any more: it was
// certified at a later attempt than the first, or under a later charter.
func (rep *Replica) mayReplace(ctx context.Context, head history.Link) bool {
	if head.Entry.Charter != rep.chain.First().CID() {
		return true
	}
	p, err := rep.encodedLink(ctx, head)
	return err == nil && attemptOf(p) > 0
}

// attemptOf returns the attempt of the certificate in a link that was verified.
func attemptOf(encoded []byte) int64 {
	l, err := ledger.ParseLink(encoded)
	if err != nil {
		return 0
	}
	c, err := ledger.ParseCertificate(l.Cert)
	if err != nil {
		return 0
	}
	return c.Attempt
}
