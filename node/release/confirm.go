package release

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
)

// This file holds the rule of when a holder goes on with a release.
//
// SPEC: It moves the shard to the trash only if n-q+f+1 members confirm by `standing` that the release is
// certified and not undone. After the longest trash time since the release's charter, it asks again.

// confirmation is what members said of one release, all of them with the newest
// charter in force.
type confirmation struct {
	members   int // of the charter
	certified int // say that it is certified and not taken back
	past      int // of these, whose clocks are past the time in which they would take it back
	undone    int // say that it was taken back
	unknown   int // say that they have no certificate of it
	elsewhere int // name another charter, and do not count
}

// mayTrash reports whether its shards may go to the trash.
func (c confirmation) mayTrash() bool { return c.certified >= ledger.Proven(c.members) }

// mayErase reports whether its shards may be erased, as far as the members can say:
// so many are past the time that no quorum can take the release back any more.
func (c confirmation) mayErase() bool { return c.past >= ledger.Proven(c.members) }

// isUndone reports whether a quorum takes it back, which is as good as the certificate of that. A
// holder that follows as many releases as it may hears of no certificate until one of them is done.
func (c confirmation) isUndone() bool { return c.members > 0 && c.undone >= ledger.Quorum(c.members) }

// isDisowned reports whether a quorum does without it. Members that have voted for a snapshot which
// needs its segments never take a release of an earlier charter, so no undo will come.
func (c confirmation) isDisowned() bool {
	return c.members > 0 && c.unknown+c.undone >= ledger.Quorum(c.members)
}

// count takes in what one member's verified answer says of release i.
func (c *confirmation) count(newest ledger.Charter, a ledger.Standing, i int) {
	if a.Charter != newest.CID() {
		c.elsewhere++
		return
	}
	switch st := a.States[i]; st.State {
	case ledger.ReleaseCertified:
		c.certified++
		if a.Clock >= st.Until {
			c.past++
		}
	case ledger.ReleaseUndone:
		c.undone++
	case ledger.ReleaseUnknown, ledger.ReleaseConsented:
		c.unknown++
	}
}

// confirm asks all members of the newest charter about releases, in one question.
func (r *Follower) confirm(ctx context.Context, chain ledger.Chain, asked []ident.CID) ([]confirmation, error) {
	charter := chain.Current()
	nonce, err := members.NewNonce()
	if err != nil {
		return nil, err
	}
	answers := members.AskAll(ctx, charter.Members, func(ctx context.Context, m ledger.Member) (ledger.Standing, error) {
		signed, err := r.Witnesses.At(m.Node).Standing(ctx, charter.ID(), nonce, asked)
		if err != nil {
			return ledger.Standing{}, err
		}
		a, err := ledger.VerifyStanding(signed, charter, m, nonce, asked)
		if err != nil {
			r.Log.Warn("a member's answer does not verify", "member", m.Name, "error", err)
		}
		return a, err
	})
	all := make([]confirmation, len(asked))
	for i := range all {
		all[i].members = len(charter.Members)
		for _, a := range answers {
			all[i].count(charter, a.Value, i)
		}
	}
	return all, nil
}

// disputedStay is time for a holder, or a member that was away, to read a flood of releases up to an undo.
const disputedStay = 30 * 24 * time.Hour

// longer returns how much longer than the trash time shards stay. Strangers and liars can sign an undo
// certificate and then confirm the release, together with a member that has missed the undo.
//
// SPEC: If l > f, it waits 30 days longer while any member reports state 3.
func (c confirmation) longer(chain ledger.Chain) time.Duration {
	if c.undone > 0 && chain.Strangers() > 0 {
		return disputedStay
	}
	return 0
}
