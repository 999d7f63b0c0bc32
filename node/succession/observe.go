package succession

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/admission"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// This file holds how a member samples the others. It reuses the summaries that catching up has fetched, so in a
// stable network a sample sends nothing. Summaries are not signed, and a thief with a node key could send them: so
// they only prolong what a signature has shown.

// Parts of a vault's absent-after.
const (
	samplePart = 20 // between two samples
	signPart   = 10 // between two signatures of a member
)

// samplePeriod returns the time between two samples.
//
// SPEC: A member samples the others every hour, or twenty times in `absent` if that is more often.
func samplePeriod(ch ledger.Charter) time.Duration {
	return min(ch.AbsentAfter()/samplePart, time.Hour)
}

// observeAll samples some vaults, and saves the counts.
func (m *Manager) observeAll(ctx context.Context, due []ledger.Chain) {
	now, shortest := m.Now().Round(0), time.Hour
	var vaults []ident.CID
	for _, chain := range due {
		period := samplePeriod(chain.Current())
		m.samples.postpone(chain.ID(), now.Truncate(period).Add(period)) // all vaults at once, so that they share the answers
		if _, last := m.presences.get(chain.ID()); m.Now().Sub(last.contact).Abs() >= period/2 {
			shortest = min(shortest, period)
			vaults = append(vaults, chain.ID())
		}
	}
	if len(vaults) == 0 {
		return
	}
	round := m.Summaries.BeginWithin(shortest / 2)
	err := m.samples.scheduler.Each(ctx, vaults, func(ctx context.Context, vault ident.CID) error { return m.observe(ctx, vault, round) })
	if err != nil {
		m.Log.Debug("not all vaults were sampled", "reason", err)
	}
	if err := m.savePresences(ctx); err != nil && ctx.Err() == nil {
		m.Log.Warn("the absences of other members cannot be saved; a restart may delay a replacement", "error", err)
	}
}

func (m *Manager) savePresences(ctx context.Context) error {
	_ = m.Volume.Use(ctx, func(p *volume.Stores) error { // while it is away nothing is forgotten
		m.presences.keepOnly(func(vault ident.CID) bool {
			ch, err := p.Member.Charter(vault)
			return err == nil && m.votesIn(ch)
		})
		return nil
	})
	return m.presences.save()
}

// observe takes one sample of a vault.
func (m *Manager) observe(ctx context.Context, vault ident.CID, round *members.Round) error {
	chain, err := m.chain(ctx, vault)
	if err != nil || !m.votesIn(chain.Current()) {
		return err
	}
	ch := chain.Current()
	before, last := m.presences.get(vault)
	s := sample{at: m.Now(), answers: map[ident.PublicKey]bool{}}
	look := look{Manager: m, round: round, charter: ch, before: before, listed: round.Of(ctx, ch)}
	look.wantsSignatures = s.at.Sub(last.signed).Abs() >= ch.AbsentAfter()/signPart
	signing := 0
	for i, signs := range fan.Map(ch.Members, fan.All, func(o ledger.Member) bool { return look.signs(ctx, o) }) {
		s.answers[ch.Members[i].Operator] = signs
		if signs {
			signing++
		}
	}
	returning := slices.DeleteFunc(slices.Clone(ch.Candidates), func(c ledger.Server) bool { return !admission.HasVoted(chain, c.Operator) })
	for i, answers := range fan.Map(returning, fan.All, func(c ledger.Server) bool { return round.Answers(ctx, c.Node) }) {
		s.answers[returning[i].Operator] = answers
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	times := sampleTimes{signed: last.signed}
	if look.wantsSignatures {
		times.signed = s.at
	}
	if signing >= ch.Quorum() {
		times.contact = s.at
		s.counts = watchedFor(last.contact, s.at, samplePeriod(ch))
	} else {
		m.Puller.HurryVault(vault) // the others may have a later charter
	}
	m.presences.set(vault, before.after(s, ch, returning), times)
	_, err = m.todo(ctx, chain) // for people, who may ask long before this member's turn
	return err
}

// watchedFor returns how much of the time between two samples this node has watched.
func watchedFor(last, now time.Time, period time.Duration) time.Duration {
	if last.IsZero() {
		return 0
	}
	// A sample may wait for a silent node. What took longer is a suspended process, or a clock that has jumped.
	return min(max(now.Sub(last), 0), 2*period+members.AskLimit)
}

// look is the sampling of one vault's members.
type look struct {
	*Manager
	round           *members.Round
	charter         ledger.Charter
	before          watched
	listed          map[ident.PublicKey]ledger.Summary // by node
	wantsSignatures bool
}

// signs reports whether a member signs under the charter in force.
func (l look) signs(ctx context.Context, m ledger.Member) bool {
	_, listed := l.listed[m.Node]
	switch {
	case !l.round.Answers(ctx, m.Node): // asking it for each vault would take long
		return false
	case listed && !l.wantsSignatures && !l.before.of(m.Server(), true).Missing:
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, members.AskLimit)
	defer cancel()
	_, err := l.headsOf(ctx, l.charter, m)
	return err == nil
}

// headsOf has a member sign its heads under a charter, over a fresh nonce.
func (m *Manager) headsOf(ctx context.Context, ch ledger.Charter, of ledger.Member) (ledger.Heads, error) {
	nonce, err := members.NewNonce()
	if err != nil {
		return ledger.Heads{}, err
	}
	signed, err := m.At(of.Node).Heads(ctx, ch.ID(), nonce)
	if err != nil {
		return ledger.Heads{}, err
	}
	h, err := ledger.VerifyHeads(signed, ch, of, nonce)
	if err == nil && h.Charter != ch.CID() {
		return ledger.Heads{}, ledger.ErrCharter
	}
	return h, err
}
