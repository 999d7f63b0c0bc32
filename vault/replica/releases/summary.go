package releases

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// A machine without a cache learns the finished releases from one member's list, which the others confirm by its
// digest. So it downloads and verifies no certificate of them. Without that agreement it asks for all certificates.
//
// SPEC: A client may take the rows in place of certificates if members vouch for their digest.

const (
	// recent is for how long after its trash time every expiry is still fetched in full, so that it can be news.
	recent = 30 * 24 * time.Hour

	mostArchived = 1 << 30   // bytes
	slowestRate  = 256 << 10 // bytes that a member must send within poll.AskLimit
)

// recentSince returns the time before which a request may be known from a summary only.
func recentSince(c poll.Council) time.Time { return c.Now().Add(-c.InForce.Terms().Trash - recent) }

// needsSummary reports whether the members should be asked for one.
func (r *Set) needsSummary(c poll.Council) bool {
	if r.archive.isEmpty() {
		return len(r.seen) == 0 && !c.Chain.IsZero() && ledger.Time(c.Chain.First().Created).Before(recentSince(c))
	}
	return !r.archive.isVouched(c)
}

var errNoArchive = errors.New("it keeps no list of finished deletions")

// askSummary returns, by node, what each member has shown if the set starts anew. Those that have not agreed
// have shown nothing yet. It is nil if fewer than a quorum answer at all.
func askSummary(ctx context.Context, c poll.Council, before time.Time) map[ident.PublicKey]Shown {
	answers := poll.Gather(ctx, c.InForce.Members, c.Patience(), func(ctx context.Context, m ledger.Member) (*ledger.FinishedSummary, error) {
		a, ok := c.Member(m).(ledgerrpc.Archive)
		if !ok {
			return nil, nil
		}
		sum, err := a.FinishedSummary(ctx, c.InForce.ID(), before)
		return &sum, err
	})
	if poll.Succeeded(answers) < c.Quorum() {
		return nil
	}
	agreeing := agreeOn(c, answers)
	list := new(archive)
	for i, a := range agreeing {
		var err error
		if list, err = fetchArchive(ctx, c.Member(a.Member), c.InForce.ID(), before, a.Value.Digest); err == nil {
			break
		}
		if list = new(archive); i == len(agreeing)-1 {
			agreeing = nil
		}
	}
	list.members = membersOf(c.InForce)
	out := map[ident.PublicKey]Shown{}
	for _, m := range c.InForce.Members {
		out[m.Node] = Shown{anew: list}
	}
	for _, a := range agreeing {
		out[a.Member.Node] = Shown{list: a.Value.Others, seq: a.Value.Last, anew: list}
	}
	return out
}

// agreeOn returns the answers with a digest that their members vouch for.
func agreeOn(c poll.Council, answers []poll.Answer[*ledger.FinishedSummary]) []poll.Answer[*ledger.FinishedSummary] {
	by := map[ledger.FinishedDigest][]poll.Answer[*ledger.FinishedSummary]{}
	for _, a := range answers {
		if a.Err == nil && a.Value != nil {
			by[a.Value.Digest] = append(by[a.Value.Digest], a)
		}
	}
	for digest, same := range by {
		var operators []ident.PublicKey
		for _, a := range same {
			operators = append(operators, a.Member.Operator)
		}
		if vouch(c, operators) && digest.Size <= mostArchived {
			return same
		}
	}
	return nil
}

// fetchArchive fetches the releases that have a digest from one member.
func fetchArchive(ctx context.Context, m poll.Seat, vault ident.CID, before time.Time, want ledger.FinishedDigest) (*archive, error) {
	source, ok := m.(ledgerrpc.Archive)
	if !ok {
		return nil, errNoArchive
	}
	ctx, cancel := pace.Within(ctx, poll.AskLimit*time.Duration(1+want.Size/slowestRate))
	defer cancel()
	list := new(archive)
	for from, size := int64(1), int64(0); size < want.Size; {
		page, next, err := source.Finished(ctx, vault, before, from)
		if err != nil || len(page) == 0 {
			return nil, errors.Join(poll.ErrFork, err)
		}
		for f := range page.All() {
			list.add(f)
		}
		from, size = next, size+int64(len(page))
	}
	if ledger.DigestFinished(list.all()) != want {
		return nil, poll.ErrFork
	}
	return list, nil
}

// startAnew replaces the archive, and forgets how far the members' lists were read.
func (r *Set) startAnew(a *archive) {
	r.archive, r.concluded = a, nil
	clear(r.seen)
	for id, one := range r.Certs {
		if one.archived && one.Cert == nil {
			delete(r.Certs, id)
		}
		one.archived = false
	}
}
