package replica

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// CheckRecipient fails if the members cannot rule out a newer charter. That may have shut a stolen
// reader out, and a holder can keep shards for the thief although their entry is never certified.
// It goes by the last Sync, if there was one.
//
// SPEC: A writer starts no backup until n-q+f+1 members have shown that they know no successor of its charter.
func (rep *Replica) CheckRecipient(ctx context.Context) error {
	if _, changing := rep.CertifiedSuccessor(); changing {
		return fmt.Errorf("%w: %w", poll.ErrNoQuorum, ledger.ErrFrozen)
	}
	answers, need := rep.heard, ledger.Proven(len(rep.charter.Members))
	unproved := func(a poll.Answer[ledger.Heads]) bool { return errors.Is(a.Err, errUnproved) }
	// Sync gives up slow members once a quorum has answered, and a liar may have been part of that.
	if len(answers) == 0 || rep.withoutSuccessor(answers) < need && slices.ContainsFunc(answers, unproved) {
		var nonce [16]byte
		if _, err := rand.Read(nonce[:]); err != nil {
			return err
		}
		answers = poll.Gather(ctx, rep.charter.Members, poll.Wait{Enough: need, Limit: poll.AskLimit}, func(ctx context.Context, m ledger.Member) (ledger.Heads, error) {
			h, err := rep.Driver().HeadsOf(ctx, m, nonce)
			if err == nil && !rep.knowsNoSuccessor(h) {
				err = errUnproved
			}
			return h, err
		})
	}
	if have := rep.withoutSuccessor(answers); have < need {
		return poll.TooFew(answers, have, need)
	}
	return nil
}

// withoutSuccessor counts the members that know no successor. One that lags, or fails to send a device's
// entries, counts: it can still vote.
func (rep *Replica) withoutSuccessor(answers []poll.Answer[ledger.Heads]) (n int) {
	for _, a := range answers {
		if rep.knowsNoSuccessor(a.Value) {
			n++
		}
	}
	return n
}

func (rep *Replica) knowsNoSuccessor(h ledger.Heads) bool {
	_, known := rep.chain.At(h.Charter)
	return known && laneHeight(h, rep.charter.Owner) <= rep.History.Height(rep.charter.Owner)
}
