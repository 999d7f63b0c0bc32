package evict

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/shardrpc"
)

// This file holds how a node finds out whether a vault is still written to. A member's word counts only with
// a certificate, so a liar can neither cancel a notice nor hide a backup that another member shows.

// Member is another member of a vault.
type Member interface {
	Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error)
	Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error)
	Evicting(ctx context.Context, vault ident.CID, n eviction.Notice) error
}

const (
	// askLimit is the time for each round of questions. Most members of an abandoned vault never answer.
	askLimit     = 6 * time.Second
	vaultsAtOnce = 8
)

var errUnproved = errors.New("a member does not prove its lane")

// mark is how far a vault had been written when notice was given.
type mark struct {
	Heights map[string]int64 `json:"heights,omitempty"` // by lane
	Logged  int64            `json:"logged,omitempty"`  // bytes of logs here that are in no commit
}

// lane is a lane as far as one ledger proves it.
type lane struct {
	key    ident.PublicKey
	height int64
	head   ident.CID
	links  func(ctx context.Context, from int64, limit int) ([][]byte, error)
}

// survey is what this node and the members that answer know of a vault.
type survey struct {
	chain    ledger.Chain             // empty if the node has lost the charter
	lanes    map[ident.PublicKey]lane // the longest of each
	stored   int64                    // bytes
	logged   int64
	silent   []ledger.Member // the others that have not answered
	answered int
}

func (s survey) mark() mark {
	m := mark{Heights: map[string]int64{}, Logged: s.logged}
	for key, l := range s.lanes {
		m.Heights[key.String()] = l.height
	}
	return m
}

// trash returns the longest trash time that the vault has had.
func (s survey) trash() time.Duration {
	if s.chain.Len() == 0 {
		return 0
	}
	return ledger.Strictest(s.chain.Since(s.chain.ID())...).Trash
}

func (s *survey) add(lanes []lane) {
	for _, l := range lanes {
		if l.height > s.lanes[l.key].height {
			s.lanes[l.key] = l
		}
	}
}

// surveyHere asks no other node.
func (e *Evictor) surveyHere(ctx context.Context, vault ident.CID) (s survey, err error) {
	s.lanes = map[ident.PublicKey]lane{}
	err = e.Volume.Use(ctx, func(p *volume.Stores) error {
		s.stored = p.Book.UsedByVault(vault).Bytes
		for _, f := range p.Logs.Uncovered(vault) {
			if f.Copy == 0 {
				s.logged += f.Size
			}
		}
		if _, notMember := p.Member.Charter(vault); notMember != nil {
			return nil
		}
		heads, err := p.Member.LaneHeads(vault)
		for _, h := range heads {
			s.add([]lane{{h.Lane, h.Height, h.Entry, e.ownLinks(vault, h.Lane)}})
		}
		return err
	})
	return s, err
}

func (e *Evictor) ownLinks(vault ident.CID, key ident.PublicKey) func(context.Context, int64, int) ([][]byte, error) {
	return func(ctx context.Context, from int64, limit int) (links [][]byte, err error) {
		err = e.Volume.Use(ctx, func(p *volume.Stores) (err error) {
			links, err = p.Member.Links(vault, key, from, limit)
			return err
		})
		return links, err
	}
}

// survey needs no quorum: a vault whose members are gone must be evictable.
func (e *Evictor) survey(ctx context.Context, vault ident.CID) (survey, error) {
	chain, err := e.newestChain(ctx, vault)
	if errors.Is(err, shardrpc.ErrUnknownVault) {
		return e.surveyHere(ctx, vault)
	}
	if err != nil {
		return survey{}, err
	}
	limited, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	others := e.others(chain)
	answers := members.AskAll(limited, others, func(ctx context.Context, m ledger.Member) ([]lane, error) { return e.lanesAt(ctx, chain, m) })
	s, err := e.surveyHere(ctx, vault) // last, so that it has what was certified meanwhile
	s.chain, s.answered = chain, len(answers)
	for _, a := range answers {
		s.add(a.Value)
	}
	for _, m := range others {
		if !slices.ContainsFunc(answers, func(a members.Answer[[]lane]) bool { return a.Member.Node == m.Node }) {
			s.silent = append(s.silent, m)
		}
	}
	return s, errors.Join(err, ctx.Err())
}

// newestChain falls back on the charters that are known here. A newer one shows as an entry of the owner's lane.
func (e *Evictor) newestChain(ctx context.Context, vault ident.CID) (ledger.Chain, error) {
	limited, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	if chain, _ := e.Charters.Newest(limited, vault); chain.Len() > 0 {
		return chain, nil
	}
	return e.Charters.Remembered(ctx, vault)
}

func (e *Evictor) others(chain ledger.Chain) []ledger.Member {
	return slices.DeleteFunc(slices.Clone(chain.Current().Members), func(m ledger.Member) bool { return m.Node == e.Self })
}

// lanesAt returns the lanes of a member, up to the first whose head it does not prove.
func (e *Evictor) lanesAt(ctx context.Context, chain ledger.Chain, m ledger.Member) (lanes []lane, err error) {
	nonce, err := members.NewNonce()
	if err != nil {
		return nil, err
	}
	signed, err := e.At(m.Node).Heads(ctx, chain.ID(), nonce)
	if err != nil {
		return nil, err
	}
	heads, err := ledger.VerifyHeads(signed, chain.Current(), m, nonce)
	if err != nil {
		return nil, err
	}
	for _, h := range heads.Lanes {
		if h.Height == 0 {
			continue
		}
		l := lane{key: h.Lane, height: h.Height, links: func(ctx context.Context, from int64, limit int) ([][]byte, error) {
			return e.At(m.Node).Links(ctx, chain.ID(), h.Lane, from, limit)
		}}
		if l.head, _, err = l.proved(ctx, chain, h.Height); err != nil {
			break
		}
		lanes = append(lanes, l)
	}
	if len(lanes) == 0 {
		return nil, err
	}
	return lanes, nil
}

// proved returns the entry at a height, and the time of its certificate.
func (l lane) proved(ctx context.Context, chain ledger.Chain, height int64) (ident.CID, time.Time, error) {
	page, err := l.links(ctx, height, 1)
	if err != nil || len(page) != 1 {
		return ident.CID{}, time.Time{}, errors.Join(errUnproved, err)
	}
	link, err := ledger.ParseLink(page[0])
	if err != nil {
		return ident.CID{}, time.Time{}, err
	}
	entry, cert, err := chain.Verify(link)
	if err != nil || entry.Lane != l.key || entry.Height != height {
		return ident.CID{}, time.Time{}, errors.Join(errUnproved, err)
	}
	return entry.CID(), cert.Time(), nil
}

// writtenSince reports whether the vault was written to after a mark, and when that first happened. The time is
// zero if no certificate proves it.
func (s survey) writtenSince(ctx context.Context, m mark) (first time.Time, written bool) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	written = s.logged > m.Logged
	for key, l := range s.lanes {
		marked := m.Heights[key.String()]
		if l.height <= marked {
			continue
		}
		written = true
		if s.chain.Len() == 0 {
			continue
		}
		_, at, err := l.proved(ctx, s.chain, marked+1)
		isEarlier := first.IsZero() || at.Before(first)
		if err == nil && isEarlier {
			first = at
		}
	}
	return first, written
}

// review surveys a vault, and cancels its notice if it was written to.
func (e *Evictor) review(ctx context.Context, vault ident.CID) (survey, error) {
	r := e.Of(vault)
	s, err := e.survey(ctx, vault)
	if err != nil {
		return s, fmt.Errorf("look for new backups: %w", err)
	}
	return s, e.judge(ctx, r, s)
}

// judge compares a survey with the record that stood before it.
func (e *Evictor) judge(ctx context.Context, r Record, s survey) error {
	if !r.Stands() {
		return nil
	}
	first, written := s.writtenSince(ctx, r.Mark)
	if !written {
		return nil
	}
	_, err := e.change(r.Vault, func(current Record, now time.Time) (Record, error) { return current.afterWrite(first, now), nil })
	return err
}

// NoteWrites cancels the notices of vaults whose writes this node has seen itself. It asks no other node, so it
// can be called often. It reports whether a notice was cancelled.
func (e *Evictor) NoteWrites(ctx context.Context) (cancelled bool, failed error) {
	for _, r := range e.All() {
		if r.Stage != StageNotice {
			continue
		}
		s, err := e.surveyHere(ctx, r.Vault)
		if err == nil {
			err = e.judge(ctx, r, s)
		}
		cancelled, failed = cancelled || !e.Of(r.Vault).Stands(), errors.Join(failed, volume.IgnorePaused(err))
	}
	return cancelled, failed
}

// eachRecord works on several vaults at once, so that silent members delay few others.
func (e *Evictor) eachRecord(f func(r Record) error) error {
	return errors.Join(fan.Map(e.All(), vaultsAtOnce, func(r Record) error { return volume.IgnorePaused(f(r)) })...)
}
