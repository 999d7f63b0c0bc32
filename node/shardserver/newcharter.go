package shardserver

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// This file holds the rule of how a holder learns of charters that are too many to be shown.
//
// SPEC: who cannot show all charters names the newest. A holder that does not know it asks
// the vault's members, once in a minute at most, and remembers what proves itself.

// CharterLearner asks members for charters. It is safe for concurrent use.
type CharterLearner struct {
	Charters *members.Charters
	Now      func() time.Time
	flight   singleflight.Group

	mu    sync.Mutex
	asked map[ident.CID]time.Time // by vault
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
			return p.Book.KeepShownCharter(s.vault, s.signed, s.from())
		})
		if err == nil {
			_, err = l.Charters.Newest(ctx, s.vault)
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
	for v, at := range l.asked {
		if since := now.Sub(at); since >= learnAgain || since < 0 {
			delete(l.asked, v)
		}
	}
	if _, lately := l.asked[vault]; lately {
		return false
	}
	if l.asked == nil {
		l.asked = map[ident.CID]time.Time{}
	}
	l.asked[vault] = now
	return true
}
