package shardserver

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// This file holds the rule of how a holder learns of charters that are too many to be shown,
// and whether those that a node shows are in force.
//
// SPEC: A holder that does not know `newest` asks the members for `successions`, at most once a minute, and
// remembers what they prove.

// CharterLearner asks members for charters. It is safe for concurrent use.
type CharterLearner struct {
	Charters *members.Charters
	Now      func() time.Time
	flight   singleflight.Group
	learners bg.Group

	mu    sync.Mutex
	asked map[ident.CID]inquiry // by vault
	slow  map[string]bool       // the subnets and listed vaults that have a learner
}

// inquiry is the last time that a vault's members were asked.
type inquiry struct {
	at     time.Time
	proved ledger.Charter // the newest; a full book has not saved it
	news   bool           // a node has led to a further charter, so the next change need not wait
}

const (
	learnAgain = time.Minute
	learnLimit = 5 * time.Second // the peer waits
)

// shown notes a charter that a peer has shown, and the owner has signed.
func (l *CharterLearner) shown(p *volume.Stores, ch ledger.Charter) {
	if l != nil {
		l.Charters.Shown.Note(ch, p.Book.HasShards)
	}
}

// charter asks for the charters of a session's vault, and reports whether it is worth to
// look at what is remembered once more. A vault of which nothing is here takes a place, as
// if a shard were put.
func (l *CharterLearner) charter(ctx context.Context, s *session) bool {
	if l == nil {
		return false
	}
	first, err := ledger.VerifyFirstCharter(s.signed)
	if err != nil || first.ID() != s.vault || first.Network != s.Keys.Cert.Network {
		return false
	}
	looked, _, _ := l.flight.Do(s.vault.String(), func() (any, error) {
		if !l.due(s.vault) {
			return true, nil // others have just asked
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), learnLimit)
		defer cancel()
		err := s.Volume.Use(ctx, func(p *volume.Stores) error {
			if _, err := p.KnownCharter(s.vault); err == nil {
				return nil
			}
			if _, err := s.Policy.Quota(s.vault); err != nil {
				return err
			}
			if err := s.Policy.CheckKept(p, first); err != nil {
				return err
			}
			return p.Book.KeepShownCharter(s.vault, s.signed, s.from())
		})
		if err == nil {
			// What has proved itself counts, also if a silent member has used up the time.
			chain, _ := l.Charters.Newest(ctx, s.vault)
			l.note(s, chain)
			if ctx.Err() != nil {
				l.learnSlowly(s)
			}
		}
		return err == nil, nil
	})
	return looked.(bool)
}

// due reports whether a vault's members may be asked now, and notes that they are.
func (l *CharterLearner) due(vault ident.CID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.Now()
	for v, last := range l.asked {
		if since := now.Sub(last.at); since >= learnAgain || since < 0 {
			delete(l.asked, v)
		}
	}
	last, lately := l.asked[vault]
	if lately && !last.news {
		return false
	}
	if l.asked == nil {
		l.asked = map[ident.CID]inquiry{}
	}
	l.asked[vault] = inquiry{at: now, proved: last.proved}
	return true
}

// note remembers what the members have proved when a session asked.
func (l *CharterLearner) note(s *session, chain ledger.Chain) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := l.asked[s.vault]
	if chain.IsZero() || chain.Current().Number <= last.proved.Number {
		return
	}
	last.proved = chain.Current()
	last.news = s.behind() && last.proved.Number > s.proved.charter.Number
	l.asked[s.vault] = last
}

// learned returns the newest charter that members have proved lately; the zero one if there is none.
func (l *CharterLearner) learned(vault ident.CID) ledger.Charter {
	if l == nil {
		return ledger.Charter{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.asked[vault].proved
}
