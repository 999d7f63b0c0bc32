package evict

import (
	"context"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/p2p/notice/eviction"
)

// tellEvery is how often a member that has taken a notice is told again. It may have lost its folder.
const tellEvery = 24 * time.Hour

type addressee struct {
	vault ident.CID
	node  ident.PublicKey
}

// telling is the last notice that a member has taken.
type telling struct {
	notice eviction.Notice
	at     time.Duration // by Config.Running
}

// Tell sends a vault's notice, or its withdrawal, to the other members. It returns the names of those that have
// not taken it; Follow tries them again.
func (e *Evictor) Tell(ctx context.Context, vault ident.CID) (untold []string) {
	chain, err := e.Charters.Remembered(ctx, vault)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	others := e.others(chain)
	to := make([]addressee, len(others))
	for i, m := range others {
		to[i] = addressee{vault, m.Node}
	}
	for i, err := range fan.Map(to, fan.All, func(a addressee) error { return e.tell(ctx, a) }) {
		if err != nil {
			untold = append(untold, others[i].Name)
		}
	}
	return untold
}

func (e *Evictor) tell(ctx context.Context, a addressee) error {
	next := telling{e.Of(a.vault).Notice(), e.Running()}
	e.mu.Lock()
	last, wasTold := e.told[a]
	e.mu.Unlock()
	if wasTold && isSame(last.notice, next.notice) && next.at-last.at < tellEvery {
		return nil
	}
	if err := e.At(a.node).Evicting(ctx, a.vault, next.notice); err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.told[a] = next
	return nil
}

// isSame ignores the minutes by which a date moves with each restart.
func isSame(a, b eviction.Notice) bool {
	return a.Evicted == b.Evicted && a.End().Sub(b.End()).Abs() < time.Hour
}
