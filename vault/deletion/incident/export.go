package incident

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

// listLimit is how long a member may take for a long history.
const listLimit = 5 * time.Minute

// Export asks a vault's members for all originals and has them countersign the result. It changes
// nothing in the vault. Grants, from Grants, give devices their names, and may be nil.
// The report has been verified; see Report.Sealed and Report.Enough for what it is worth.
func Export(ctx context.Context, l lookup.Lookup, grants []ident.Signed) (_ *Report, err error) {
	f, nodes, err := l.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	chain, err := f.Chain(ctx, l.Vault, nodes)
	if err != nil {
		return nil, fmt.Errorf("find vault: %w", err)
	}
	x := exporter{chain, func(m ledger.Member) member { return f.Client.Member(m.Node, ident.Signed{}) }}
	return x.export(ctx, grants)
}

// Grants returns the grants of all devices that were ever enrolled. Only a device can fetch them.
// Sync has to be called before.
func Grants(ctx context.Context, rep *replica.Replica) (grants []ident.Signed, err error) {
	for _, l := range rep.History.Lanes[rep.Charter().Owner] {
		if l.Entry.Kind != ledger.KindEnrol {
			continue
		}
		body, err := rep.Body(ctx, l)
		if err != nil {
			return grants, err
		}
		b, err := ledger.ParseEnrolBody(body)
		if err != nil {
			return grants, err
		}
		grants = append(grants, b.Grant)
	}
	return grants, nil
}

type exporter struct {
	chain  ledger.Chain
	member func(ledger.Member) member
}

func (x exporter) export(ctx context.Context, grants []ident.Signed) (*Report, error) {
	var nonce [16]byte
	rand.Read(nonce[:]) // never fails: crypto/rand ends the program instead
	answers := x.askHeads(ctx, x.chain.Current().Members, nonce)
	live := answered(answers)
	if len(live) == 0 {
		return nil, fmt.Errorf("ask members: %w", denial.Wrap(poll.ErrNetwork, poll.NoneAnswers(answers)))
	}
	r, ends := x.collect(ctx, live, grants)
	r.Snapshots = x.snapshots(ctx, answers, r.Cases)
	r.Nonce, r.Standings = nonce, x.standings(ctx, live, nonce, lastOf(ends))
	originals, err := x.seal(ctx, live, r)
	if err := errors.Join(err, ctx.Err()); err != nil {
		return nil, err
	}
	return newReport(originals)
}

func answered[T any](answers []poll.Answer[T]) (members []ledger.Member) {
	for _, a := range answers {
		if a.Err == nil {
			members = append(members, a.Member)
		}
	}
	return members
}

// heads is a member's verified answer, with its original.
type heads struct {
	ledger.Heads
	signed ident.Signed
}

func (x exporter) askHeads(ctx context.Context, members []ledger.Member, nonce [16]byte) []poll.Answer[heads] {
	return poll.Gather(ctx, members, poll.Wait{Enough: len(members), Limit: poll.AskLimit}, func(ctx context.Context, m ledger.Member) (h heads, err error) {
		if h.signed, err = x.member(m).Heads(ctx, x.chain.ID(), nonce); err == nil {
			h.Heads, err = ledger.VerifyHeads(h.signed, x.chain.Current(), m, nonce)
		}
		return h, err
	})
}

func (x exporter) collect(ctx context.Context, live []ledger.Member, grants []ident.Signed) (record, []release) {
	ch := x.chain.Current()
	wait := poll.Wait{Enough: ch.Quorum(), Grace: poll.AskLimit, Limit: listLimit}
	answers := poll.Gather(ctx, live, wait, func(ctx context.Context, m ledger.Member) (shown, error) {
		return askAll(ctx, x.member(m), x.chain)
	})
	var all []shown
	for _, a := range answers {
		all = append(all, a.Value)
	}
	r, ends := merge(x.chain, grants, all)
	heard := answered(answers)
	for _, m := range ch.Members {
		if !slices.Contains(heard, m) {
			r.Unheard = append(r.Unheard, m.Operator)
		}
	}
	return r, ends
}

// standings asks what has become of releases.
func (x exporter) standings(ctx context.Context, live []ledger.Member, nonce [16]byte, asked []ident.CID) (out []signedStanding) {
	if len(asked) == 0 {
		return nil
	}
	for _, a := range poll.Gather(ctx, live, poll.Wait{Enough: len(live), Limit: poll.AskLimit}, func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		signed, err := x.member(m).Standing(ctx, x.chain.ID(), nonce, asked)
		if err == nil {
			_, err = ledger.VerifyStanding(signed, x.chain.Current(), m, nonce, asked)
		}
		return signed, err
	}) {
		if a.Err == nil {
			out = append(out, signedStanding{a.Member.Operator, a.Value})
		}
	}
	return out
}

// seal has members countersign a record, and returns the encoded envelope. The record names its
// sealers, so that no countersignature can be dropped later; if one fails, the rest sign again.
func (x exporter) seal(ctx context.Context, sealers []ledger.Member, r record) ([]byte, error) {
	for {
		r.Sealers = nil
		for _, m := range sealers {
			r.Sealers = append(r.Sealers, m.Operator)
		}
		encoded, err := wire.Encode(r)
		if err != nil {
			return nil, err
		}
		answers := x.askHeads(ctx, sealers, sealNonce(encoded))
		if sealers = answered(answers); len(sealers) < len(answers) {
			continue
		}
		e := envelope{V: version, Record: encoded}
		for _, a := range answers {
			e.Seals = append(e.Seals, a.Value.signed)
		}
		return wire.Encode(e)
	}
}
